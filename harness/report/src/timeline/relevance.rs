//! The ranking of the rows of a timeline. A row starts with the score of its [`Relevance`], and the penalties here lower that.
//!
//! Invariant: all scores are in this file, and none of them depends on a store.

use rundir::Nanos;

/// How much a row says about a violation, from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Relevance {
    /// A frame of a stack trace that belongs to no crash of the proof.
    Noise,
    /// A line that clean runs print too, or that only reports an election.
    Routine,
    /// A fault without an effect, or an exit that the row of its fault already shows.
    Minor,
    /// An ordinary line right after a restart. Its numbers say what the node found on its disk.
    Background,
    /// A line that clean runs do not print, a step, or a commit index that a restart has lowered.
    Unusual,
    /// A line that matches a pattern of `events`, or a loss of data that repeats an earlier one.
    Notable,
    /// A warning, a restart, a kill at a crash point, or the commit index of a wrong node.
    Warning,
    /// An earlier fault, another leader, an unrequested exit, a line next to the crash message, or a line about what a wrong node knew.
    Clue,
    /// A fault that is active near the proof, an alarming line, a loss of data or of a term, or further crashes.
    Suspect,
    /// The proof and the leaders during it, the crash message and its frame, or the state of a cluster that is down. Distance does not
    /// lower its score.
    Essential,
}

impl Relevance {
    pub(super) const fn score(self) -> i32 {
        match self {
            Relevance::Noise => -20,
            Relevance::Routine => 18,
            Relevance::Minor => 26,
            Relevance::Background => 36,
            Relevance::Unusual => 44,
            Relevance::Notable => 52,
            Relevance::Warning => 58,
            Relevance::Clue => 72,
            Relevance::Suspect => 100,
            Relevance::Essential => 200,
        }
    }
}

/// Rows with a lower score are shown only if the reader asks for more. It lies between `Routine` and `Minor`.
pub(super) const SHOWN_FROM: i32 = 22;
/// The number of rows that have no penalty for crowding. It applies separately to faults, to leaders, and to
/// starts and exits.
pub(super) const UNCROWDED: usize = 5;
/// What a line gains if its node takes part in the proof.
pub(super) const PROOF_NODE_BONUS: i32 = 4;
/// The penalty for a line that is like a better one, in a window that the reader has chosen.
pub(super) const DUPLICATE_PENALTY: i32 = 60;

/// The penalty for a row that lies far from the proof. It grows each time that the distance doubles, and faster before the proof
/// begins. `anchors` are the times of the proof, in order.
pub(super) fn distance_penalty(anchors: &[Nanos], at: Nanos) -> i32 {
    const NEAR: Nanos = 125_000_000;
    const PER_DOUBLING: i32 = 2;
    const PER_DOUBLING_BEFORE: i32 = 3;
    let Some(nearest) = anchors.iter().map(|anchor| anchor.abs_diff(at)).min() else { return 0 };
    let doublings = (nearest / NEAR + 1).ilog2() as i32;
    if at < anchors[0] { PER_DOUBLING_BEFORE * (doublings + 1) } else { PER_DOUBLING * doublings }
}

/// The penalty for a line that was printed this many times, which is at least once.
pub(super) fn frequency_penalty(count: usize) -> i32 {
    const PER_DOUBLING: i32 = 3;
    PER_DOUBLING * count.ilog2() as i32
}

/// The penalty for a line that lies this many lines away from the crash message.
pub(super) fn context_penalty(lines_away: usize) -> i32 {
    const PER_LINE: i32 = 3;
    PER_LINE * lines_away as i32
}

/// One problem makes a node print a burst of lines. This is the penalty for a line that has `better` lines in its burst.
pub(super) fn burst_penalty(better: usize) -> i32 {
    const PER_LINE: i32 = 8;
    const LINES_MAX: usize = 5;
    PER_LINE * better.min(LINES_MAX) as i32
}

/// Many rows of one kind must not crowd out all others. This is the score of a row that has `better` rows of its kind. Crowding
/// alone never hides a row for which there is room.
pub(super) fn after_crowding(score: i32, better: usize) -> i32 {
    const PER_ROW: i32 = 15;
    let excess = (better + 1).saturating_sub(UNCROWDED);
    let penalty = i32::try_from(excess).unwrap_or(i32::MAX).saturating_mul(PER_ROW);
    score.saturating_sub(penalty).max(score.min(SHOWN_FROM))
}

#[cfg(test)]
mod tests {
    use super::Relevance::*;
    use super::*;

    const SECOND: Nanos = 1_000_000_000;

    #[test]
    fn the_scores_follow_the_order_of_the_names() {
        let all = [Noise, Routine, Minor, Background, Unusual, Notable, Warning, Clue, Suspect, Essential];
        assert!(all.is_sorted());
        assert!(all.is_sorted_by(|lower, higher| lower.score() < higher.score()));
    }

    #[test]
    fn a_routine_line_is_hidden_unless_its_node_is_in_the_proof() {
        assert!(Routine.score() < SHOWN_FROM && SHOWN_FROM <= Minor.score());
        assert!(Routine.score() + PROOF_NODE_BONUS - frequency_penalty(2) < SHOWN_FROM);
    }

    #[test]
    fn distance_costs_more_before_the_proof_than_within_it() {
        let penalty = |seconds| distance_penalty(&[10 * SECOND, 30 * SECOND], seconds * SECOND);
        assert_eq!([penalty(10), penalty(30)], [0, 0]);
        assert!(penalty(12) < penalty(8) && penalty(8) < penalty(1));
        assert_eq!(distance_penalty(&[], SECOND), 0);
    }

    #[test]
    fn a_suspect_an_hour_before_the_proof_beats_an_unusual_line_next_to_it() {
        assert!(Suspect.score() - distance_penalty(&[3600 * SECOND], 0) > Unusual.score() + PROOF_NODE_BONUS);
    }

    #[test]
    fn no_burst_hides_an_alarming_line() {
        assert_eq!(burst_penalty(0), 0);
        assert!(Suspect.score() - burst_penalty(usize::MAX) > Warning.score());
    }

    #[test]
    fn crowding_spares_the_best_rows_and_hides_none() {
        let score = Suspect.score();
        assert_eq!(after_crowding(score, UNCROWDED - 1), score);
        assert!(after_crowding(score, UNCROWDED) < score);
        assert_eq!(after_crowding(score, 1_000_000_000), SHOWN_FROM);
        assert_eq!(after_crowding(Noise.score(), 100), Noise.score());
    }
}
