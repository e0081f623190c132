//! `docs/reference/checks.md`: every check that a verdict can name, and the measures of thresholds.

use suite::Registry;
use util::exit::Failure;

use super::{code_block, head, settings};
use crate::cli::check_docs::{self, CheckDoc};

const INTRODUCTION: &str = "\
A check is a promise that raftcheck tests against the recording of a run. `raftcheck list checks NAME` shows
an example of its violation.

A [suite](suites.md) without `checks` gets those that fit its workload and its store. List them to choose
them yourself, or to change a setting, whose default is bold here. A check that exceeds its `timeout` is inconclusive.

```yaml
checks:
  - lost-commits
  - stale-read: { max-age: 500ms, timeout: 2m }
```
";

const MEASURES: &str = "
# Measures

A suite bounds these numbers under `thresholds`, as in `unavailability: [max<8s]`.

| measure | numbers | meaning |
|---|---|---|
";

pub(in crate::cli) fn page(registry: &Registry) -> Result<String, Failure> {
    let sources = "the registries and `src/cli/check_docs/checks.yaml`";
    let mut page = head("Reference of the checks", "checks", sources) + INTRODUCTION;
    for group in check_docs::groups(registry)? {
        page += &format!("\n# {}\n\n{}", group.title, group.about);
        page.extend(group.checks.iter().map(|check| section(check, registry)));
    }
    page += MEASURES;
    for measure in &registry.measures {
        let numbers: Vec<&str> = measure.aggregates.iter().map(|(name, _)| *name).collect();
        page += &format!("| `{}` | {} | {} |\n", measure.name, numbers.join(", "), measure.summary);
    }
    Ok(page)
}

fn section(check: &CheckDoc, registry: &Registry) -> String {
    let mut text = format!("\n## {}\n\n{} {}", check.name, check.summary, check.about);
    text.extend(check.paper.iter().map(|part| format!(" See {part} of the paper.")));
    text.extend(check.see.iter().map(|page| format!(" See [the details]({page}).")));
    text.push('\n');
    // The introduction shows how to ask for a check of the registries.
    if registry.check(&check.name).is_none() {
        text.extend(check.example.iter().map(|example| format!("\n{}", code_block("yaml", example))));
    }
    format!("{text}\n**Needs:** {}\n{}", check.needs, settings::list(check.settings, &[]))
}
