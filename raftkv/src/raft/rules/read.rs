//! The rules about reads.

use super::super::switch::{Millis, RuleValue, Toggle, switch};

group! {
    /// Reads.
    ReadRules {
        /// How reads are answered.
        read_mode: ReadMode = ReadMode::ReadIndex,
            "`local` and `follower_local` return stale values. `lease` depends on clocks.";
        /// How a leader proves its leadership for a read.
        read_index_confirm: ReadIndexConfirm = ReadIndexConfirm::FreshRound,
            "A deposed leader returns stale values.";
        /// Whether reads wait for a commit in the leader's term.
        read_index_requires_current_term_commit: bool = true,
            "A new leader misses acknowledged writes.";
        /// Whether a read waits until its index is applied.
        read_wait_apply: bool = true,
            "Reads miss acknowledged writes.";
        /// Whether waiting reads share a round of heartbeats.
        read_batch: Toggle = Toggle::On,
            "Each read needs its own round.";
        /// How long a lease lasts from the sending of heartbeats.
        lease_duration: LeaseDuration = LeaseDuration::Auto,
            "If it outlasts the followers' promise, a deposed leader returns stale values.";
        /// The largest expected ratio of clock speeds.
        lease_clock_drift_bound: DriftBound = DriftBound(1100),
            "A leader with a slower clock returns stale values.";
        /// The clock that measures a lease.
        lease_clock: LeaseClock = LeaseClock::Boottime,
            "`monotonic` stops during a suspend, and `wall` can be set back, so leases last too long.";
        /// Whether a transfer ends the lease first.
        lease_revoke_on_transfer: bool = true,
            "The old leader returns stale values.";
        /// Whether a read waits for the highest index that its client has seen.
        session_index: Toggle = Toggle::Off,
            "Without it, local reads can go back in time.";
        /// How long a read may wait.
        read_timeout: Millis = Millis(1000),
            "A lagging follower keeps its clients waiting.";
        /// Whether a follower redirects reads that it cannot answer.
        read_redirect: bool = true,
            "Its clients time out.";
    }
}

switch! {
    /// How a read is made linearizable, or not.
    ReadMode {
        /// The read goes through the log like a write.
        Log = "log",
        /// The leader confirms that it still leads, then answers at the commit index of the read's arrival.
        ReadIndex = "read_index",
        /// The leader answers at once for as long as its followers have promised to elect nobody else; without such a lease
        /// it confirms itself as with `read_index`.
        Lease = "lease",
        /// Any node answers from what it has.
        Local = "local",
        /// Any node answers, once it has applied what a confirmed leader names.
        FollowerReadIndex = "follower_read_index",
        /// A follower answers from what it has, the leader as with `read_index`.
        FollowerLocal = "follower_local",
    }
}

switch! {
    /// The proof that a leader still leads, before it answers a read.
    ReadIndexConfirm {
        /// A quorum of answers to heartbeats that were sent after the read arrived.
        FreshRound = "fresh_round",
        /// The leader's own belief.
        None = "none",
        /// A quorum of answers to any heartbeats of its term, whenever those were sent.
        StaleAcks = "stale_acks",
    }
}

switch! {
    /// The clock by which a leader measures its lease.
    LeaseClock {
        /// Time since the machine was booted, also while it was suspended.
        Boottime = "boottime",
        /// Time since the machine was booted, without the time during which it was suspended.
        Monotonic = "monotonic",
        /// The time of day, which is set, forwards and backwards.
        Wall = "wall",
    }
}

switch! {
    /// How long a lease lasts from the sending of the heartbeats that it rests on.
    LeaseDuration {
        /// The shortest election timeout, divided by the bound on the drift of clocks.
        Auto = "auto",
    } or {
        /// This long, whatever the followers promise.
        Fixed(Millis) = "" "a duration such as 120ms",
    }
}

/// How much faster one clock may run than another, in thousandths, from 1000 (not at all) to 10000.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DriftBound(pub u64);

impl RuleValue for DriftBound {
    fn values() -> Vec<&'static str> {
        vec!["a factor such as 1.1, from 1 to 10"]
    }
    fn parse(text: &str) -> Option<Self> {
        let (whole, part) = text.split_once('.').unwrap_or((text, "0"));
        let is_number = |digits: &str| !digits.is_empty() && digits.bytes().all(|b| b.is_ascii_digit());
        if !is_number(whole) || !is_number(part) || part.len() > 3 {
            return None;
        }
        let thousandths =
            whole.parse::<u64>().ok()?.checked_mul(1000)? + format!("{part:0<3}").parse::<u64>().ok()?;
        (1000..=10_000).contains(&thousandths).then_some(Self(thousandths))
    }
    fn text(&self) -> String {
        let text = format!("{}.{:03}", self.0 / 1000, self.0 % 1000);
        text.trim_end_matches('0').trim_end_matches('.').to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn factors_are_exact() {
        for (text, thousandths) in
            [("1.1", 1100), ("1", 1000), ("1.025", 1025), ("2.5", 2500), ("10", 10_000)]
        {
            assert_eq!(DriftBound::parse(text), Some(DriftBound(thousandths)));
            assert_eq!(DriftBound(thousandths).text(), text);
        }
        for bad in ["", "0.9", "1.", ".5", "1.0001", "-1", "1e3", "11", "1.1.1", "99999999999999999999"] {
            assert_eq!(DriftBound::parse(bad), None, "{bad}");
        }
        assert_eq!(LeaseDuration::parse("auto"), Some(LeaseDuration::Auto));
        assert_eq!(LeaseDuration::parse("2s").unwrap().text(), "2000ms");
    }
}
