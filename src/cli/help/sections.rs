//! The sections and the examples in the help of the commands that have many options.

/// The help of one command.
pub(super) struct Page {
    pub(super) command: &'static str,
    /// Each heading with the long names of its options. The section that a new user needs comes first.
    pub(super) sections: &'static [(&'static str, &'static [&'static str])],
    pub(super) examples: &'static str,
}

/// The options that `-h` shows beside itself, for each command that has more.
pub(super) const ESSENTIALS: [(&str, [&str; 5]); 10] = [
    ("ask", ["store", "set", "list", "runs", "dry-run"]),
    ("check", ["model", "consistency", "input-format", "html", "format"]),
    ("explain", ["check", "from", "to", "node", "lines"]),
    ("hunt", ["for", "keep-going", "without", "set", "junit"]),
    ("init", ["from", "language", "like", "tutorial", "suite"]),
    ("profile", ["vary", "set", "question", "baseline", "out"]),
    ("replay", ["runs", "speed", "store", "set", "jobs"]),
    ("run", ["store", "set", "runs", "for", "junit"]),
    ("shrink", ["for", "to", "check", "store", "set"]),
    ("up", ["nodes", "set", "disks", "do", "attach"]),
];

pub(super) const PAGES: [Page; 4] = [
    Page {
        command: "hunt",
        sections: &[
            ("The search", &["for", "keep-going", "shrink", "seed", "jobs", "speed"]),
            ("The store", &["set", "vary", "nodes", "upgrade-from", "store", "cell"]),
            ("Faults and checks", &["without", "with", "fail-on-leaks", "clients-only", "no-coverage"]),
            ("Earlier hunts", &["found", "no-found", "fresh"]),
            ("On several machines", &["part", "merge"]),
            ("Output", &["verbose", "lang", "out", "format", "junit", "help"]),
        ],
        examples: "  raftcheck hunt                      stop at the first bug
  raftcheck hunt --keep-going         list all bugs of 10 minutes
  raftcheck hunt --without clock      leave out a fault
  raftcheck hunt etcd-gateway         hunt another store",
    },
    Page {
        command: "run",
        sections: &[
            ("The store", &["store", "set", "nodes", "workload", "clients"]),
            ("The runs", &["runs", "for", "seed", "jobs", "cell", "speed", "net", "dry-run"]),
            ("Known findings", &["found", "no-found"]),
            ("On several machines", &["part", "merge"]),
            ("Debugging", &["pcap", "keep-data", "keep-running"]),
            ("Output", &["verbose", "out", "format", "junit", "help"]),
        ],
        examples: "  raftcheck run                                 the gate for your store
  raftcheck run partition --store my-kv.yaml    one built-in suite
  raftcheck run suites --junit junit.xml        a folder of suites, in CI
  raftcheck run flaky.yaml --runs 20            how often does it fail?",
    },
    Page {
        command: "ask",
        sections: &[
            ("On your own store", &["store", "set", "upgrade-from", "nodes", "outage-limit"]),
            ("Finding a question", &["browse", "list", "all", "group", "cell"]),
            ("The runs", &["runs", "seed", "jobs", "dry-run"]),
            ("Output", &["lang", "format", "out", "results", "help"]),
        ],
        examples: "  raftcheck ask three of five servers are down
  raftcheck ask why do elections never end
  raftcheck ask --store my-kv.yaml what if the leader crashes
  raftcheck ask --store my-kv.yaml --list",
    },
    Page {
        command: "profile",
        sections: &[
            ("The columns", &["store", "set", "vary", "nodes", "title", "columns", "column"]),
            ("The rows", &["question", "skip", "outage-limit", "notes"]),
            ("The runs", &["update", "fresh", "dry-run", "jobs", "seed"]),
            ("In CI", &["baseline", "part", "merge"]),
            ("Output", &["show", "out", "format", "no-links", "lang", "help"]),
        ],
        examples: "  raftcheck profile my-kv.yaml                       one column
  raftcheck profile my-kv.yaml --vary sync=on,off    compare two settings
  raftcheck profile my-kv.yaml --baseline old.json   fail if a row got worse",
    },
];

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use clap::CommandFactory;

    use super::{ESSENTIALS, PAGES};
    use crate::cli::{Cli, help};

    #[test]
    fn the_short_help_of_each_command_has_at_most_six_options() {
        let short = help::arrange(Cli::command(), help::Length::Short);
        let shown = |name: &str| {
            let arguments = short.find_subcommand(name).unwrap().get_arguments();
            BTreeSet::from_iter(arguments.filter(|arg| !arg.is_hide_set()).filter_map(|arg| arg.get_long()))
        };
        // clap adds `--help` later.
        help::user_commands().for_each(|name| assert!(shown(name).len() <= 5, "{name}"));
        ESSENTIALS.iter().for_each(|(name, options)| assert_eq!(shown(name), BTreeSet::from(*options)));
    }

    #[test]
    fn every_option_of_these_commands_is_in_a_section() {
        let all = crate::cli::command();
        for page in PAGES {
            let arguments = all.find_subcommand(page.command).unwrap().get_arguments();
            let options: BTreeSet<&str> =
                arguments.filter(|arg| !arg.is_hide_set()).filter_map(|arg| arg.get_long()).collect();
            let listed = page.sections.iter().flat_map(|(_, names)| names.iter().copied()).collect();
            assert_eq!(options, listed, "{}", page.command);
        }
    }
}
