//! What `run` does with what its command line leaves out: the store, and the suites.

use std::path::Path;

use util::exit::Failure;

use super::Args;
use super::sources::Source;
use crate::cli::{builtin_suites, default_store};

pub(super) fn apply(mut args: Args) -> Result<Args, Failure> {
    if args.paths.is_empty() {
        let store = args.store.take().map_or_else(|| default_store::required("run --store"), Ok)?;
        if let Some(hidden) =
            gate::required_suites().find(|suite| !builtin_suites::is_meant(Path::new(suite)))
        {
            return Err(Failure::usage(format!(
                "the file or folder `{hidden}` hides the built-in suite of that name\n  name the suites to run"
            )));
        }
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
