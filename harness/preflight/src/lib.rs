//! `raftcheck try`: a look at a store before any suite. It starts the nodes, makes each call at each node, kills the leader, and
//! says what came of it in the store's own words.
//!
//! This is the part inside the sandbox. It prints as it goes.
//! Invariant: it passes only a store that does what its file says, and it fails none for refusing, lagging or starting slowly.

#![forbid(unsafe_code)]

mod actions;
mod application;
mod calls;
mod failover;
mod findings;
mod inside;
mod isolation;
mod layers;
mod leader;
mod leases;
mod logs;
mod pace;
mod replicas;
mod report;
mod script;
mod sharing;
mod storage;
mod store;
#[cfg(test)]
mod tests;

use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use cluster::cluster::{ClockSource, Cluster, ClusterOptions, CrashPoints, Medium, Pace};
use cluster::layer::locked_in_several;
use cluster::network::NetworkKind;
use cluster::running_clock;
use cluster::sandbox::{self, Entered};
use recording::host_limits::lack_of_room;
use store::{ELECTION_LIMIT, Trial};
use stores::system::{NodeId, Obstacle, Outlook};
use tokio::signal::unix::{SignalKind, signal};
use util::exit::Exit;
use util::files::named;

use crate::report::{say, took};

/// The file in the directory of a trial that says what is tried.
pub const SYSTEM: &str = "system.json";
/// The file in it for the standard error of client programs.
pub const LOG: &str = "harness.log";

/// The arguments of the hidden command.
#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    /// The directory of the trial
    directory: PathBuf,
    /// The process that started this one
    #[arg(long)]
    parent: i32,
}

/// Carries a trial out.
pub fn main(args: &Args) -> Exit {
    recording::die_with_parent(args.parent);
    match sandbox::enter() {
        Ok(Entered::Inside) => {}
        Ok(Entered::Outer(ended)) => std::process::exit(ended.code().into()),
        Err(error) => {
            util::stderr::print(&format!("error: {error}\n"));
            return Exit::Unavailable;
        }
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let tried = runtime.map_err(|error| error.to_string()).and_then(|runtime| {
        let tried = runtime.block_on(run_until_interrupted(&args.directory));
        // The command of `prepare` may still run. It ends with the sandbox.
        runtime.shutdown_background();
        tried
    });
    match tried {
        Ok(exit) => exit,
        Err(why) => {
            util::stderr::print(&format!("error: {}\n", why.trim_end()));
            Exit::Differs
        }
    }
}

/// This process is pid 1 of the sandbox, so a signal reaches it only if it listens.
async fn run_until_interrupted(directory: &Path) -> Result<Exit, String> {
    let mut interrupt = signal(SignalKind::interrupt()).map_err(|error| error.to_string())?;
    let mut terminate = signal(SignalKind::terminate()).map_err(|error| error.to_string())?;
    if sandbox::early_signal().is_some() {
        return Ok(Exit::Interrupted);
    }
    running_clock::watch_for_freezes();
    tokio::select! {
        tried = run(directory) => tried,
        overload = running_clock::lasting_overload() => Ok(without_verdict(&overload.to_string())),
        _ = interrupt.recv() => Ok(Exit::Interrupted),
        _ = terminate.recv() => Ok(Exit::Interrupted),
    }
}

async fn run(directory: &Path) -> Result<Exit, String> {
    let file = directory.join(SYSTEM);
    let log = directory.join(LOG);
    let system_use = rundir::plan::read_system(&file).map_err(|error| error.to_string())?;
    stores::printed::log_clients_to(File::create(&log).map_err(|error| named(&log, error).to_string())?);
    let system = system_use.build()?;
    let begun = Instant::now();
    let options = ClusterOptions {
        ready_timeout: system.startup().unwrap_or(recording::READY_TIMEOUT),
        system,
        nodes: system_use.nodes,
        spares: 0,
        network: NetworkKind::Switch,
        rules: Vec::new(),
        programs: Default::default(),
        run_dir: directory.to_owned(),
        medium: Medium::Disk,
        clocks: ClockSource::Host,
        seed: 1,
    };
    let waiting = |why: &Obstacle| match why.outlook {
        Outlook::MayPass => say("waiting", &why.cause),
        _ => say("waiting", &format!("{}\nif this stays so: {}", why.cause, why.cure)),
    };
    let built = Cluster::build(Pace::default(), &options, CrashPoints::Unwatched);
    let (cluster, _exits) = built.map_err(|error| error.to_string())?;
    cluster.watch_writes();
    if let Err(error) = cluster.launch(options.ready_timeout, None, Some(&waiting)).await {
        let error = error.to_string();
        if let Some(why) = recording::filled_space(&cluster) {
            return Err(format!("{why}\n{error}"));
        }
        let notes =
            [layers::unshared_files(&cluster, &locked_in_several(), &error), cluster.unused_writable_paths()];
        let notes = String::from_iter(notes.into_iter().flatten().map(|note| format!("\n\nnote: {note}")));
        let with_note = error.trim_end().to_owned() + &notes;
        return excuse(lack_of_room(&cluster, directory, &error), &error).ok_or(with_note);
    }
    let who = if system_use.nodes == 1 {
        "the node answers".to_owned()
    } else {
        format!("{} nodes answer", system_use.nodes)
    };
    say("start", &format!("{who} after {}", took(begun)));
    let mut reporter = recording::reporter::Reporter::new(cluster.clone())?;
    let mut trial = Trial::new(cluster);
    let mut mistakes = examine(&mut trial, directory, begun).await;
    let can_restore = mistakes.is_empty();
    // A restored cluster begins its terms anew, so its logs must not be compared with the earlier ones.
    mistakes.extend(trial.logs(&mut reporter));
    if can_restore {
        mistakes.extend(trial.backup().await.err());
    }
    let unshared = trial.cluster.unshared_file(|| system_use.build().ok()).await;
    // The other mistakes may only be consequences of these.
    let causes =
        recording::filled_space(&trial.cluster).into_iter().chain(unshared.map(|file| file.to_string()));
    mistakes.splice(..0, causes);
    let unreachable_data = trial.data_places();
    let locked = locked_in_several();
    trial.cluster.stop_all(Duration::from_millis(500)).await;
    let failure = mistakes.join("\n");
    let unshared_files =
        layers::unshared_files(&trial.cluster, &locked, &failure).filter(|_| !mistakes.is_empty());
    if unshared_files.is_none() {
        layers::list_changes(&trial.cluster);
    }
    trial.cluster.unused_writable_paths().iter().for_each(|note| report::conclude("note", note));
    unreachable_data.iter().for_each(|warning| report::conclude("warning", warning));
    if mistakes.is_empty() {
        return Ok(Exit::AsExpected);
    }
    let of_disk = lack_of_room(&trial.cluster, directory, &failure).filter(|_| !trial.has_wrong_answer);
    Ok(excuse(of_disk, &failure).unwrap_or_else(|| {
        mistakes.iter().for_each(|mistake| report::conclude("error", mistake));
        unshared_files.iter().for_each(|note| report::conclude("note", note));
        Exit::Differs
    }))
}

/// Ends the trial without a verdict, if the host's disk or an overload may have caused this failure.
fn excuse(of_disk: Option<String>, failure: &str) -> Option<Exit> {
    let overload = || Some(format!("{}\n{failure}", running_clock::overload()?));
    let why = of_disk.or_else(overload)?;
    Some(without_verdict(&why))
}

fn without_verdict(why: &str) -> Exit {
    report::conclude("no verdict", why);
    Exit::Unavailable
}

/// Tries a cluster that was started at this time, and returns the mistakes that it finds.
async fn examine(trial: &mut Trial, directory: &Path, begun: Instant) -> Vec<String> {
    if trial.groups.is_empty() {
        return vec!["the store has no update to try\n  to fix it: describe `write`, or another update, under `client`".to_owned()];
    }
    let nodes: Vec<NodeId> = trial.nodes().collect();
    let rest_of_startup = trial.system.startup().map(|time| time.saturating_sub(begun.elapsed()));
    let limit =
        [rest_of_startup, trial.facts.recovery].into_iter().flatten().fold(ELECTION_LIMIT, Duration::max);
    // The client programs of the nodes start one after the other.
    let limit = limit + Duration::from_nanos(trial.facts.limits.start_ns.unwrap_or(0)) * nodes.len() as u32;
    let oldest = match trial.first_update(&nodes, 100, Duration::from_secs(limit.as_secs())).await {
        Ok(update) => update,
        Err(errors) => {
            let advice = trial.advice_on_members(&errors).await.unwrap_or_default();
            return vec![format!("no update succeeded: {}{advice}", errors.explain(&trial.cluster))];
        }
    };
    say("serves", &format!("the first update succeeded after {}", took(begun)));
    let leader = trial.leader().await;
    trial.promise();
    let weaker_level = trial.isolation().await.err();
    trial.places();
    trial.choose_transactions().await;
    let evidence = trial.calls().await;
    trial.has_wrong_answer = evidence.iter().any(|evidence| evidence.wrong.is_some());
    // The errors of the calls are only a consequence of that.
    if let Some(ended) = trial.ended(&nodes) {
        return vec![format!("without any fault, {ended}")];
    }
    let mut mistakes = findings::mistakes(&evidence, trial.facts.speaker, trial.clients.lag);
    let mut unchecked = Vec::new();
    if mistakes.is_empty() {
        match trial.sharing().await {
            Ok(nodes) => unchecked = nodes,
            // Several leaders and replicas that differ are only consequences of that.
            Err(unshared) => return vec![unshared],
        }
        mistakes.extend(trial.replicas().await.err());
    }
    mistakes.extend(weaker_level);
    mistakes.extend(trial.status().await);
    mistakes.extend(trial.application(directory).await.err());
    match leader {
        Err(mistake) => mistakes.insert(0, mistake),
        Ok(leader) if mistakes.is_empty() => {
            let killed = leader.or(trial.data_nodes().next()).unwrap_or(NodeId(1));
            let others: Vec<NodeId> = nodes.into_iter().filter(|node| *node != killed).collect();
            mistakes.extend(
                trial.failover(killed, oldest, &mut unchecked).await.err().or_else(|| trial.ended(&others)),
            );
            if mistakes.is_empty() {
                mistakes.extend(trial.actions().await);
                mistakes.extend(trial.storage());
            }
        }
        Ok(_) => {}
    }
    if !unchecked.is_empty() {
        let nodes = Vec::from_iter(unchecked.iter().map(NodeId::to_string)).join(" ");
        say("replicas", &format!("not checked at {nodes}, which answered no read of another node's update"));
    }
    findings::advice(&evidence, trial.facts.speaker)
        .iter()
        .for_each(|advice| report::conclude("note", advice));
    mistakes
}
