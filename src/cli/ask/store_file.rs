//! Finds a store file among the words of a question, as in `raftcheck ask my-kv.yaml can reads be stale`.
//!
//! Invariant: a question that names a store file is never answered for another store.

use std::path::{Path, PathBuf};

use checker::history::visible;
use suite::is_yaml;
use util::exit::Failure;

use super::Args;
use catalogue::{Heading, is_chinese};

/// The arguments with the store file moved from the question to `--store`.
pub(super) fn take_from_query(args: &Args) -> Result<Args, Failure> {
    // A question may be quoted as a whole, and a path may contain spaces.
    let words = args.query.iter().flat_map(|argument| match Path::new(argument).is_file() {
        true => vec![argument.as_str()],
        false => argument.split_whitespace().collect(),
    });
    let (files, words): (Vec<&str>, Vec<&str>) = words.partition(|word| is_store_file(Path::new(word)));
    let Some(&file) = files.first() else {
        return match words.first() {
            Some(word) if args.store.is_none() && is_meant_as_store(word) => Err(Failure::usage(format!(
                "{} {}\n  to ask about your store: raftcheck ask --store FILE QUESTION",
                visible(word),
                if Path::new(word).exists() { "is not a valid store file" } else { "does not exist" }
            ))),
            _ => Ok(args.clone()),
        };
    };
    let store = args.store.clone().unwrap_or_else(|| PathBuf::from(file));
    if files.iter().any(|file| Path::new(file).canonicalize().ok() != store.canonicalize().ok()) {
        return Err(Failure::usage("the command names several stores: name only one, with --store"));
    }
    if args.results.is_some() {
        return Err(Failure::usage("--results cannot be used with a store file or with --store"));
    }
    let query = words.into_iter().map(str::to_owned).collect();
    Ok(Args { store: Some(store), query, ..args.clone() })
}

fn is_store_file(path: &Path) -> bool {
    is_yaml(path) && path.is_file() && std::fs::read(path).is_ok_and(|bytes| suite::describes_store(&bytes))
}

/// Whether the first word of a question stands for a store. The file of a question's suite does not, and
/// neither does a Chinese sentence that ends with the name of a file.
fn is_meant_as_store(word: &str) -> bool {
    let path = Path::new(word);
    let is_question = path.file_stem().is_some_and(|stem| Heading::of(&stem.to_string_lossy()).is_some());
    is_yaml(path) && !is_question && (path.exists() || !word.contains(is_chinese))
}
