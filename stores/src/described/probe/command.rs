//! A probe that is a command on this host.
//!
//! Invariant: it exits in time, and a failure reports the exit status and what the command printed last.

use std::io::{self, Read};
use std::net::IpAddr;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::{ProbeError, ProbeResult};
use crate::described::store_answer::StoreAnswer;
use crate::obstacle::excerpt;
use crate::printed::Printed;
use crate::system::NodeHosts;

/// How long the command of a probe may take.
pub(super) const LIMIT: Duration = Duration::from_secs(30);
/// How long to wait for the remaining output after the command has exited.
const OUTPUT_LIMIT: Duration = Duration::from_secs(1);

pub(super) struct Invocation {
    pub(super) words: Vec<String>,
    pub(super) environment: Vec<(String, String)>,
    /// The hosts of the cluster, and the address of the node that the command is about.
    pub(super) host: Option<(Arc<dyn NodeHosts>, IpAddr)>,
}

/// Runs a command. It answers if it succeeds in time.
pub(super) fn run(invocation: &Invocation, limit: Duration) -> ProbeResult {
    let (status, text, errors) = outputs(invocation, limit)
        .map_err(|error| ProbeError::CannotRun(format!("cannot be started: {error}")))?;
    let how = match status {
        Some(status) if status.success() => {
            return Ok(StoreAnswer { good: true, text, ..StoreAnswer::default() });
        }
        Some(status) => format!("failed ({status})"),
        None => format!("did not end within {limit:.1?}"),
    };
    errors.wait(OUTPUT_LIMIT);
    let mut lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).rev().take(3).collect();
    lines.reverse();
    let errors = errors.last_lines(3);
    let said: Vec<String> = lines.into_iter().chain(errors.iter().map(String::as_str)).map(excerpt).collect();
    let why = if said.is_empty() {
        format!("{how}, and printed nothing")
    } else {
        format!("{how}: {}", said.join(" | "))
    };
    // A shell ends with 126 or 127 if it cannot run a program.
    let cannot_run = matches!(status.and_then(|status| status.code()), Some(126 | 127));
    Err(if cannot_run { ProbeError::CannotRun(why) } else { ProbeError::Failed(why) })
}

/// The exit status, unless it came too late, the standard output, and the standard error.
fn outputs(
    Invocation { words, environment, host }: &Invocation,
    limit: Duration,
) -> io::Result<(Option<ExitStatus>, String, Printed)> {
    let (program, arguments) = words.split_first().ok_or(io::ErrorKind::InvalidInput)?;
    let (output, stdout) = io::pipe()?;
    let (errors, stderr) = io::pipe()?;
    let errors = Printed::read(errors)?;
    // The output is read during the wait, so that a long answer does not block the command.
    let (sender, text) = std::sync::mpsc::channel();
    std::thread::Builder::new().spawn(move || {
        let mut text = Vec::new();
        let _ = output.take(1 << 20).read_to_end(&mut text);
        sender.send(String::from_utf8_lossy(&text).into_owned())
    })?;
    let deadline = Instant::now() + limit;
    let mut command = Command::new(program);
    command
        .args(arguments)
        .envs(environment.iter().cloned())
        .stdin(Stdio::null())
        .stdout(stdout)
        .stderr(stderr)
        .process_group(0);
    if let Some((hosts, address)) = host {
        hosts.enter(*address, &mut command)?;
    }
    let mut child = command.spawn()?;
    // It holds the writing ends of the pipes.
    drop(command);
    let status = wait(&mut child, deadline)?;
    let left = deadline.saturating_duration_since(Instant::now()).max(OUTPUT_LIMIT);
    Ok((status, text.recv_timeout(left).unwrap_or_default(), errors))
}

fn wait(child: &mut Child, deadline: Instant) -> io::Result<Option<ExitStatus>> {
    while Instant::now() < deadline {
        if let Some(status) = child.try_wait()? {
            return Ok(Some(status));
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    // SAFETY: a plain system call. The child is not reaped yet, so its group is its own.
    unsafe { libc::kill(-(child.id() as i32), libc::SIGKILL) };
    child.wait().map(|_| None)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(words: &[String]) -> ProbeResult {
        super::run(&Invocation { words: words.to_vec(), environment: Vec::new(), host: None }, LIMIT)
    }

    #[test]
    fn a_command_answers_if_it_ends_well_and_otherwise_says_how_it_failed() {
        let text = |script: &str| run(&["sh", "-c", script].map(str::to_owned)).map(|answer| answer.text);
        assert_eq!(text("echo leader; echo noise >&2"), Ok("leader\n".to_owned()));
        assert_eq!(
            text("echo leader; echo oh no >&2; exit 3"),
            Err(ProbeError::Failed("failed (exit status: 3): leader | oh no".to_owned()))
        );
        let missing = run(&["/nonexistent".to_owned()]);
        assert!(matches!(missing, Err(ProbeError::CannotRun(why)) if why.starts_with("cannot be started")));
        assert!(matches!(text("/nonexistent"), Err(ProbeError::CannotRun(_))), "the shell ends with 127");
    }
}
