//! Reads a file that is plain, or compressed with gzip or zstd. Its first bytes say which, since `docker save` has no media types.
//!
//! Invariant: all members of gzip and all frames of zstd are read. Reference: RFC 1952 and RFC 8878.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

use flate2::bufread::GzDecoder;
use ruzstd::decoding::errors::{FrameDecoderError, ReadFrameHeaderError};
use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};

type Source = BufReader<File>;

pub(crate) fn open(file: &Path) -> io::Result<Box<dyn Read>> {
    let mut source = BufReader::with_capacity(1 << 16, File::open(file)?);
    let unsupported = |name: &str| {
        Err(io::Error::other(format!("it is compressed with {name}, and only gzip and zstd are supported")))
    };
    match source.fill_buf()? {
        [0x1f, 0x8b, ..] => Ok(Box::new(Gzip(Some(GzDecoder::new(source))))),
        // The second is a skippable frame.
        [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => {
            Ok(Box::new(Zstd { source, frame: FrameDecoder::new() }))
        }
        [0xfd, b'7', b'z', b'X', b'Z', 0, ..] => unsupported("xz"),
        [b'B', b'Z', b'h', _, b'1', b'A', b'Y', ..] => unsupported("bzip2"),
        _ => Ok(Box::new(source)),
    }
}

/// The current member, or `None` after the last. Unlike `MultiGzDecoder`, this accepts the zeros that bsdtar pads its output with.
struct Gzip(Option<GzDecoder<Source>>);

impl Read for Gzip {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while let Some(member) = &mut self.0 {
            let count = member.read(buffer)?;
            if count > 0 || buffer.is_empty() {
                return Ok(count);
            }
            let has_more = member.get_mut().fill_buf()?.first().is_some_and(|byte| *byte != 0);
            let ended = self.0.take();
            if has_more {
                self.0 = ended.map(|member| GzDecoder::new(member.into_inner()));
            }
        }
        Ok(0)
    }
}

struct Zstd {
    source: Source,
    /// A new decoder counts as finished.
    frame: FrameDecoder,
}

impl Zstd {
    fn begin_frame(&mut self) -> io::Result<()> {
        match self.frame.reset(&mut self.source) {
            Err(FrameDecoderError::ReadFrameHeaderError(ReadFrameHeaderError::SkipFrame {
                length, ..
            })) => {
                let skipped = io::copy(&mut (&mut self.source).take(length.into()), &mut io::sink())?;
                if skipped < length.into() { Err(io::ErrorKind::UnexpectedEof.into()) } else { Ok(()) }
            }
            begun => begun.map_err(io::Error::other),
        }
    }
}

impl Read for Zstd {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.frame.can_collect() == 0 {
            if !self.frame.is_finished() {
                let one_block = BlockDecodingStrategy::UptoBlocks(1);
                self.frame.decode_blocks(&mut self.source, one_block).map_err(io::Error::other)?;
            } else if self.source.fill_buf()?.is_empty() {
                return Ok(0);
            } else {
                self.begin_frame()?;
            }
        }
        self.frame.read(buffer)
    }
}
