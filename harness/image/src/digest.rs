//! Compares content with its digest.
//!
//! Reference: the OCI Image Format Specification, "Content Descriptors". A digest of an unknown algorithm passes, as it recommends.

use std::io::{self, Read};

use oci_spec::image::{Digest, DigestAlgorithm};
use ring::digest::{Context, SHA256, SHA512};

/// A reader that counts and hashes what passes through it.
pub(crate) struct Verifying<'d, R> {
    source: R,
    expected: Option<(&'d Digest, Context)>,
    length: u64,
}

impl<'d, R: Read> Verifying<'d, R> {
    pub(crate) fn new(source: R, expected: Option<&'d Digest>) -> Self {
        let expected = expected.and_then(|digest| match digest.algorithm() {
            DigestAlgorithm::Sha256 => Some((digest, Context::new(&SHA256))),
            DigestAlgorithm::Sha512 => Some((digest, Context::new(&SHA512))),
            _ => None,
        });
        Self { source, expected, length: 0 }
    }

    /// Reads the rest, and fails if the whole has another digest. Returns its length.
    pub(crate) fn finish(mut self) -> io::Result<u64> {
        io::copy(&mut self, &mut io::sink())?;
        if let Some((expected, hash)) = self.expected {
            let found = hex(hash.finish().as_ref());
            if found != expected.digest() {
                let algorithm = expected.algorithm();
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
