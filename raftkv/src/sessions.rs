//! Exactly-once writes: the result of the last command of each client session, as part of the replicated state.
//!
//! Invariant: under the correct rules every decision here depends on the log alone (index, session, sequence number, the log's
//! time). So all replicas that applied the same prefix hold the same sessions. They answer a duplicate with the same *stored
//! result*. A session ends when it was not used for a while. The number of sessions is also limited: the least recently used
//! one, in log order, ends first. Once any session has ended, an unknown session may begin only with its first number. A later
//! number is refused, because it may be a duplicate of a command whose result is forgotten.
//! Left out on purpose: a separate clock, and the registration of sessions (clients choose their ids). So the first command of
//! an ended session is treated as a new command.
//! Reference: section 6.3 of the Raft thesis.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use crate::shards::Shards;
use crate::store::{CommandReply, Digest};

/// How many sessions are kept.
pub const SESSIONS_MAX: usize = 65_536;
/// The highest number with which a session may begin after others have ended.
const FIRST_SEQUENCE_MAX: u64 = 1;

/// The place of a command in its client's session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionCall {
    /// The session, a number that its client drew.
    pub client: u64,
    /// The number of the command in its session, from 1; a client has at most one command open.
    pub sequence: u64,
}

/// When and where a session is used.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SessionUse {
    /// The index of the entry.
    pub(crate) index: u64,
    /// The time, in milliseconds.
    pub(crate) time_ms: u64,
}

/// The result of checking a command against the sessions.
#[derive(Debug, PartialEq)]
pub(crate) enum SessionCheck {
    /// The command was not applied before.
    Fresh,
    /// The command must not be applied, and gets this reply.
    Answered(CommandReply),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Session {
    sequence: u64,
    reply: CommandReply,
    /// The log index of the session's last use.
    used: u64,
    /// The time of the session's last use.
    used_ms: u64,
}

impl Session {
    fn hash(&self, client: u64) -> u64 {
        let digest = Digest::new(2).word(client).word(self.sequence);
        match self.reply {
            CommandReply::Done => digest.end(),
            ref reply => {
                let bytes = postcard::to_vec(reply).expect("a reply always encodes into memory");
                digest.bytes(&bytes).end()
            }
        }
    }
}

/// How many sessions a part of a snapshot holds.
const IMAGE_SESSIONS: usize = 64;

/// Some of the sessions, as a snapshot holds them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct SessionImage {
    sessions: Vec<(u64, Session)>,
    ended: u64,
}

/// The sessions of all clients.
#[derive(Clone, Debug)]
pub(crate) struct Sessions {
    max: usize,
    timeout_ms: u64,
    by_client: Shards<u64, Session>,
    by_use: BTreeMap<u64, u64>,
    ended: u64,
    hash: u64,
}

/// The sessions as they were at one moment. They share what has not changed since, so that making this costs as little
/// with many sessions as with few.
#[derive(Clone, Debug)]
pub(crate) struct FrozenSessions {
    by_client: Shards<u64, Session>,
    ended: u64,
    hash: u64,
}

impl FrozenSessions {
    /// No sessions, and none that ever ended.
    pub(crate) fn none() -> Self {
        Self { by_client: Shards::default(), ended: 0, hash: 0 }
    }

    /// A hash of all sessions, with their sequence numbers and stored replies.
    pub(crate) fn hash(&self) -> u64 {
        self.hash
    }

    /// All sessions, in the order of their last use, a few at a time: each holds a reply, which may be as long as a value.
    pub(crate) fn into_images(self) -> Vec<SessionImage> {
        let mut sessions: Vec<(u64, Session)> =
            self.by_client.iter().map(|(client, session)| (*client, session.clone())).collect();
        sessions.sort_unstable_by_key(|(_, session)| session.used);
        let mut images = vec![SessionImage { sessions: Vec::new(), ended: self.ended }];
        for (at, session) in sessions.into_iter().enumerate() {
            if at > 0 && at % IMAGE_SESSIONS == 0 {
                images.push(SessionImage::default());
            }
            images.last_mut().expect("there is one").sessions.push(session);
        }
        images
    }
}

impl Sessions {
    /// Keeps at most `max` sessions, each for `timeout_ms` after its last use.
    pub(crate) fn new(max: usize, timeout_ms: u64) -> Self {
        let by_client = Shards::default();
        let by_use = BTreeMap::new();
        Self { max, timeout_ms, by_client, by_use, ended: 0, hash: 0 }
    }

    /// The number of sessions.
    pub(crate) fn len(&self) -> usize {
        self.by_client.len()
    }

    /// A hash of all sessions, with their sequence numbers and stored replies.
    pub(crate) fn hash(&self) -> u64 {
        self.hash
    }

    /// Ends the sessions that were not used for the timeout.
    pub(crate) fn expire(&mut self, now_ms: u64) {
        while let Some((_, &client)) = self.by_use.first_key_value()
            && self.by_client.get(&client).is_none_or(|s| s.used_ms.saturating_add(self.timeout_ms) <= now_ms)
        {
            self.end_oldest();
        }
    }

    fn end_oldest(&mut self) {
        let Some((_, client)) = self.by_use.pop_first() else { return };
        if let Some((_, session)) = self.by_client.remove_entry(&client) {
            self.hash = self.hash.wrapping_sub(session.hash(client));
            self.ended += 1;
        }
    }

    /// Decides whether a command is applied.
    pub(crate) fn admit(&mut self, at: SessionUse, call: SessionCall) -> SessionCheck {
        let Some(session) = self.by_client.get_mut(&call.client) else {
            let forgotten = self.ended > 0 && call.sequence > FIRST_SEQUENCE_MAX;
            return if forgotten {
                SessionCheck::Answered(CommandReply::SessionExpired)
            } else {
                SessionCheck::Fresh
            };
        };
        self.by_use.remove(&session.used);
        (session.used, session.used_ms) = (at.index, at.time_ms);
        self.by_use.insert(at.index, call.client);
        match call.sequence.cmp(&session.sequence) {
            std::cmp::Ordering::Greater => SessionCheck::Fresh,
            std::cmp::Ordering::Equal => SessionCheck::Answered(session.reply.clone()),
            std::cmp::Ordering::Less => {
                SessionCheck::Answered(CommandReply::StaleSequence { last: session.sequence })
            }
        }
    }

    /// Keeps the result of a command that was applied.
    pub(crate) fn record(&mut self, at: SessionUse, call: SessionCall, reply: &CommandReply) {
        let session =
            Session { sequence: call.sequence, reply: reply.clone(), used: at.index, used_ms: at.time_ms };
        self.insert(call.client, session);
        if self.by_client.len() > self.max {
            self.end_oldest();
        }
    }

    fn insert(&mut self, client: u64, session: Session) {
        self.by_use.insert(session.used, client);
        self.hash = self.hash.wrapping_add(session.hash(client));
        let used = session.used;
        if let Some(before) = self.by_client.insert(client, session) {
            self.hash = self.hash.wrapping_sub(before.hash(client));
            if before.used != used {
                self.by_use.remove(&before.used);
            }
        }
    }

    /// The sessions as they are now.
    pub(crate) fn frozen(&self) -> FrozenSessions {
        FrozenSessions { by_client: self.by_client.clone(), ended: self.ended, hash: self.hash }
    }

    /// Replaces all sessions by those of `image`.
    pub(crate) fn restore(&mut self, image: SessionImage) {
        *self = Self { ended: image.ended, ..Self::new(self.max, self.timeout_ms) };
        self.extend(image);
    }

    /// Adds the sessions of a further image of the same snapshot.
    pub(crate) fn extend(&mut self, image: SessionImage) {
        for (client, session) in image.sessions {
            self.insert(client, session);
        }
    }
}

/// The results of a leader's own clients in its memory alone, under `dedup_sessions: leader_memory`: a repetition that
/// reaches another leader, or the same one in a later term, is not recognised.
#[derive(Debug, Default)]
pub struct LeaderMemory {
    term: u64,
    last: FxHashMap<u64, (u64, CommandReply)>,
}

impl LeaderMemory {
    /// Keeps the result of a command that this node, as leader of `term`, has answered.
    pub fn record(&mut self, term: u64, call: SessionCall, reply: &CommandReply) {
        if self.term != term {
            *self = Self { term, ..Self::default() };
        }
        self.last.insert(call.client, (call.sequence, reply.clone()));
    }

    /// Whether no result is remembered.
    pub fn is_empty(&self) -> bool {
        self.last.is_empty()
    }

    /// The result of a command that was answered in this term.
    pub fn answer(&self, term: u64, call: SessionCall) -> Option<CommandReply> {
        if self.term != term {
            return None;
        }
        let (sequence, reply) = self.last.get(&call.client)?;
        match call.sequence.cmp(sequence) {
            std::cmp::Ordering::Greater => None,
            std::cmp::Ordering::Equal => Some(reply.clone()),
            std::cmp::Ordering::Less => Some(CommandReply::StaleSequence { last: *sequence }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sessions(max: usize) -> Sessions {
        Sessions::new(max, 1_000)
    }

    fn at(index: u64) -> SessionUse {
        SessionUse { index, time_ms: 10 * index }
    }

    fn call(client: u64, sequence: u64) -> SessionCall {
        SessionCall { client, sequence }
    }

    #[test]
    fn a_duplicate_gets_the_stored_result() {
        let mut sessions = sessions(4);
        assert_eq!(sessions.admit(at(1), call(7, 1)), SessionCheck::Fresh);
        sessions.record(at(1), call(7, 1), &CommandReply::Swapped);
        assert_eq!(sessions.admit(at(2), call(7, 1)), SessionCheck::Answered(CommandReply::Swapped));
        assert_eq!(sessions.admit(at(3), call(7, 2)), SessionCheck::Fresh);
        sessions.record(at(3), call(7, 2), &CommandReply::Done);
        assert_eq!(
            sessions.admit(at(4), call(7, 1)),
            SessionCheck::Answered(CommandReply::StaleSequence { last: 2 })
        );
    }

    #[test]
    fn the_session_used_longest_ago_expires_and_is_not_resumed() {
        let mut sessions = sessions(2);
        for (index, client) in [(1, 10), (2, 20)] {
            assert_eq!(
                sessions.admit(at(index), call(client, 5)),
                SessionCheck::Fresh,
                "any number before an expiry"
            );
            sessions.record(at(index), call(client, 5), &CommandReply::Done);
        }
        assert_eq!(
            sessions.admit(at(3), call(10, 5)),
            SessionCheck::Answered(CommandReply::Done),
            "a use, although a duplicate"
        );
        sessions.record(at(4), call(30, 1), &CommandReply::Done);
        assert_eq!(sessions.len(), 2);
        assert_eq!(sessions.admit(at(5), call(20, 6)), SessionCheck::Answered(CommandReply::SessionExpired));
        assert_eq!(sessions.admit(at(6), call(10, 5)), SessionCheck::Answered(CommandReply::Done));
        assert_eq!(sessions.admit(at(7), call(40, 1)), SessionCheck::Fresh);
        assert_eq!(sessions.by_use.len(), sessions.by_client.len());
    }

    #[test]
    fn a_session_ends_when_it_was_not_used_for_the_timeout() {
        let mut sessions = sessions(4);
        sessions.record(SessionUse { index: 1, time_ms: 0 }, call(1, 1), &CommandReply::Done);
        sessions.record(SessionUse { index: 2, time_ms: 500 }, call(2, 1), &CommandReply::Done);
        sessions.expire(999);
        assert_eq!(sessions.len(), 2);
        sessions.expire(1_000);
        assert_eq!(sessions.len(), 1, "1 was last used at 0");
        let late = SessionUse { index: 3, time_ms: 1_000 };
        assert_eq!(sessions.admit(late, call(1, 2)), SessionCheck::Answered(CommandReply::SessionExpired));
        assert_eq!(
            sessions.admit(late, call(2, 1)),
            SessionCheck::Answered(CommandReply::Done),
            "a use at 1000"
        );
        sessions.expire(1_999);
        assert_eq!(sessions.len(), 1);
    }

    #[test]
    fn an_image_restores_everything_that_decides() {
        let mut sessions = sessions(2);
        for index in 1..4 {
            sessions.record(at(index), call(index, 7), &CommandReply::Number(index as i64));
        }
        let mut restored = Sessions::new(2, 1_000);
        restored.restore(sessions.frozen().into_images().remove(0));
        assert_eq!(restored.frozen().into_images(), sessions.frozen().into_images());
        assert_eq!(restored.hash(), sessions.hash());
        for (client, sequence) in [(1, 7), (2, 7), (3, 8), (4, 1)] {
            let call = call(client, sequence);
            assert_eq!(restored.admit(at(9 + client), call), sessions.admit(at(9 + client), call));
        }
    }

    #[test]
    fn what_was_frozen_never_changes() {
        let mut sessions = sessions(64);
        (1..=50).for_each(|index| sessions.record(at(index), call(index, 1), &CommandReply::Done));
        let frozen = sessions.frozen();
        let hash = sessions.hash();
        sessions.admit(at(60), call(7, 2));
        sessions.record(at(60), call(7, 2), &CommandReply::Swapped);
        sessions.expire(1_000 + 10 * 20);
        assert_eq!((frozen.hash(), sessions.len()), (hash, 31));
        let image = frozen.into_images().remove(0);
        assert!(
            image
                .sessions
                .iter()
                .map(|(client, session)| (*client, session.sequence))
                .eq((1..=50).map(|c| (c, 1)))
        );
    }

    #[test]
    fn the_memory_of_a_leader_ends_with_its_term() {
        let mut memory = LeaderMemory::default();
        memory.record(3, call(7, 2), &CommandReply::Swapped);
        assert_eq!(memory.answer(3, call(7, 2)), Some(CommandReply::Swapped));
        assert_eq!(memory.answer(3, call(7, 1)), Some(CommandReply::StaleSequence { last: 2 }));
        assert_eq!(memory.answer(3, call(7, 3)), None);
        assert_eq!(memory.answer(4, call(7, 2)), None);
        memory.record(4, call(8, 1), &CommandReply::Done);
        assert_eq!(memory.answer(3, call(7, 2)), None);
    }
}
