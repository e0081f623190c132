//! Steers a hunt away from its findings, so that a shallow bug does not use up the time.

use std::collections::BTreeSet;

use episodes::options::FindingOptions;
use rand::RngExt;
use rand::seq::IteratorRandom;
use rand_chacha::ChaCha12Rng;

use super::cause;
use super::finding::Finding;

/// What one episode leaves out.
#[derive(Default)]
pub(super) struct Avoided {
    /// Faults, actions and settings.
    pub(super) faults: Vec<String>,
    pub(super) workloads: Vec<String>,
    pub(super) points: BTreeSet<String>,
}

/// Draws what the next episode leaves out. The more of the `episodes` a finding has ended, the less often its trigger is drawn.
pub(super) fn avoid(
    findings: &[Finding],
    occurrences: &[Finding],
    episodes: u64,
    options: &FindingOptions,
    random: &mut ChaCha12Rng,
) -> Avoided {
    let mut avoided = Avoided::default();
    for cause in findings.iter().filter_map(|finding| finding.cause.as_ref()) {
        // Episodes no longer end at such a read, so it costs them nothing.
        if cause.is_stale_without_faults() {
            continue;
        }
        if cause.point.is_some() {
            let own = occurrences
                .iter()
                .filter_map(|occurrence| occurrence.cause.as_ref())
                .filter(|explained| cause.explains(explained));
            let points = BTreeSet::from_iter(own.map(|explained| explained.point.clone()));
            let is_specific = points.len() <= options.specific_points_max && !points.contains(&None);
            avoided.points.extend(points.into_iter().flatten());
            if is_specific {
                continue;
            }
        }
        let ended_share = cause.count as f64 / episodes.max(1) as f64;
        if !random.random_bool((options.avoidance * ended_share).min(options.avoided_share_max)) {
            continue;
        }
        match cause.needs.iter().choose(random) {
            Some(event) => avoided.faults.extend(cause::faults_of(event)),
            None => avoided.workloads.extend(cause.workloads.iter().cloned()),
        }
    }
    avoided
}
