//! What `run` does with what its command line leaves out: the store, and the suites.

use std::path::{Path, PathBuf};

use report::terminal::note;
use suite::Replaced;
use util::exit::Failure;

use super::Args;
use super::sources::Source;
use crate::cli::{builtin_suites, default_store, stores};

/// The suites of `raftcheck run` without arguments. The rules come before them, and the optional suites after them.
pub(super) const GATE: [&str; 3] = ["partition", "kill", "pause"];

pub(super) fn apply(mut args: Args) -> Result<Args, Failure> {
    if args.paths.is_empty() {
        let store = args.store.take().map_or_else(|| default_store::required("run --store"), Ok)?;
        args.paths = gate(&args, &store)?;
        args.store = Some(store);
        args.is_gate = true;
    } else if args.store.is_none() && args.paths.iter().all(|path| names_no_store(path)) {
        let names = Vec::from_iter(args.paths.iter().map(|path| path.display().to_string()));
        args.store = default_store::instead_of_bundled(&format!("run {} --store", names.join(" ")))?;
    }
    if args.workload.is_some() && args.store.is_none() {
        return Err(Failure::usage("--workload needs --store. Otherwise, change `workload` in the suite"));
    }
    Ok(args)
}

fn names_no_store(path: &Path) -> bool {
    builtin_suites::is_meant(path)
        || builtin_suites::means_rules(path)
        || Source::File(path.to_owned()).has_rules()
}

/// The suites of the gate that this store can run. One node has no partition, for example.
fn gate(args: &Args, store: &Path) -> Result<Vec<PathBuf>, Failure> {
    let name = store.display().to_string();
    let registry = stores::with_file(suite::registry(), store, &name)?;
    let replaced =
        Replaced { workload: args.workload.as_deref(), nodes: args.nodes, ..Replaced::store(&name) };
    if let Some(hidden) = GATE.iter().find(|suite| !builtin_suites::is_meant(Path::new(suite))) {
        return Err(Failure::usage(format!(
            "the file or folder `{hidden}` hides the built-in suite of that name\n  name the suites to run"
        )));
    }
    let is_single = args.nodes.or_else(|| registry.system(&name)?.facts.sizes.first().copied()) == Some(1);
    let fits = |suite: &&str| {
        !(is_single && *suite == "partition") && builtin_suites::fits(suite, replaced, &args.set, &registry)
    };
    let (fitting, others): (Vec<&str>, Vec<&str>) = GATE.into_iter().partition(fits);
    if fitting.is_empty() {
        // Reading them prints what is wrong, such as a misspelt setting.
        return Ok(GATE.map(PathBuf::from).into());
    }
    for suite in others {
        note(&format!("note: `{suite}` does not fit this store, and is left out"));
    }
    Ok(fitting.into_iter().map(PathBuf::from).collect())
}
