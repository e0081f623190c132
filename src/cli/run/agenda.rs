//! The suites and cells that the arguments ask for, as they are before anything is measured.

use cluster::network::NetworkKind;
use gate::{Agenda, GatePart, rules};
use hunt::found;
use report::terminal;
use suite::{Options, Target};
use util::exit::Failure;

use super::regressions::is_kept;
use super::sources::{self, printed};
use super::{Args, cells};
use crate::cli::{builtin_suites, kept_suites};

pub(super) fn of(args: &Args) -> Result<Agenda, Failure> {
    let (built_in, files): (Vec<_>, Vec<_>) =
        args.paths.iter().cloned().partition(|path| builtin_suites::means_rules(path));
    let mut sources = sources::of(&files)?;
    let mut rule_files = Vec::from_iter((args.is_gate || !built_in.is_empty()).then(rules::built_in));
    for source in sources.extract_if(.., |source| source.has_rules()) {
        rule_files.push(rules::read(&source.name(), &source.read()?, &rule_files).map_err(printed)?);
    }
    let target = target(args);
    let registry = sources::registry_for(&target)?;
    let mut agenda = Agenda { suites: sources::load(&sources, &target, &registry)?, ..Agenda::default() };
    if args.is_gate {
        agenda.add_gate(&target, &registry).map_err(printed)?;
        agenda.notes.iter().for_each(|note| terminal::note(&format!("note: {note}")));
    }
    rule_files.iter().try_for_each(|file| agenda.add_rules(file, &target, &registry)).map_err(printed)?;
    agenda.suites.sort_by_key(|loaded| loaded.part != GatePart::Rule);
    agenda.suites = cells::choose(agenda.suites, &args.cell, &agenda.rules)?;
    agenda.untested.retain(|rule| args.cell.is_empty() || args.cell.contains(&rule.name));
    check(args, &agenda)?;
    for loaded in agenda.suites.iter_mut().filter(|loaded| is_kept(args, loaded)) {
        found::complete_name(&mut loaded.suite, loaded.file.as_ref());
        kept_suites::fit_to_promise(loaded);
    }
    Ok(agenda)
}

fn target(args: &Args) -> Target {
    Target {
        store: args.store.as_ref().map(|path| path.display().to_string()),
        sets: args.set.clone(),
        workload: args.workload.clone(),
        nodes: args.nodes,
        may_stretch: true,
        options: Options {
            duration_ns: args.duration_ns,
            clients: args.clients.map(|clients| clients as usize),
            network: args.net.map(NetworkKind::from),
            speed: args.speed,
            ..Options::default()
        },
        ..Target::default()
    }
}

/// Refuses the options that a chosen suite cannot take.
fn check(args: &Args, agenda: &Agenda) -> Result<(), Failure> {
    for loaded in &agenda.suites {
        let file = &loaded.file;
        loaded.target.options.check(&loaded.suite).map_err(|why| Failure::usage(format!("{file} {why}")))?;
        if args.pcap && loaded.suite.system.network == NetworkKind::Kernel {
            return Err(Failure::usage(format!(
                "{file}: the kernel's network captures no packets: run it with --net switch, or without --pcap"
            )));
        }
    }
    if args.keep_running && (agenda.suites.len() > 1 || args.runs > 1) {
        return Err(Failure::usage(
            "--keep-running leaves one cluster running: give it one suite or cell, and one run",
        ));
    }
    Ok(())
}
