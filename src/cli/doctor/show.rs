//! The findings for people: the conclusion first, and then each problem with its fix.
//!
//! Invariant: the short form leaves out only what works.

use std::io;

use checker::verdict::counted;
use report::Style;

use super::{Finding, HERE, STORE};

/// The conclusion, and what does not work.
pub(super) fn problems(findings: &[Finding]) -> String {
    let (working, missing): (Vec<&Finding>, Vec<&Finding>) =
        findings.iter().partition(|finding| finding.works);
    let rows: String = missing.into_iter().map(row).collect();
    let others = counted(working.len() as u64, "checks");
    format!("{}\n\n{rows}{others} passed (--all-checks shows each)\n", conclusion(findings))
}

/// The conclusion, and every finding.
pub(super) fn all(findings: &[Finding]) -> String {
    format!("{}\n\n{}", conclusion(findings), findings.iter().map(row).collect::<String>())
}

fn row(finding: &Finding) -> String {
    let style = Style::of(&io::stdout());
    let mark = match (finding.works, finding.needed) {
        (true, _) => style.good("works  "),
        (false, true) => style.bad("MISSING"),
        (false, false) => style.warn("missing"),
    };
    let detail: Vec<&str> = finding.detail.lines().map(str::trim_start).collect();
    format!("  {mark}  {}: {}\n", name(finding), detail.join("\n           "))
}

fn name(finding: &Finding) -> String {
    finding
        .what
        .strip_prefix(STORE)
        .map_or_else(|| finding.what.clone(), |store| format!("the store {store}"))
}

/// The conclusion for a user who wants to run suites on this host.
fn conclusion(findings: &[Finding]) -> String {
    let lacks = |needed: bool| {
        let of_host = findings.iter().filter(|finding| finding.what != HERE);
        let lacking = of_host.filter(|finding| !finding.works && finding.needed == needed);
        lacking.map(name).collect::<Vec<_>>().join(", ")
    };
    let host = match (lacks(true).as_str(), lacks(false).as_str()) {
        ("", "") => "This host can run everything.".to_owned(),
        ("", some) => {
            format!("This host can run the bundled store, and every suite that does not need: {some}.")
        }
        (needed, _) => format!("This host cannot run anything yet. It needs: {needed}."),
    };
    let here = findings.iter().all(|finding| finding.works || finding.what != HERE);
    if here { host } else { host + " You cannot keep runs in this directory, so use --out DIR." }
}

#[cfg(test)]
mod tests {
    use super::{Finding, all, conclusion, problems};

    fn finding(what: &str, needed: bool, works: bool) -> Finding {
        Finding::new(
            what,
            needed,
            if works { Ok(String::new()) } else { Err("no\n  to fix it: ask".to_owned()) },
        )
    }

    #[test]
    fn the_conclusion_says_what_can_be_run() {
        let mut findings = vec![finding("sandbox", true, true), finding("system etcd", false, true)];
        assert_eq!(conclusion(&findings), "This host can run everything.");
        findings.push(finding("a bridge", false, false));
        assert!(conclusion(&findings).ends_with("every suite that does not need: a bridge."));
        findings.push(finding(super::HERE, false, false));
        assert!(conclusion(&findings).contains("need: a bridge. You cannot keep runs"));
        findings.pop();
        findings.push(finding("hosts", true, false));
        assert_eq!(conclusion(&findings), "This host cannot run anything yet. It needs: hosts.");
    }

    #[test]
    fn the_conclusion_comes_first_and_only_problems_follow() {
        let findings = [finding("sandbox", true, true), finding("system etcd", false, false)];
        let short = problems(&findings);
        assert!(short.starts_with("This host can run") && !short.contains("sandbox"), "{short}");
        assert!(
            short.contains("the store etcd: no\n") && short.contains("to fix it: ask\n1 check passed"),
            "{short}"
        );
        assert!(all(&findings).contains("sandbox"));
    }
}
