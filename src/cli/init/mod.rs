//! `raftcheck init`: writes a first store file with its client program, or a first suite. All have comments.

use std::fs::OpenOptions;
use std::io::Write;
use std::path::Path;

use clap::builder::PossibleValuesParser;
use report::terminal;
use stores::registry::BUNDLED;
use suite::shipped;
use util::exit::{Exit, Failure};

const TUTORIAL_STORE: &str = include_str!("../../../docs/tutorial/kv.py");
const MARK: &str = "# In this folder, a command that names no store tests this one.\ndefault: true\n";

/// The arguments of `raftcheck init`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// The name of your store or suite. Its file is NAME.yaml
    #[arg(default_value = "my-kv", default_value_if("suite", "true", "my-suite"), value_parser = name)]
    name: String,
    /// How clients speak to your store
    #[arg(long, value_name = "KIND", default_value = "http")]
    from: Protocol,
    /// With --from program: the language of the client program
    #[arg(long, value_name = "LANGUAGE", default_value = "python")]
    language: Language,
    /// Copy a store that comes with raftcheck, with its programs
    #[arg(long, value_name = "STORE", conflicts_with_all = ["from", "language"])]
    #[arg(value_parser = PossibleValuesParser::new(shipped::names()))]
    like: Option<String>,
    /// Also write kv.py, the small store of the tutorial
    #[arg(long, conflicts_with_all = ["from", "language", "like", "suite"])]
    tutorial: bool,
    /// Write a suite instead of a store file
    #[arg(long, conflicts_with_all = ["from", "language", "like"])]
    suite: bool,
    /// The store of that suite. By default it is the bundled one
    #[arg(long, value_name = "FILE|NAME", requires = "suite")]
    store: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Protocol {
    /// Requests over HTTP
    Http,
    /// Commands of Redis (RESP)
    Redis,
    /// SQL, over the protocol of PostgreSQL
    Postgres,
    /// SQL, over the protocol of MySQL
    Mysql,
    /// A client program of your own, for every other protocol
    Program,
    /// Your node speaks the protocol of Maelstrom
    Maelstrom,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Language {
    /// Python 3, without packages
    Python,
    /// Go
    Go,
}

fn name(text: &str) -> Result<String, String> {
    let plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || matches!(c, '-' | '_');
    let fits =
        text.starts_with(|c: char| c.is_ascii_lowercase()) && text.chars().all(plain) && text.len() <= 64;
    if fits { Ok(text.to_owned()) } else { Err("use lower-case letters, digits, `-` and `_`".to_owned()) }
}

pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let file = format!("{}.yaml", args.name);
    let (mut text, programs) = match &args.like {
        Some(store) => copy(store, &args.name),
        None if args.suite => (suite(args), Vec::new()),
        None if args.tutorial => (for_tutorial(&template(args).0), vec![("kv.py", TUTORIAL_STORE)]),
        None => template(args),
    };
    let is_default = !args.suite && !super::default_store::exists();
    if is_default {
        text = as_default(&text, &args.name);
    }
    let files = [vec![(file.as_str(), text.as_str())], programs].concat();
    if let Some((path, _)) = files.iter().find(|(path, _)| Path::new(path).exists()) {
        return Err(Failure::usage(format!(
            "{path} exists already, so nothing was written. Move it, or choose another folder"
        )));
    }
    for (path, text) in files {
        write_new(Path::new(path), text).map_err(|error| Failure::usage(format!("{path}: {error}")))?;
        terminal::print(&format!("wrote {path}\n"));
    }
    let task = if args.like.is_some() || args.suite {
        "change it as you need, and "
    } else if matches!(args.from, Protocol::Postgres | Protocol::Mysql) {
        "check the lines marked with <-, and "
    } else if args.tutorial {
        ""
    } else {
        "fill in the lines marked with <-, and "
    };
    let next = if args.suite { "run" } else { "try" };
    let argument = if is_default { String::new() } else { format!(" {file}") };
    terminal::print(&format!("Now {task}type: raftcheck {next}{argument}\n"));
    Ok(Exit::AsExpected)
}

/// Fills in the template for HTTP, so that it starts the store of the tutorial.
fn for_tutorial(template: &str) -> String {
    template
        .replace(
            "Fill in the lines marked\n# with <-, and repeat",
            "The lines marked with <- are\n# filled in for kv.py. Repeat",
        )
        .replace("start: ./server ", "start: python3 kv.py ")
        .replace("# status: ", "status: ")
        .replace("#           last-index: ", "          last-index: ")
}

/// Adds the mark, and leaves the file's name out of the commands in its comments.
fn as_default(text: &str, name: &str) -> String {
    let line = format!("\nname: {name}\n");
    text.replacen(&line, &format!("{line}{MARK}"), 1)
        .replace(&format!("raftcheck try {name}.yaml"), "raftcheck try")
        .replace(&format!(" --store {name}.yaml"), "")
}

/// The text of a store file, and the names and texts of its programs.
type StoreFiles = (String, Vec<(&'static str, &'static str)>);

fn copy(store: &str, name: &str) -> StoreFiles {
    let mut files = shipped::files(store);
    let (_, text) = files.next().unwrap_or_default();
    (text.replace(&format!("\nname: {store}\n"), &format!("\nname: {name}\n")), files.collect())
}

fn suite(args: &Args) -> String {
    // JSON's quotes are also YAML's.
    let store = serde_json::json!(args.store.as_deref().unwrap_or(BUNDLED.name)).to_string();
    include_str!("suite.yaml").replace("NAME", &args.name).replace("STORE", &store)
}

fn template(args: &Args) -> StoreFiles {
    let (text, client) = match (args.from, args.language) {
        (Protocol::Http, _) => (include_str!("http.yaml"), None),
        (Protocol::Maelstrom, _) => (include_str!("maelstrom.yaml"), None),
        (Protocol::Postgres, _) => (include_str!("postgres.yaml"), None),
        (Protocol::Mysql, _) => (include_str!("mysql.yaml"), None),
        (Protocol::Redis, _) => (include_str!("redis.yaml"), None),
        (Protocol::Program, Language::Python) => (
            include_str!("program.yaml"),
            Some(("client.py", "python3 client.py", include_str!("client.py"))),
        ),
        (Protocol::Program, Language::Go) => {
            (include_str!("program.yaml"), Some(("client.go", "./client", include_str!("client.go"))))
        }
    };
    let program = client.map_or("", |(_, command, _)| command);
    let text = text.replace("NAME", &args.name).replace("PROGRAM", program);
    (text, client.map(|(name, _, text)| (name, text)).into_iter().collect())
}

/// Writes a file that is not there yet: nobody wants a second call to remove the work since the first.
fn write_new(path: &Path, text: &str) -> std::io::Result<()> {
    OpenOptions::new().write(true).create_new(true).open(path)?.write_all(text.as_bytes())
}

#[cfg(test)]
mod tests {
    use suite::read_store;

    #[test]
    fn every_first_file_is_right_as_it_stands() {
        for text in [
            include_str!("http.yaml"),
            include_str!("redis.yaml"),
            include_str!("postgres.yaml"),
            include_str!("mysql.yaml"),
            include_str!("program.yaml"),
            include_str!("maelstrom.yaml"),
        ] {
            let text = text.replace("NAME", "my-kv").replace("PROGRAM", "python3 client.py");
            assert_eq!(text.lines().find(|line| line.len() > 80), None, "it must fit a terminal");
            let store = read_store("my-kv.yaml", text.as_bytes(), "/".as_ref());
            let store = store.unwrap_or_else(|problems| panic!("{problems}"));
            assert!(store.client.calls.iter().any(|call| call.op == "write"));
        }
    }
}
