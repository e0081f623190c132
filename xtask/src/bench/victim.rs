//! A program that watches its own clock, and how soon it sees a change of it.
//!
//! Invariant: both sides take their times from CLOCK_MONOTONIC_RAW, which nobody changes.

use std::io::{self, Write};
use std::path::Path;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use cluster::clock::{ClockFamily, ClockSetting, ClockShift, NodeClock, TRUE_SPEED_PPM};
use cluster::control::NodeSignal;
use cluster::hosts::Hosts;
use cluster::process::{Interposers, NodeProcess, ProcessHome};
use recording::raw_now;
use stores::system::{NodeCommand, NodeId};
use util::exit::{Exit, Failure};

use super::{SEEN_CLOCK, Sample};
use raftcheck::interrupt::runner;

/// Changes whose effect is looked for.
const CHANGES: usize = 40;
/// The step by which the clock is moved each time, and the least difference that counts as a change.
const STEP_NS: i64 = 1_000_000_000;
const CHANGE_NS: i128 = STEP_NS as i128 / 2;
/// How long the victim may take to say something.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The interval between two changes of the clock.
const APART: Duration = Duration::from_millis(30);
const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// The victim: prints a line when it begins and at each change, with the raw time at which it saw it. It never exits by itself.
pub(super) fn main() -> Exit {
    let difference = || {
        let wall = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let raw = raw_now();
        (wall.as_nanos() as i128 - i128::from(raw), raw)
    };
    let (mut known, begun) = difference();
    let mut seen = begun;
    loop {
        if writeln!(io::stdout(), "{seen}").is_err() {
            return Exit::Harness;
        }
        seen = loop {
            let (now, raw) = difference();
            if (now - known).abs() > CHANGE_NS {
                known = now;
                break raw;
            }
        };
    }
}

/// How long after each change was asked for the victim saw it.
pub(super) async fn figures() -> Result<Vec<Sample>, Failure> {
    let (hosts, _ports) = Hosts::build(1).map_err(Failure::harness)?;
    let netns = hosts.node(NodeId(1)).ok_or_else(|| Failure::harness("the host is not there"))?;
    let directory = tempfile::tempdir()?;
    let home = ProcessHome {
        directory: directory.path().to_owned(),
        stdout: directory.path().join("stdout"),
        stderr: directory.path().join("stderr"),
    };
    let program = runner().executable()?;
    let command = NodeCommand { program, args: vec!["bench".into(), "--victim".into()], env: Vec::new() };
    let clock = NodeClock::new().map_err(Failure::harness)?;
    let interposers = Interposers { clock: Some(&clock), ..Interposers::default() };
    let victim = NodeProcess::spawn(&command, netns, &home, interposers).map_err(Failure::harness)?;
    let changes = changes(&clock, &home.stdout).await;
    let _ = victim.signal(NodeSignal::Kill);
    victim.exited().await;
    Ok(changes?.into_iter().map(|us| Sample::new(SEEN_CLOCK, us)).collect())
}

async fn changes(clock: &NodeClock, output: &Path) -> Result<Vec<f64>, Failure> {
    let shift = ClockShift::By(STEP_NS);
    let later = ClockSetting { shift, speed_ppm: TRUE_SPEED_PPM, strobe: None };
    line(output, 0).await?;
    let mut found = Vec::new();
    for change in 1..=CHANGES {
        // A clock changes again only after a tick of its coarse variant, and what is measured is one change.
        tokio::time::sleep(APART).await;
        let asked = raw_now();
        clock.set(ClockFamily::Wall, &later).map_err(Failure::harness)?;
        let seen = line(output, change).await?;
        found.push(seen.saturating_sub(asked) as f64 / 1e3);
    }
    Ok(found)
}

/// The victim's line of this number, as soon as it is there.
async fn line(output: &Path, number: usize) -> Result<u64, Failure> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let text = std::fs::read_to_string(output).unwrap_or_default();
        // A line that is not whole yet does not end.
        let whole = text.rsplit_once('\n').map_or("", |(whole, _)| whole);
        if let Some(line) = whole.lines().nth(number) {
            return line.parse().map_err(|_| Failure::harness(format!("the victim said {line:?}")));
        }
        if Instant::now() > deadline {
            return Err(Failure::harness(format!(
                "a program did not see change {number} of its clock within {TIMEOUT:?}"
            )));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
