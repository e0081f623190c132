//! `docs/reference/exit-codes.md`: the table of all codes, and their meaning for particular commands.

use std::cmp::Reverse;

use util::exit::Exit;

use super::head;

pub(in crate::cli) fn page() -> String {
    let sources = "`harness/util/src/exit.rs` and `src/cli/reference/exit_codes.md.in`";
    let row = |exit: Exit| format!("| {} | {} |", exit.code(), exit.meaning());
    let mut ranked = Exit::ALL;
    ranked.sort_by_key(|exit| Reverse(exit.rank()));
    let body = include_str!("exit_codes.md.in")
        .replace("{rows}", &Exit::ALL.map(row).join("\n"))
        .replace("{precedence}", &ranked.map(|exit| exit.code().to_string()).join(", "));
    head("Exit codes", "exit-codes", sources) + &body
}
