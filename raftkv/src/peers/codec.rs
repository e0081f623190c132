//! The bytes between two nodes: `| len u32 | crc of the payload u32 | crc of these 8 bytes u32 | postcard |`, little endian.
//!
//! Invariant: whatever arrives, decoding returns a value, "not yet" or an error; it allocates no more than has arrived. The
//! header has a checksum of its own, because a reader that believes a damaged length waits for bytes that nobody sends.
//!
//! Between releases: a connection begins with a [`Hello`], and in every release that begins with the number of the protocol and
//! fits into [`HELLO_MAX`]. A node that does not speak that protocol says which one it speaks ([`RefusalFrame`]) before it closes the
//! connection, so that a newer node can go on with an older protocol. Release 0.1.0 closes without a word. A new kind of message,
//! field or command raises [`PROTOCOL`], and goes only to nodes that have said that they know it.

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};

use super::known::Incarnation;
use crate::raft::io::NodeId;
use crate::raft::rules::{Rules, Toggle};
use crate::versions::RELEASE;

/// The longest payload that is accepted.
pub const FRAME_MAX: usize = 32 << 20;
/// The longest first frame of a connection.
pub const HELLO_MAX: usize = 1024;
/// The version of the protocol.
pub const PROTOCOL: u32 = 5;
/// Bytes before the payload.
const HEADER: usize = 12;

/// The first frame of a connection: who speaks to whom, in which cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    /// [`PROTOCOL`].
    pub protocol: u32,
    pub cluster: String,
    /// The node that connects.
    pub from: NodeId,
    /// The sender's listening address, for a receiver that does not know it yet.
    pub at: SocketAddr,
    /// The node that the sender expects to reach.
    pub to: NodeId,
    /// Identifies the sender's data directory and process.
    pub incarnation: Incarnation,
}

/// The last frame of a connection that is refused, in the other direction. Later releases may say more after this.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefusalFrame {
    /// The newest protocol that the refusing node speaks.
    pub protocol: u32,
    pub release: String,
    /// The reason for the refusal.
    pub why: String,
}

impl RefusalFrame {
    /// A refusal by this node. A reason that would not fit is cut.
    pub fn new(why: &str) -> Self {
        /// Leaves room for the rest.
        const WHY_MAX: usize = HELLO_MAX / 2;
        let why = why.chars().scan(0, |len, letter| {
            *len += letter.len_utf8();
            (*len <= WHY_MAX).then_some(letter)
        });
        Self { protocol: PROTOCOL, release: RELEASE.to_owned(), why: why.collect() }
    }

    /// The refusal at the beginning of `bytes`, once all of it is there.
    pub fn decode(bytes: &[u8]) -> Result<Option<Self>, FrameError> {
        let Some((payload, _)) = payload(&Rules::default(), bytes, HELLO_MAX)? else { return Ok(None) };
        postcard::take_from_bytes(payload)
            .map(|(refusal, _)| Some(refusal))
            .map_err(|_| FrameError::Malformed)
    }
}

/// Why a connection cannot go on.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    /// The length is impossible.
    #[error("a frame of {len} bytes, at most {max} are allowed")]
    Length { len: usize, max: usize },
    /// The checksum differs.
    #[error("the checksum of a frame is wrong")]
    Checksum,
    /// The payload is not what it should be.
    #[error("the contents of a frame are malformed")]
    Malformed,
    /// The first frame names a protocol that this release does not speak.
    #[error("it speaks protocol {0}, this node (release {RELEASE}) speaks {PROTOCOL}")]
    Protocol(u32),
}

/// Appends a frame with `value` to `out`.
pub fn encode<T: Serialize>(value: &T, out: &mut Vec<u8>) {
    let start = out.len();
    out.extend_from_slice(&[0; HEADER]);
    postcard::to_extend(value, out).expect("a message always encodes into memory");
    let header = header(&out[start + HEADER..]);
    out[start..start + HEADER].copy_from_slice(&header);
}

/// The header that precedes a payload.
pub(crate) fn header(payload: &[u8]) -> [u8; HEADER] {
    let mut header = [0; HEADER];
    header[..4].copy_from_slice(&(payload.len() as u32).to_le_bytes());
    header[4..8].copy_from_slice(&crc32fast::hash(payload).to_le_bytes());
    let crc = crc32fast::hash(&header[..8]);
    header[8..].copy_from_slice(&crc.to_le_bytes());
    header
}

/// Takes the first frame of `bytes`. Returns the value and the length of the frame, or `None` if more bytes are needed.
pub fn decode<T: for<'de> Deserialize<'de>>(
    bytes: &[u8],
    max: usize,
) -> Result<Option<(T, usize)>, FrameError> {
    decode_under(&Rules::default(), bytes, max)
}

/// Takes the first frame of `bytes` under these rules. See [`decode`].
pub fn decode_under<T: for<'de> Deserialize<'de>>(
    rules: &Rules,
    bytes: &[u8],
    max: usize,
) -> Result<Option<(T, usize)>, FrameError> {
    let Some((payload, len)) = payload(rules, bytes, max)? else { return Ok(None) };
    match postcard::take_from_bytes(payload) {
        Ok((value, [])) => Ok(Some((value, len))),
        _ => Err(FrameError::Malformed),
    }
}

/// Decodes the first frame of a connection. For another protocol version, only the version number is read.
pub fn decode_hello(rules: &Rules, bytes: &[u8]) -> Result<Option<(Hello, usize)>, FrameError> {
    let Some((payload, _)) = payload(rules, bytes, HELLO_MAX)? else { return Ok(None) };
    match postcard::take_from_bytes(payload) {
        Ok((PROTOCOL, _)) => decode_under(rules, bytes, HELLO_MAX),
        Ok((other, _)) => Err(FrameError::Protocol(other)),
        Err(_) => Err(FrameError::Malformed),
    }
}

/// The payload of the first frame of `bytes` and the length of that frame, or `None` if more bytes are needed.
fn payload<'a>(rules: &Rules, bytes: &'a [u8], max: usize) -> Result<Option<(&'a [u8], usize)>, FrameError> {
    let Some(header) = bytes.get(..HEADER) else { return Ok(None) };
    let word = |at: usize| u32::from_le_bytes([header[at], header[at + 1], header[at + 2], header[at + 3]]);
    // Correct rule: the sums of TCP and Ethernet let damage through (Stone and Partridge, "When the CRC and TCP checksum
    // disagree", SIGCOMM 2000), and Raft assumes messages that are lost or late, never false.
    let checked = rules.storage.rpc_checksum == Toggle::On;
    if checked && crc32fast::hash(&header[..8]) != word(8) {
        return Err(FrameError::Checksum);
    }
    let len = word(0) as usize;
    if len == 0 || len > max {
        return Err(FrameError::Length { len, max });
    }
    let Some(payload) = bytes.get(HEADER..HEADER + len) else { return Ok(None) };
    if checked && crc32fast::hash(payload) != word(4) {
        return Err(FrameError::Checksum);
    }
    Ok(Some((payload, HEADER + len)))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::raft::log::{Entry, Payload};
    use crate::raft::message::{AppendEntries, Message};

    fn append() -> Message {
        let entry = Entry { index: 2, term: 1, payload: Payload::Command(vec![0, 255, 7].into()) };
        Message::AppendEntries(AppendEntries {
            term: 1,
            prev_index: 1,
            prev_term: 1,
            entries: vec![entry],
            commit: 1,
        })
    }

    #[test]
    fn a_refusal_fits_into_its_frame_and_may_be_longer_in_later_releases() {
        let refusal = RefusalFrame::new(&"é".repeat(HELLO_MAX));
        let mut bytes = Vec::new();
        encode(&(&refusal, "more"), &mut bytes);
        assert_eq!(RefusalFrame::decode(&bytes), Ok(Some(refusal)));
        assert_eq!(RefusalFrame::decode(&bytes[..bytes.len() - 1]), Ok(None));
    }

    #[test]
    fn a_message_arrives_in_pieces() {
        let mut bytes = Vec::new();
        encode(&append(), &mut bytes);
        let first = bytes.len();
        encode(&append(), &mut bytes);
        for cut in 0..first {
            assert_eq!(decode::<Message>(&bytes[..cut], FRAME_MAX), Ok(None), "cut at {cut}");
        }
        assert_eq!(decode(&bytes, FRAME_MAX), Ok(Some((append(), first))));
        assert_eq!(decode(&bytes[first..], FRAME_MAX), Ok(Some((append(), bytes.len() - first))));
    }

    #[test]
    fn damage_is_noticed() {
        let mut bytes = Vec::new();
        encode(&append(), &mut bytes);
        for bit in 0..bytes.len() * 8 {
            let mut damaged = bytes.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            // At once: a receiver that waited for the rest of a longer frame would swallow all that follows.
            assert_eq!(decode::<Message>(&damaged, FRAME_MAX), Err(FrameError::Checksum), "bit {bit}");
        }
        assert_eq!(
            decode::<Message>(&bytes, 3),
            Err(FrameError::Length { len: bytes.len() - HEADER, max: 3 })
        );
    }

    #[test]
    fn without_the_checksum_damage_is_taken_for_what_was_sent() {
        let mut bytes = Vec::new();
        encode(&append(), &mut bytes);
        let at = bytes.iter().rposition(|&byte| byte == 7).unwrap();
        bytes[at] = 6;
        assert_eq!(decode::<Message>(&bytes, FRAME_MAX), Err(FrameError::Checksum));
        let mut rules = Rules::default();
        rules.set("rpc_checksum", "off").unwrap();
        let Ok(Some((Message::AppendEntries(append), _))) = decode_under(&rules, &bytes, FRAME_MAX) else {
            panic!("it is refused");
        };
        assert_eq!(append.entries[0].payload, Payload::Command(vec![0, 255, 6].into()));
    }

    proptest! {
        #![proptest_config(testkit::proptest_config(256))]

        #[test]
        fn no_bytes_make_it_panic(mut bytes in proptest::collection::vec(any::<u8>(), 0..80), honest in any::<bool>()) {
            if honest {
                bytes = [&header(&bytes)[..], &bytes].concat();
            }
            let _ = decode::<Message>(&bytes, FRAME_MAX);
            let _ = decode_hello(&Rules::default(), &bytes);
            let _ = RefusalFrame::decode(&bytes);
        }
    }
}
