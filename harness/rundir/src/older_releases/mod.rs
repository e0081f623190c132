//! Reads facts from the sentences in the files of older releases, which had no fields for them. `record` converts their `run.json`.
//!
//! Invariant: no other code takes one of raftcheck's sentences apart. The phrases here are those that the older releases wrote, so
//! they never follow a change of wording. A caller comes here only if the field for the fact is absent.

pub mod phrases;
pub(crate) mod record;
pub mod verdicts;

use stores::system::NodeId;

use crate::NewMemberExits;

/// Whether the `status` of an exit is an exit code, and not a signal.
pub(crate) fn is_exit_code(status: &str) -> bool {
    status.starts_with("exit status")
}

/// The target of a fault without the words that only repeat its kind: the target "n2 paused" of a `pause` is "n2".
pub(crate) fn bare_target(kind: &str, target: &str) -> String {
    let repeated_kind = format!(": {}", kind.replace('-', " "));
    match (kind, target.split_once(&repeated_kind)) {
        (_, Some((nodes, rest))) if rest.is_empty() || rest.starts_with(',') => format!("{nodes}{rest}"),
        ("kill" | "stop", _) => target.trim_end_matches(" down").to_owned(),
        ("pause", _) => target.trim_end_matches(" paused").to_owned(),
        _ => target.to_owned(),
    }
}

/// The exits of a new member, which ended the report of the fault that had added it.
pub fn exits_of_new_member(report: &str) -> Option<NewMemberExits> {
    let (_, sentence) = report.rsplit_once("After it had been added as a member, n")?;
    let (node, count) = sentence.split_once(" exited ")?;
    let count = if count == "once" { 1 } else { count.strip_suffix(" times")?.parse().ok()? };
    Some(NewMemberExits { node: NodeId(node.parse().ok()?), count })
}

/// What a hunt says about data that its disk faults did not reach, if that is the reason why one of its episodes was vacuous.
pub fn unreached_data(reason: &str) -> Option<&str> {
    let is_about_data =
        reason.contains("keeps data outside `{data}`") || reason.contains("but changed no data in `{data}`");
    is_about_data.then(|| reason.split_once(": ").map_or(reason, |(_, data)| data))
}

/// The suite file in the command of a plan. Plans of 0.1.0 name it nowhere else.
pub fn suite_file(command: &str) -> Option<&str> {
    command.split_whitespace().find(|word| word.ends_with(".yaml") || word.ends_with(".yml"))
}

/// Whether the command that reproduces an episode names the suite file of the run directory without its folder.
pub fn lacks_folder(reproduce: &str) -> bool {
    reproduce.contains("raftcheck run suite.yaml --seed")
}

/// The check in the note of an answer whose store had reported an error itself.
pub fn complaint(note: &str) -> Option<&str> {
    note.strip_prefix("The store itself reported an error (`")?.split('`').next()
}

/// The name before the sentence of a violation in the header of a kept suite. Other lines of a header have that form too.
pub fn violated_check(header_line: &str) -> Option<&str> {
    header_line.split_once(": ").map(|(name, _)| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_exits_of_a_new_member_are_read_from_the_end_of_a_report() {
        let exits = |end: &str| {
            exits_of_new_member(&format!("n2 is a voter, says n1{end}"))
                .map(|exits| (exits.node.0, exits.count))
        };
        assert_eq!(exits(""), None);
        assert_eq!(exits(". After it had been added as a member, n2 exited once"), Some((2, 1)));
        assert_eq!(exits(". After it had been added as a member, n12 exited 3 times"), Some((12, 3)));
    }

    #[test]
    fn a_target_loses_only_the_words_that_repeat_its_kind() {
        assert_eq!(bare_target("pause", "n2 paused"), "n2");
        assert_eq!(bare_target("power-failure", "n1 n2: power failure, all survives"), "n1 n2, all survives");
        assert_eq!(bare_target("disk-full", "n1: disk read-only"), "n1: disk read-only");
    }

    #[test]
    fn only_a_reason_about_data_is_taken_for_unreached_data() {
        let data = "n1 keeps data outside `{data}`, in /var/kv. Move it";
        assert_eq!(unreached_data(&format!("too little happened: {data}")), Some(data));
        assert_eq!(unreached_data("too little happened: no node ever said that it leads"), None);
    }
}
