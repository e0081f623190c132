//! The commands of a store file: where their programs are, and whether the store is installed.

use std::path::{Component, Path, PathBuf};

use super::Description;
use super::fill::{PlaceholderValues, fill_command};
use crate::obstacle::excerpt;
use crate::system::{HostCommand, Purpose, Unavailable};

/// Where programs are looked for beside the search path: servers often lie there, and ordinary users do not have them on theirs.
const MORE_PLACES: [&str; 3] = ["/usr/sbin", "/usr/local/sbin", "/sbin"];

/// Runs a command under another user id, in a user namespace of its own. The program is part of util-linux.
pub(super) const AS_ORDINARY_USER: [&str; 4] = ["unshare", "--map-user=1000", "--map-group=1000", "--"];

/// The command with programs and files of the description found.
pub(super) fn resolve(folder: &Path, words: Vec<String>) -> Vec<String> {
    let beside = |word: &String| {
        let path = folder.join(word);
        if path.is_file() { path.display().to_string() } else { word.clone() }
    };
    let mut words: Vec<String> = words.iter().map(beside).collect();
    if let Some(program) = words.first_mut()
        && let Some(found) = find(program)
    {
        *program = found.display().to_string();
    }
    words
}

/// Where a program lies; `None` if it is nowhere.
fn find(program: &str) -> Option<PathBuf> {
    if program.contains('/') {
        return Some(PathBuf::from(program)).filter(|path| path.is_file());
    }
    let search = std::env::var_os("PATH").unwrap_or_default();
    let places = std::env::split_paths(&search).chain(MORE_PLACES.map(PathBuf::from));
    places.map(|place| place.join(program)).find(|path| path.is_file())
}

/// The way to get the programs of a store.
fn fix(store: &Description) -> String {
    match store.install.as_str() {
        "" => format!("install it, or correct the command in the store file of {}", store.name),
        install => install.to_owned(),
    }
}

/// The command of the store file for this purpose, if it has one.
pub(super) fn on_host(
    store: &Description,
    settings: &PlaceholderValues,
    purpose: Purpose,
) -> Option<HostCommand> {
    let words = match purpose {
        // A word of a build may name the file that it makes, and must not change when that is there.
        Purpose::Build => fill_command(store, &store.build, settings),
        Purpose::Version => resolve(&store.folder, fill_command(store, &store.version, settings)),
    };
    (!words.is_empty()).then(|| HostCommand { words, folder: store.folder.clone(), fix: fix(store) })
}

/// Looks for the programs of a store. Its version is unknown until the command for that has run.
pub(super) fn installed(store: &Description, settings: &PlaceholderValues) -> Result<String, Unavailable> {
    // The programs of an image are looked for in it, when a node starts.
    let on_host = || store.parts().filter(|part| part.image.is_none());
    let programs = on_host()
        .flat_map(Description::commands)
        .chain([&store.client.program])
        .chain(store.front().load.iter().flat_map(|load| [&load.prepare, &load.run]));
    let programs = programs
        .filter_map(|words| resolve(&store.folder, fill_command(store, words, settings)).into_iter().next());
    let wrapper = on_host().any(|part| part.ordinary_user).then(|| AS_ORDINARY_USER[0].to_owned());
    match programs.chain(wrapper).find(|program| find(program).is_none()) {
        Some(program) => Err(Unavailable { what: format!("{program} is not on this host"), fix: fix(store) }),
        None => Ok(super::UNKNOWN_VERSION.to_owned()),
    }
}

/// The hint for a node whose crash message says that a file is missing which lies beside the store file.
pub(super) fn misses_folder(store: &Description, said: &str) -> Option<String> {
    const SIGNS: [&str; 9] = [
        "no such file",
        "no module named",
        "not found",
        "cannot find",
        "could not find",
        "can't open",
        "cannot open",
        "unable to access",
        "enoent",
    ];
    const ELSEWHERE: &str = "a node runs in a folder of its own, not in that of the store file";
    let complaints: Vec<&str> =
        said.lines().filter(|line| SIGNS.iter().any(|sign| line.to_lowercase().contains(sign))).collect();
    let command: Vec<&str> =
        store.parts().flat_map(Description::commands).flatten().flat_map(|word| names_in(word)).collect();
    // `server.go:33` is the place of the complaint, not its subject.
    let is_place = |line: &str, name| {
        line.split(&format!("{name}:")).skip(1).any(|rest| rest.starts_with(char::is_numeric))
    };
    let mut missed =
        complaints.iter().flat_map(|line| names_in(line).filter(move |name| !is_place(line, *name)));
    let started = command.windows(2).find(|pair| pair[0] == "-m").and_then(|pair| pair[1].split('.').next());
    let is_module = |name: &str| {
        Some(name) == started
            || store.folder.join(name).is_dir()
            || store.folder.join(format!("{name}.py")).is_file()
    };
    let module =
        said.split("No module named").nth(1).and_then(|rest| names_in(rest).next()?.split('.').next());
    if module.is_some_and(is_module) {
        return Some(format!("{ELSEWHERE}. Add `environment: {{ PYTHONPATH: \"{{folder}}\" }}`"));
    }
    let beside = missed.find_map(|name| {
        let name = relative(name)?;
        store.folder.join(&name).exists().then_some(name)
    });
    match beside {
        Some(name) => Some(format!(
            "{ELSEWHERE}. Write `{{folder}}/{}`, or start it with `sh -c 'cd {{folder}} && exec ...'`",
            excerpt(&name.to_string_lossy())
        )),
        // `go run .` and `java -cp . Main` do not name what they miss.
        None if !complaints.is_empty() && command.contains(&".") => {
            Some(format!("{ELSEWHERE}. Write `{{folder}}` for `.`"))
        }
        None => None,
    }
}

/// The parts of a text that may name a file or a module.
fn names_in(text: &str) -> impl Iterator<Item = &str> {
    text.split(|sign: char| !sign.is_alphanumeric() && !"/._-".contains(sign)).filter(|name| !name.is_empty())
}

/// A path from the working directory of a node on, which is `nodes/NAME` in a run directory.
fn relative(name: &str) -> Option<PathBuf> {
    let below = match name.rsplit_once("/nodes/") {
        Some((_, rest)) => rest.split_once('/')?.1,
        None => name,
    };
    let path: PathBuf = Path::new(below).components().filter(|part| *part != Component::CurDir).collect();
    (path.is_relative() && path.file_name().is_some()).then_some(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_misses_a_file_of_the_folder_is_told_where_it_runs() {
        let hint = |start: &str, said: &str| {
            let start = start.split(' ').map(str::to_owned).collect();
            let store =
                Description { folder: env!("CARGO_MANIFEST_DIR").into(), start, ..Description::default() };
            misses_folder(&store, said).unwrap_or_default()
        };
        let module = "Error while finding module specification for 'kv.main' (ModuleNotFoundError: No module named 'kv')";
        assert!(hint("python3 -m kv.main", module).contains("PYTHONPATH"));
        let file = "open ./src/lib.rs: no such file or directory";
        assert!(hint("kv --config=./src/lib.rs", file).contains("`{folder}/src/lib.rs`"));
        let whole = "python3: can't open file '/runs/nodes/n2/build.rs': [Errno 2]";
        assert!(hint("sh -c x", whole).contains("`{folder}/build.rs`"));
        assert!(
            hint("java -cp . Main", "Error: Could not find or load main class Main").contains("{folder}")
        );
        for said in ["No module named 'yaml'", "open /etc/passwd: no such file", "src is full"] {
            assert_eq!(hint("python3 -m kv.main", said), "", "{said}");
        }
    }
}
