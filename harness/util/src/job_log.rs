//! Keeps printed text from acting as a command of a CI server, which reads the output of a job for such commands.
//!
//! Invariant: escaped JSON has the same value, so all output can be escaped, whatever its format.
//! Reference: "Workflow commands for GitHub Actions", and "Logging commands" of Azure Pipelines.

/// The markers that begin a CI command anywhere in a line, each with its replacement. The replacement writes
/// the second `#` as JSON would escape it.
const MARKERS: [(&str, &str); 2] = [("##[", r"#\u0023["), ("##vso[", r"#\u0023vso[")];

/// The text without workflow commands. A line such as `::error::text` gets a backslash before its first colon.
pub fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for line in text.split_inclusive(['\n', '\r']) {
        let visible = line.trim_start_matches(|c: char| !c.is_ascii_graphic() && !c.is_alphanumeric());
        escaped += &line[..line.len() - visible.len()];
        if visible.strip_prefix("::").is_some_and(|rest| rest.contains("::")) {
            escaped.push('\\');
        }
        escaped += visible;
    }
    MARKERS.iter().fold(escaped, |text, (marker, replacement)| text.replace(marker, replacement))
}

#[cfg(test)]
mod tests {
    use super::escape;

    #[test]
    fn no_line_remains_a_workflow_command() {
        for (text, escaped) in [
            ("n1: ##[error]gone", r"n1: #\u0023[error]gone"),
            ("###[group] ##vso[task.complete]", r"##\u0023[group] #\u0023vso[task.complete]"),
            ("::error::gone", r"\::error::gone"),
            (
                "one\r\t ::add-mask::1\n\u{a0}::stop-commands::x\n",
                "one\r\t \\::add-mask::1\n\u{a0}\\::stop-commands::x\n",
            ),
        ] {
            assert_eq!(escape(text), escaped);
            assert_eq!(escape(escaped), escaped);
        }
    }

    #[test]
    fn other_text_is_unchanged() {
        let text = "## [a] heading\n  ::1 refused\nat raft::log::append\n日志::a::b\n";
        assert_eq!(escape(text), text);
    }
}
