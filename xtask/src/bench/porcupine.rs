//! `cargo xtask bench checker --porcupine DIR`: the checker beside Porcupine, on the same histories of registers.
//!
//! Invariant: the two take turns, with the same limits, and neither time includes reading. Different verdicts are an error.

use std::collections::{BTreeMap, HashMap};
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use checker::generate::BARS;
use checker::history::{History, Op, Reply, Value};
use checker::linearizability::{FailedCas, check};
use checker::verdict::{Budget, Verdict};
use serde_json::json;
use util::stdout::print;

const MODULE: &str = "github.com/anishathalye/porcupine";
const TIME: Duration = Duration::from_secs(10);
const MEMORY_BYTES: usize = 2 << 30;

/// Whether a history is linearizable, and the milliseconds that the answer took. `None` if the checker gave up.
type Turn = Option<(bool, f64)>;

/// Prints the table as Markdown. `source` is a copy of Porcupine's repository.
pub(super) fn main(source: &Path, repeat: u32) -> io::Result<()> {
    let directory = tempfile::tempdir()?;
    let folder = directory.path();
    build(source, folder).map_err(|error| {
        io::Error::other(format!(
            "cannot build Porcupine from {}: {error}. Install Go, and get the source with `git clone https://{MODULE}`",
            source.display()
        ))
    })?;
    print("| history | raftcheck, ms | Porcupine, ms |\n|---|---|---|\n");
    for case in &BARS {
        let history = case.history();
        let Some(input) = input(&history) else { continue };
        fs::write(folder.join("input.json"), input)?;
        let mut own = Vec::new();
        let mut other = Vec::new();
        for _ in 0..repeat {
            if !own.contains(&None) {
                own.push(raftcheck(&history));
            }
            if !other.contains(&None) {
                other.push(porcupine(folder)?);
            }
            if raftcheck::interrupt::interrupted() {
                return Err(io::ErrorKind::Interrupted.into());
            }
        }
        if own[0].zip(other[0]).is_some_and(|(own, other)| own.0 != other.0) {
            return Err(io::Error::other(format!(
                "the verdicts differ on `{}`; please report this",
                case.name
            )));
        }
        print(&format!("| {} | {} | {} |\n", case.name.trim(), cell(&own), cell(&other)));
    }
    Ok(())
}

fn build(source: &Path, folder: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(source.canonicalize()?, folder.join("source"))?;
    fs::write(folder.join("main.go"), include_str!("porcupine.go"))?;
    fs::write(
        folder.join("go.mod"),
        format!("module peer\ngo 1.16\nrequire {MODULE} v0.0.0\nreplace {MODULE} => ./source\n"),
    )?;
    let status = Command::new("go").arg("build").current_dir(folder).status()?;
    if status.success() { Ok(()) } else { Err(io::Error::other(format!("`go build` ended with {status}"))) }
}

/// The history for `porcupine.go`. `None` if it has other calls than those of registers.
fn input(history: &History) -> Option<String> {
    let operations = history.operations().ok()?;
    let mut numbers = HashMap::from([(Value::Nil, 0)]);
    let mut number = |value: Option<&Value>| {
        let next = numbers.len() as i64;
        value.map_or(-1, |value| *numbers.entry(value.clone()).or_insert(next))
    };
    let mut keys: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for call in operations.iter().filter(|call| !call.failed()) {
        let (needs, excludes, sets) = match (call.op, call.reply()) {
            (Op::Read { .. }, None) => continue,
            (Op::Read { .. }, Some(Reply::Value(seen))) => (Some(seen), None, None),
            (Op::Write { value, .. }, _) => (None, None, Some(value)),
            (Op::Delete { .. }, _) => (None, None, Some(&Value::Nil)),
            (Op::Cas { expected, .. }, Some(Reply::Mismatch(reported))) => {
                (reported.as_ref(), Some(expected), None)
            }
            (Op::Cas { expected, new, .. }, _) => (Some(expected), None, Some(new)),
            _ => return None,
        };
        keys.entry(call.op.key()).or_default().push(json!({
            "start": call.invoked.index,
            "end": call.acknowledged().map_or(2 * operations.len(), |end| end.index),
            "needs": number(needs), "excludes": number(excludes), "sets": number(sets),
            "unknown": call.reply().is_none(),
        }));
    }
    let keys: Vec<_> = keys.into_values().collect();
    Some(json!({ "keys": keys, "seconds": TIME.as_secs(), "bytes": MEMORY_BYTES }).to_string())
}

fn raftcheck(history: &History) -> Turn {
    let begun = Instant::now();
    let budget = Budget { expired: &|| begun.elapsed() > TIME, memory_bytes: MEMORY_BYTES };
    match check(history, FailedCas::Observe, &budget) {
        Verdict::Inconclusive(_) => None,
        verdict => Some((matches!(verdict, Verdict::Holds(_)), begun.elapsed().as_secs_f64() * 1e3)),
    }
}

fn porcupine(folder: &Path) -> io::Result<Turn> {
    let input = File::open(folder.join("input.json"))?;
    let output = Command::new(folder.join("peer")).stdin(input).stderr(Stdio::inherit()).output()?;
    match String::from_utf8_lossy(&output.stdout).trim().split_once(' ') {
        Some(("Unknown", _)) => Ok(None),
        Some((verdict, ms)) => Ok(Some((verdict == "Ok", ms.parse().map_err(io::Error::other)?))),
        None => Err(io::Error::other(format!("Porcupine ended without a verdict ({})", output.status))),
    }
}

/// Median, smallest and largest time.
fn cell(turns: &[Turn]) -> String {
    let times: Option<Vec<f64>> = turns.iter().map(|turn| turn.map(|(_, ms)| ms)).collect();
    let Some(mut times) = times else { return "gave up".to_owned() };
    times.sort_by(f64::total_cmp);
    let [median, least, most] = [times.len() / 2, 0, times.len() - 1].map(|rank| super::number(times[rank]));
    format!("{median} ({least}..{most})")
}
