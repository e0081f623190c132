//! Says which version of the store each node has run.

use rundir::RunRecord;
use rundir::plan::Plan;
use stores::ids::list;
use stores::system::NodeId;
use suite::{Bilingual, Language, localized};

/// "n1 n2 ran `old` (3.4.23), then `own` (3.5.30)". `None` if the suite has only one version.
pub fn versions_of_nodes(plan: &Plan, record: &RunRecord) -> Option<Bilingual> {
    let mut groups: Vec<(&[String], Vec<NodeId>)> = Vec::new();
    for (node, versions) in &record.versions {
        match groups.iter_mut().find(|(known, _)| known == versions) {
            Some((_, nodes)) => nodes.push(*node),
            None => groups.push((versions, vec![*node])),
        }
    }
    let sentence = |language: Language| {
        let mut explained = Vec::new();
        let mut named = |name: &String| match plan.versions.get(name).filter(|_| !explained.contains(name)) {
            Some(label) => {
                explained.push(name.clone());
                format!("`{name}` ({})", checker::history::visible(label))
            }
            None => format!("`{name}`"),
        };
        let clauses = groups.iter().map(|(versions, nodes)| {
            let versions = Vec::from_iter(versions.iter().map(&mut named)).join(&localized!(
                language,
                "，然后是 ",
                ", then "
            ));
            let nodes = list(nodes);
            localized!(language, "{nodes} 运行了 {versions}", "{nodes} ran {versions}")
        });
        Vec::from_iter(clauses).join(&localized!(language, "；", "; "))
    };
    (!groups.is_empty()).then(|| Bilingual::new(sentence))
}
