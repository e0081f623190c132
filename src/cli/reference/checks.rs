//! `docs/reference/checks.md`: every check that a verdict can name, with one anomaly.

use suite::Vocabulary;
use util::exit::Failure;

use super::{SETTINGS_HEADER, code_block, head, section_links, setting_row};
use crate::cli::check_docs::{self, CheckDoc, RAFT_PAPER};

const INTRODUCTION: &str = "\
A check is a promise that raftcheck tests against the recording of a run. Look up the name from a verdict
here, or with `raftcheck list checks NAME`. Each check comes with a made-up anomaly that violates it, whose
lines happen one after another.

A [suite](suites.md) without `checks` gets those that fit its workload and its store. To choose them
yourself, or to change a setting, list them. Each listed check also takes a `timeout`, after which it is
inconclusive.

```yaml
checks:
  - lost-commits
  - stale-read: { max-age: 500ms, timeout: 2m }
```

";

pub(in crate::cli) fn page(vocabulary: &Vocabulary) -> Result<String, Failure> {
    let groups = check_docs::groups(vocabulary)?;
    let sources = "the registries and `src/cli/check_docs/checks.yaml`";
    let mut page = head("Reference of the checks", "checks", sources) + INTRODUCTION;
    for group in &groups {
        let links = section_links(group.checks.iter().map(|check| check.name.as_str()));
        page += &format!("* **{}:** {links}\n", group.title);
    }
    for group in &groups {
        page += &format!("\n# {}\n\n{}", group.title, group.about);
        page.extend(group.checks.iter().map(|check| section(check, vocabulary)));
    }
    Ok(page)
}

fn section(check: &CheckDoc, vocabulary: &Vocabulary) -> String {
    let mut text = format!("\n## {}\n\n{}\n\n{}", check.name, check.summary, check.about);
    text.extend(check.paper.iter().map(|part| format!(" See {part} of [the Raft paper]({RAFT_PAPER}).")));
    text.extend(check.see.iter().map(|page| format!(" See [the details]({page}).")));
    text.push('\n');
    // The introduction shows how to ask for a check of the registries.
    if vocabulary.check(&check.name).is_none() {
        text.extend(check.example.iter().map(|example| format!("\n{}", code_block("yaml", example))));
    }
    let anomaly = code_block("text", &check.anomaly);
    text += &format!("\n**Anomaly:**\n\n{anomaly}\n**Needs:** {}\n", check.needs);
    if !check.settings.is_empty() {
        text += &format!("\n{SETTINGS_HEADER}");
        text.extend(check.settings.iter().map(setting_row));
    }
    text
}
