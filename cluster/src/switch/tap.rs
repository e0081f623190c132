//! Notes when nodes send new data to one another. It reads only the headers, so it works with any protocol and with TLS.
//!
//! Invariant: its memory is bounded. If nobody takes the transmissions, later ones are missed.

use std::collections::HashMap;

use super::connections::Segment;
use crate::links::Transmission;
use stores::system::NodeId;

/// The most transmissions that wait to be taken.
const WAITING_MAX: usize = 1 << 16;

#[derive(Debug, Default)]
pub(super) struct Tap {
    /// The sequence number up to which each direction of a connection has sent.
    sent: HashMap<(NodeId, NodeId, [u16; 2]), u32>,
    waiting: Vec<Transmission>,
}

impl Tap {
    /// Keeps the transmission if its frame has new data. `segment` is `None` for other protocols than TCP.
    pub(super) fn note(&mut self, transmission: Transmission, segment: Option<&Segment>) {
        let is_new = segment.is_none_or(|segment| self.has_new_data(&transmission, segment));
        if is_new && self.waiting.len() < WAITING_MAX {
            self.waiting.push(transmission);
        }
    }

    fn has_new_data(&mut self, transmission: &Transmission, segment: &Segment) -> bool {
        let direction = (transmission.from, transmission.to, segment.ports());
        if segment.begins() {
            self.sent.remove(&direction);
        }
        // Sequence numbers wrap around.
        let is_beyond = |sent: &u32| (segment.end().wrapping_sub(*sent) as i32) > 0;
        let is_new = segment.has_data() && self.sent.get(&direction).is_none_or(is_beyond);
        if is_new {
            self.sent.insert(direction, segment.end());
        }
        is_new
    }

    pub(super) fn take(&mut self) -> Vec<Transmission> {
        std::mem::take(&mut self.waiting)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::*;

    #[test]
    fn only_new_data_is_a_transmission() {
        let mut tap = Tap::default();
        let sent = Transmission { at: Instant::now(), from: NodeId(1), to: NodeId(2), is_delivered: true };
        let mut is_noted = |flags, sequence, bytes| {
            tap.note(sent, Some(&Segment::sample(5000, flags, sequence, bytes)));
            !tap.take().is_empty()
        };
        assert!(is_noted(".", u32::MAX - 15, 10));
        assert!(!is_noted(".", u32::MAX - 15, 10), "a retransmission");
        assert!(is_noted(".", u32::MAX - 5, 10), "the numbers wrap around");
        assert!(!is_noted(".", 4, 0) && !is_noted("F.", 4, 0));
        assert!(!is_noted("S", u32::MAX - 99, 0));
        assert!(is_noted(".", u32::MAX - 98, 10), "a new connection between the same ports");
    }
}
