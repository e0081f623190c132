//! Compares content with its digest.
//!
//! Reference: the OCI Image Format Specification, "Content Descriptors". A digest of an unknown algorithm passes, as it recommends.

use std::fmt;
use std::io::{self, Read};

use ring::digest::{Context, SHA256, SHA512};
use serde::Deserialize;

/// `ALGORITHM:ENCODED`. Neither part can leave a folder when it is used in a path.
#[derive(Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Digest {
    pub(crate) algorithm: String,
    pub(crate) encoded: String,
}

impl TryFrom<String> for Digest {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let (algorithm, encoded) = text.split_once(':').unwrap_or_default();
        let is_word = |word: &str| {
            !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
        };
        let is_hex = encoded.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
        let is_encoded = match algorithm {
            "sha256" => is_hex && encoded.len() == 64,
            "sha512" => is_hex && encoded.len() == 128,
            _ => {
                !encoded.is_empty()
                    && encoded.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"=_-".contains(&byte))
            }
        };
        if !is_encoded || !algorithm.split(['+', '.', '_', '-']).all(is_word) {
            return Err(format!("{text:?} is no digest"));
        }
        Ok(Self { algorithm: algorithm.to_owned(), encoded: encoded.to_owned() })
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.algorithm, self.encoded)
    }
}

/// A reader that counts and hashes what passes through it.
pub(crate) struct Verifying<'d, R> {
    source: R,
    expected: Option<(&'d Digest, Context)>,
    length: u64,
}

impl<'d, R: Read> Verifying<'d, R> {
    pub(crate) fn new(source: R, expected: Option<&'d Digest>) -> Self {
        let expected = expected.and_then(|digest| match digest.algorithm.as_str() {
            "sha256" => Some((digest, Context::new(&SHA256))),
            "sha512" => Some((digest, Context::new(&SHA512))),
            _ => None,
        });
        Self { source, expected, length: 0 }
    }

    /// Reads the rest, and fails if the whole has another digest. Returns its length.
    pub(crate) fn finish(mut self) -> io::Result<u64> {
        io::copy(&mut self, &mut io::sink())?;
        if let Some((expected, hash)) = self.expected {
            let found = hex(hash.finish().as_ref());
            if found != expected.encoded {
                let algorithm = &expected.algorithm;
                return Err(io::Error::other(format!(
                    "its content has the digest {algorithm}:{found}, but the image expects {expected}"
                )));
            }
        }
        Ok(self.length)
    }
}

impl<R: Read> Read for Verifying<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.source.read(buffer)?;
        self.length += count as u64;
        if let Some((_, hash)) = &mut self.expected {
            hash.update(&buffer[..count]);
        }
        Ok(count)
    }
}

pub(crate) fn hex(bytes: &[u8]) -> String {
    bytes
        .iter()
        .flat_map(|byte| [byte >> 4, byte & 15])
        .filter_map(|digit| char::from_digit(digit.into(), 16))
        .collect()
}
