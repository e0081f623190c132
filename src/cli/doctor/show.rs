//! The findings for people: the conclusion first, and then each problem with its fix.
//!
//! Invariant: the short form leaves out only what works. It always says what happens to the files of the host.

use std::io;

use checker::verdict::counted;
use report::Style;

use super::layers::LAYERS;
use super::{Diagnosis, HERE, STORE};

/// The conclusion, and what does not work.
pub(super) fn problems(diagnoses: &[Diagnosis]) -> String {
    let shown = diagnoses.iter().filter(|diagnosis| !diagnosis.works || diagnosis.what == LAYERS);
    let rows: String = shown.map(row).collect();
    let others = counted(diagnoses.iter().filter(|diagnosis| diagnosis.works).count() as u64, "checks");
    format!("{}\n\n{rows}{others} passed (--verbose shows each)\n", conclusion(diagnoses))
}

/// The conclusion, and every finding.
pub(super) fn all(diagnoses: &[Diagnosis]) -> String {
    format!("{}\n\n{}", conclusion(diagnoses), diagnoses.iter().map(row).collect::<String>())
}

fn row(diagnosis: &Diagnosis) -> String {
    let style = Style::of(&io::stdout());
    let mark = match (diagnosis.works, diagnosis.needed) {
        (true, _) => style.good("works  "),
        (false, true) => style.bad("MISSING"),
        (false, false) => style.warn("missing"),
    };
    let detail: Vec<&str> = diagnosis.detail.lines().map(str::trim_start).collect();
    format!("  {mark}  {}: {}\n", name(diagnosis), detail.join("\n           "))
}

fn name(diagnosis: &Diagnosis) -> String {
    diagnosis
        .what
        .strip_prefix(STORE)
        .map_or_else(|| diagnosis.what.clone(), |store| format!("the store {store}"))
}

/// The conclusion for a user who wants to run suites on this host.
fn conclusion(diagnoses: &[Diagnosis]) -> String {
    let lacks = |needed: bool| {
        let of_host = diagnoses.iter().filter(|diagnosis| diagnosis.what != HERE);
        let lacking = of_host.filter(|diagnosis| !diagnosis.works && diagnosis.needed == needed);
        lacking.map(name).collect::<Vec<_>>().join(", ")
    };
    let host = match (lacks(true).as_str(), lacks(false).as_str()) {
        ("", "") => "This host can run everything.".to_owned(),
        ("", some) => {
            format!("This host can run the bundled store, and every suite that does not need: {some}.")
        }
        (needed, _) => format!("This host cannot run anything yet. It needs: {needed}."),
    };
    let here = diagnoses.iter().all(|diagnosis| diagnosis.works || diagnosis.what != HERE);
    if here { host } else { host + " You cannot keep runs in this directory, so use --out DIR." }
}

#[cfg(test)]
mod tests {
    use super::{Diagnosis, all, conclusion, problems};

    fn diagnosis(what: &str, needed: bool, works: bool) -> Diagnosis {
        Diagnosis::new(
            what,
            needed,
            if works { Ok(String::new()) } else { Err("no\n  to fix it: ask".to_owned()) },
        )
    }

    #[test]
    fn the_conclusion_says_what_can_be_run() {
        let mut diagnoses = vec![diagnosis("sandbox", true, true), diagnosis("system etcd", false, true)];
        assert_eq!(conclusion(&diagnoses), "This host can run everything.");
        diagnoses.push(diagnosis("a bridge", false, false));
        assert!(conclusion(&diagnoses).ends_with("every suite that does not need: a bridge."));
        diagnoses.push(diagnosis(super::HERE, false, false));
        assert!(conclusion(&diagnoses).contains("need: a bridge. You cannot keep runs"));
        diagnoses.pop();
        diagnoses.push(diagnosis("hosts", true, false));
        assert_eq!(conclusion(&diagnoses), "This host cannot run anything yet. It needs: hosts.");
    }

    #[test]
    fn the_conclusion_comes_first_and_only_problems_follow() {
        let diagnoses = [diagnosis("sandbox", true, true), diagnosis("system etcd", false, false)];
        let short = problems(&diagnoses);
        assert!(short.starts_with("This host can run") && !short.contains("sandbox"), "{short}");
        assert!(
            short.contains("the store etcd: no\n") && short.contains("to fix it: ask\n1 check passed"),
            "{short}"
        );
        assert!(all(&diagnoses).contains("sandbox"));
    }
}
