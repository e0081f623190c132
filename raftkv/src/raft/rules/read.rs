//! The rules about reads.

use super::super::switch::{Millis, RuleValue, Toggle, switch};

group! {
    /// Reads.
    ReadRules {
        /// How reads are answered.
        read_mode: ReadMode = ReadMode::ReadIndex,
            "With `local` and `follower_local`, a deposed leader or a lagging follower answers with stale values. `lease` \
             depends on clocks.";
        /// The proof that a leader still leads, before it answers a read.
        read_index_confirm: ReadIndexConfirm = ReadIndexConfirm::FreshRound,
            "A deposed leader answers with stale values.";
        /// Whether reads wait until an entry of the leader's term is committed.
        read_index_requires_current_term_commit: bool = true,
            "The reads of a new leader miss the last writes that the old leader acknowledged.";
        /// Whether a read waits until the state machine has applied its index.
        read_wait_apply: bool = true,
            "Reads miss the writes that the node has not applied yet.";
        /// Whether waiting reads share one round of heartbeats.
        read_batch: Toggle = Toggle::On,
            "Each read needs its own round. This is safe, but slower.";
        /// How long a lease lasts. It begins when the leader sends its heartbeats.
        lease_duration: LeaseDuration = LeaseDuration::Auto,
            "If the lease outlasts the promise of the followers, a deposed leader answers with stale values.";
        /// The largest expected ratio between the speeds of two clocks.
        lease_clock_drift_bound: DriftBound = DriftBound(1100),
            "If the leader's clock is slower than that, the leader answers with stale values after its lease has ended.";
        /// The clock that measures a lease.
        lease_clock: LeaseClock = LeaseClock::Boottime,
            "A lease can last too long. `monotonic` stands still while a machine is suspended, and `wall` can be set back.";
        /// Whether a leader gives its lease up before it hands leadership over.
        lease_revoke_on_transfer: bool = true,
            "The successor is elected during the lease, and the old leader answers with stale values.";
        /// Whether a read waits until the node has applied the highest index that the client has seen.
        session_index: Toggle = Toggle::Off,
            "This is a guard for local reads. Without it, a client that changes nodes can read older states, and miss its own writes.";
        /// How long a read may wait for its confirmation, and for the state that it needs.
        read_timeout: Millis = Millis(1000),
            "A long timeout keeps the clients of a lagging follower waiting.";
        /// Whether a follower redirects a read to the leader if it cannot answer in time, or at all.
        read_redirect: bool = true,
            "The clients of a follower without a leader wait for the timeout, and get no value.";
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
