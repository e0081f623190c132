//! The property test for a reader of bytes that a store has written: it returns for whatever they are.
//!
//! Random bytes seldom get past the first check of a reader. So each input is a realistic sample with a few edits.

use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::TestRunner;

const NUMBERS: &str = "0 -1 65536 2147483647 4294967295 9223372036854775807 -9223372036854775808 18446744073709551615 \
                       340282366920938463463374607431768211456 1e999 -0.0 0xffffffffffffffff";
/// Separators, characters of several bytes, those that change their length with their case, and bytes that are no UTF-8.
const PIECES: &[u8] =
    b"\n|\r\n|\t| |:|\"|\\|/|(|)|[]|{}|null|\0|\x1b[|\xc3\xa9|\xe9\x94\x99|\xf0\x9f\x92\xa5|\xc4\xb0|\xe2\x84\xaa|\xe2\x80\xae|\xff|\xe9\x94";
/// Lengths as binary protocols declare them.
const LENGTHS: [&[u8]; 5] =
    [&[0; 4], &[0xff; 4], &[0x7f, 0xff, 0xff, 0xff], &[0x07, 0xff, 0xff, 0xff], &[0xfe; 9]];
const NESTINGS: [(&str, &str); 4] = [("[", "]"), ("{\"a\":", "}"), ("*1\r\n", ""), ("(", ")")];

/// The kind of an edit, its place, and two further choices.
type Edit = (u8, Index, Index, Index);

/// Gives `read` the empty input, each sample, and mutations of them. A panic fails the test with the shortest list of edits.
#[track_caller]
pub fn check<S: AsRef<[u8]>>(samples: &[S], full_rounds: u32, read: impl Fn(&[u8])) {
    let samples = Vec::from_iter(samples.iter().map(AsRef::as_ref));
    read(&[]);
    samples.iter().for_each(|sample| read(sample));
    let inputs = (any::<Index>(), prop::collection::vec(any::<Edit>(), 1..5)).prop_map(|(sample, edits)| {
        let mut bytes = sample.get(&samples).to_vec();
        edits.into_iter().for_each(|one| edit(&mut bytes, one, &samples));
        Input(bytes)
    });
    let mut runner = TestRunner::new(crate::proptest_config(crate::rounds(full_rounds)));
    let result = runner.run(&inputs, |input| {
        read(&input.0);
        Ok(())
    });
    result.unwrap_or_else(|failure| panic!("{failure}"));
}

/// Prints as a byte string that can be pasted into a test.
struct Input(Vec<u8>);

impl std::fmt::Debug for Input {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "b\"{}\"", self.0.escape_ascii())
    }
}

fn edit(bytes: &mut Vec<u8>, (kind, place, one, other): Edit, samples: &[&[u8]]) {
    let at = place.index(bytes.len() + 1);
    // 66,000 is beyond the largest width of a format, and overflows the stack of a recursive reader.
    let repeats = *other.get(&[2, 20, 126, 1500, crate::quick_or_full(300, 66_000)]);
    let pieces = Vec::from_iter(PIECES.split(|byte| *byte == b'|'));
    let up_to = |from: usize, ends: fn(&u8) -> bool| {
        from + bytes[from..].iter().take_while(|byte| !ends(byte)).count()
    };
    let (replaced, new) = match kind % 10 {
        0 => (at..bytes.len(), Vec::new()),
        1 => (at..bytes.len().min(at + 1 + one.index(16)), Vec::new()),
        2 => {
            let line = bytes[..at].iter().rposition(|byte| *byte == b'\n').unwrap_or(0);
            (line..up_to(at, |byte| *byte == b'\n'), Vec::new())
        }
        3 => {
            let sample = one.get(samples);
            (at..at, sample[other.index(sample.len() + 1)..].to_vec())
        }
        4 => (at..at, one.get(&pieces).to_vec()),
        5 => (at..at, one.get(&pieces).repeat(repeats)),
        6 => (at..bytes.len().min(at + one.get(&LENGTHS).len()), one.get(&LENGTHS).to_vec()),
        kind => {
            let start = up_to(at, u8::is_ascii_digit);
            let (open, close) = one.get(&NESTINGS);
            let new = match kind {
                7 => open.repeat(repeats) + "1" + &close.repeat(repeats),
                _ => (*one.get(&Vec::from_iter(NUMBERS.split(' ')))).to_owned(),
            };
            (start..up_to(start, |byte| !byte.is_ascii_digit()), new.into_bytes())
        }
    };
    bytes.splice(replaced, new);
}
