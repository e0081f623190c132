//! A client that is a program of the user's own: one JSON object a line in, one out.
//!
//! Invariant: one call is open at a time, and a line that comes late is never taken for the answer to another call. If a program
//! does not answer in time, or says something else, or ends, the call is unknown, and a new program takes over. The time is kept
//! here, whatever the program promises.

use std::net::IpAddr;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde_json::{Value as Json, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::unix::pipe;
use tokio::sync::Mutex;
use vocabulary::{Op, Outcome, ProcessId, Reply, lease};

use super::answers::{self, text_of, value_of};
use super::fill::PlaceholderValues;
use super::request_ids::OpenRequest;
use crate::client::{Client, Completion, RequestNumber, unclear};
use crate::drivers::values::node_named;
use crate::ids::{BoxFuture, NodeId};
use crate::obstacle::{
    BEFORE_FIRST_ANSWER, CLIENT_PROGRAM, ENDED, NOT_STARTED, excerpt, program_start_timeout, program_timeout,
};
use crate::printed::Printed;
use crate::system::NodeHosts;

/// How much longer than the timeout of a call its answer is waited for: the program keeps the timeout, too, and its "unknown"
/// says more than silence.
const GRACE: Duration = Duration::from_millis(300);
/// How much longer the first answer of a program may take. It has to start.
const START_GRACE: Duration = Duration::from_secs(10);
/// How long a program that has closed its pipes may take to print its error and exit, also on a busy host.
const EXIT_GRACE: Duration = Duration::from_secs(2);

/// How the program is started.
#[derive(Default)]
pub(super) struct Launch {
    pub(super) command: Vec<String>,
    pub(super) environment: Vec<(String, String)>,
    /// Takes the place of [`START_GRACE`].
    pub(super) start_limit: Option<Duration>,
    /// The hosts of the cluster, which have the layer of the client programs.
    pub(super) hosts: Option<Arc<dyn NodeHosts>>,
}

/// A client that a program speaks for.
pub(super) struct ProgramClient {
    launch: Launch,
    /// The first message to the program.
    greeting: Json,
    home: NodeId,
    op_timeout: Duration,
    running: Mutex<Option<Running>>,
    request: OpenRequest,
}

struct Running {
    /// The process of the client program, or `None` once it is reaped.
    child: Option<Child>,
    errors: Printed,
    input: pipe::Sender,
    output: BufReader<pipe::Receiver>,
    /// The first line, until it is sent.
    greeting: Option<String>,
    start_limit: Duration,
}

impl Drop for Running {
    fn drop(&mut self) {
        self.stop();
    }
}

impl Running {
    fn start(launch: &Launch, greeting: &Json) -> std::io::Result<Self> {
        let (program, arguments) = launch.command.split_first().ok_or(std::io::ErrorKind::InvalidInput)?;
        let (errors, stderr) = std::io::pipe()?;
        let errors = Printed::logged(errors)?;
        let mut command = Command::new(program);
        command
            .args(arguments)
            .envs(launch.environment.iter().cloned())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(stderr)
            .process_group(0);
        if let Some(hosts) = &launch.hosts {
            hosts.enter_as_client(&mut command)?;
        }
        let mut child = command.spawn()?;
        let (Some(input), Some(output)) = (child.stdin.take(), child.stdout.take()) else {
            return Err(std::io::ErrorKind::BrokenPipe.into());
        };
        let input = pipe::Sender::from_owned_fd(input.into())?;
        let output = pipe::Receiver::from_owned_fd(output.into())?;
        let greeting = Some(format!("{greeting}\n"));
        Ok(Self {
            child: Some(child),
            errors,
            input,
            output: BufReader::new(output),
            greeting,
            start_limit: launch.start_limit.unwrap_or(START_GRACE),
        })
    }

    fn stop(&mut self) -> Option<ExitStatus> {
        let mut child = self.child.take()?;
        // The group: a shell may stand between us and the program.
        // SAFETY: a plain system call. The child is not reaped yet, so its group is its own.
        unsafe { libc::kill(-(child.id() as i32), libc::SIGKILL) };
        child.wait().ok()
    }

    /// How a program that has closed its pipes exited, with its last log lines.
    async fn ending(&mut self, when: &str) -> String {
        let deadline = Instant::now() + EXIT_GRACE;
        while !self.errors.is_complete() && Instant::now() < deadline {
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
        self.errors.remember_as_last_output();
        let status = self.stop().map(|status| format!(" ({status})")).unwrap_or_default();
        // After the error, some runtimes print a stack, or their version.
        let lines = self.errors.last_lines(usize::MAX);
        let is_error = |line: &&String| {
            !line.starts_with([' ', '\t'])
                && ["Error", "Exception", "panic"].iter().any(|sign| line.contains(sign))
        };
        let said = lines.iter().rfind(is_error).or(lines.last());
        let said = said.map(|line| format!(": {}", excerpt(line))).unwrap_or_default();
        format!("{CLIENT_PROGRAM} {ENDED}{status}{when}{said}")
    }

    /// Sends one line and waits for one. `Err` says why nothing is known.
    async fn ask(&mut self, line: &Json, limit: Duration) -> Result<Json, String> {
        // After two lines for one call, nobody knows to which call the next line belongs.
        if !self.output.buffer().is_empty()
            || self.output.get_ref().try_read(&mut [0]).is_ok_and(|read| read > 0)
        {
            return Err(format!(
                "{CLIENT_PROGRAM} printed a line without being asked: log to standard error"
            ));
        }
        let is_first = self.greeting.is_some();
        let (grace, when) = if is_first {
            (self.start_limit, format!(" {BEFORE_FIRST_ANSWER}"))
        } else {
            (GRACE, String::new())
        };
        let request = format!("{}{line}\n", self.greeting.take().unwrap_or_default());
        let mut answer = String::new();
        let exchange = async {
            self.input.write_all(request.as_bytes()).await?;
            self.output.read_line(&mut answer).await
        };
        match tokio::time::timeout(limit + grace, exchange).await {
            Ok(Ok(0)) => Err(self.ending(&when).await),
            Ok(Err(error)) if error.kind() == std::io::ErrorKind::BrokenPipe => Err(self.ending(&when).await),
            Ok(Ok(_)) => serde_json::from_str(&answer)
                .map_err(|_| format!("{CLIENT_PROGRAM} said: {}", excerpt(&answer))),
            Ok(Err(error)) => Err(format!("{CLIENT_PROGRAM} cannot be reached: {error}")),
            Err(_) if is_first => Err(program_start_timeout(grace)),
            Err(_) => Err(program_timeout()),
        }
    }
}

impl ProgramClient {
    pub(super) fn new(
        launch: Launch,
        (port, settings): (u16, &PlaceholderValues),
        members: &[(NodeId, IpAddr)],
        home: NodeId,
        op_timeout: Duration,
    ) -> Self {
        let nodes: serde_json::Map<String, Json> =
            members.iter().map(|(node, address)| (node.to_string(), address.to_string().into())).collect();
        let greeting = json!({
            "nodes": nodes,
            "home": home.to_string(),
            "port": port,
            "timeout_ms": op_timeout.as_millis() as u64,
            "settings": settings,
        });
        Self {
            launch,
            greeting,
            home,
            op_timeout,
            running: Mutex::default(),
            request: OpenRequest::default(),
        }
    }

    /// Passes the program an id with each call of these functions.
    pub(super) fn with_request_ids(self, functions: Vec<String>) -> Self {
        Self { request: OpenRequest::new(functions), ..self }
    }

    /// Passes these files to the program, if there are any.
    pub(super) fn with_certificates(mut self, files: &PlaceholderValues) -> Self {
        if !files.is_empty() {
            self.greeting["tls"] = json!(files);
        }
        self
    }

    /// Asks the program once. `Err` says why nothing is known, and whether the program was asked at all.
    pub(super) async fn ask(&self, line: &Json) -> Result<Json, NoAnswer> {
        let mut slot = self.running.lock().await;
        if slot.is_none() {
            let started = Running::start(&self.launch, &self.greeting);
            let command = self.launch.command.first().map_or("", String::as_str);
            let failed =
                |error| NoAnswer::NotAsked(format!("{CLIENT_PROGRAM} {NOT_STARTED}: {command}: {error}"));
            *slot = Some(started.map_err(failed)?);
        }
        let Some(running) = slot.as_mut() else { return Err(NoAnswer::NotAsked(String::new())) };
        let answer = running.ask(line, self.op_timeout).await;
        answer.map_err(|why| {
            *slot = None;
            NoAnswer::Unclear(why)
        })
    }

    async fn perform(&self, op: &Op, number: Option<RequestNumber>) -> Completion {
        self.request.begin(op.name(), number);
        let ids = self.request.values().filter(|_| self.request.has_id());
        let ids =
            ids.map(|(name, value)| (name, value.parse::<u64>().map_or_else(|_| value.into(), Json::from)));
        let line = answers::arguments(op).chain(ids).chain([("op", op.name().into())]).collect();
        let (outcome, node) = match self.ask(&line).await {
            Ok(answer) => (meant(&answer, op), answer.get("node").and_then(node_named)),
            Err(NoAnswer::NotAsked(why)) => (Outcome::Failed(why), None),
            Err(NoAnswer::Unclear(why)) => (unclear(op, why), None),
        };
        Completion { outcome, node: Some(node.unwrap_or(self.home)) }
    }
}

/// Why a program gave no answer.
pub(super) enum NoAnswer {
    /// The program could not be started.
    NotAsked(String),
    /// The program was sent the call, and may have acted on it.
    Unclear(String),
}

impl Client for ProgramClient {
    fn call<'a>(&'a self, _: ProcessId, op: &'a Op) -> BoxFuture<'a, Completion> {
        Box::pin(self.perform(op, None))
    }

    fn call_as<'a>(&'a self, _: ProcessId, op: &'a Op, number: RequestNumber) -> BoxFuture<'a, Completion> {
        Box::pin(self.perform(op, Some(number)))
    }
}

/// The meaning of an answer of the program. It must have exactly one of the known words; `fail` and `info` are those of Jepsen.
fn meant(answer: &Json, op: &Op) -> Outcome {
    const WORDS: [&str; 7] = ["ok", "missing", "mismatch", "failed", "fail", "unknown", "info"];
    let mut found = WORDS.into_iter().filter_map(|word| Some((word, answer.get(word)?)));
    let only = found.next().filter(|(_, value)| found.next().is_none() && **value != false);
    match only {
        Some(("ok", Json::Bool(true))) if answer.get("value").is_some() => {
            answers::acknowledged(op, &answer["value"])
        }
        Some(("ok", value)) if !(value.is_boolean() && answers::has_value(op)) => {
            answers::acknowledged(op, value)
        }
        Some(("missing", _)) if answers::may_find_nothing(op) => answers::acknowledged(op, &Json::Null),
        Some(("mismatch" | "missing", found)) if op.name() == "cas" => {
            Outcome::Ok(Reply::Mismatch((!found.is_null() && !found.is_boolean()).then(|| value_of(found))))
        }
        Some(("mismatch" | "missing", _)) if op.name() == lease::RENEW => Outcome::Ok(lease::expired()),
        Some(("failed" | "fail" | "mismatch", why)) => Outcome::Failed(text_of(why)),
        Some(("unknown" | "info", why)) => unclear(op, text_of(why)),
        _ => unclear(op, format!("{CLIENT_PROGRAM} said: {}", excerpt(&answer.to_string()))),
    }
}

#[cfg(test)]
mod mutated_tests;

#[cfg(test)]
mod tests {
    use vocabulary::{Key, Value};

    use super::*;

    fn client(script: &str) -> ProgramClient {
        let program = ["sh", "-c", script].map(str::to_owned).to_vec();
        ProgramClient::new(
            Launch { command: program, ..Launch::default() },
            (0, &PlaceholderValues::new()),
            &[],
            NodeId(1),
            Duration::from_secs(60),
        )
    }

    async fn write(client: &ProgramClient, value: i64) -> Outcome {
        client.call(ProcessId(0), &Op::Write { key: Key::new("k"), value: Value::Int(value) }).await.outcome
    }

    #[tokio::test]
    async fn a_program_answers_line_by_line() {
        let script = r#"read greeting; while read line; do
            case "$line" in
            *read*) echo '{"ok": 7, "node": "n3"}';;
            *cas*) echo '{"mismatch": 5}';;
            *'"value":1'*) echo '{"ok": null}';;
            *) echo '{"failed": "no leader"}';;
            esac; done"#;
        let client = client(script);
        assert_eq!(write(&client, 1).await, Outcome::Ok(Reply::Done));
        assert_eq!(write(&client, 2).await, Outcome::Failed("no leader".to_owned()));
        let read = client.call(ProcessId(0), &Op::Read { key: Key::new("k") }).await;
        assert_eq!((read.outcome, read.node), (Outcome::Ok(Reply::Value(Value::Int(7))), Some(NodeId(3))));
        let cas = Op::Cas { key: Key::new("k"), expected: Value::Int(1), new: Value::Int(2) };
        let cas = client.call(ProcessId(0), &cas).await.outcome;
        assert_eq!(cas, Outcome::Ok(Reply::Mismatch(Some(Value::Int(5)))));
    }

    #[test]
    fn a_program_tells_a_renewed_lease_from_a_missing_one() {
        let renew = lease::Lease { key: Key::new("k"), value: Value::Int(7), ttl_seconds: 2 }.renew();
        assert_eq!(answers::arguments(&renew).collect::<Json>(), json!({ "key": "k", "value": 7, "ttl": 2 }));
        assert_eq!(meant(&json!({ "ok": true }), &renew), Outcome::Ok(Reply::Done));
        assert_eq!(meant(&json!({ "missing": true }), &renew), Outcome::Ok(lease::expired()));
    }

    #[tokio::test]
    async fn silence_nonsense_and_an_end_are_unknown_and_a_new_program_takes_over() {
        for answer in [
            "echo hello",
            "exit 1",
            r#"echo '{"ok": false}'"#,
            r#"echo '{"ok": 1, "failed": "no"}'"#,
            r#"echo '{"done": true}'"#,
        ] {
            let client = client(&format!("read greeting; read line; {answer}; read line"));
            for value in [1, 2] {
                let outcome = write(&client, value).await;
                assert!(matches!(outcome, Outcome::Unknown(_)), "{answer}: {outcome:?}");
            }
        }
    }

    #[tokio::test]
    async fn a_program_that_ends_is_quoted() {
        let client = client("echo TypeError: no driver >&2; echo Runtime v1 >&2; exit 4");
        // A call waits only briefly for the error output, so that is read first.
        let running = Running::start(&client.launch, &client.greeting).unwrap();
        while !running.errors.is_complete() {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        *client.running.lock().await = Some(running);
        let why = "the client program exited (exit status: 4) before its first answer: TypeError: no driver";
        assert_eq!(write(&client, 1).await, Outcome::Unknown(why.to_owned()));
    }

    #[tokio::test]
    async fn a_program_that_is_not_there_did_nothing() {
        let mut client = client("");
        client.launch.command = vec!["/nonexistent/client".to_owned()];
        let outcome = write(&client, 1).await;
        assert!(
            matches!(&outcome, Outcome::Failed(why) if why.contains("/nonexistent/client")),
            "{outcome:?}"
        );
    }
}
