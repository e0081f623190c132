//! Why an image cannot be unpacked, and whether the image or this host is to blame.

use std::io::{self, ErrorKind};

use crate::spec::host_architecture;

#[derive(Debug, thiserror::Error)]
pub enum UnpackError {
    /// The file is missing, or cannot be opened.
    #[error("{0}")]
    Absent(io::Error),
    /// The file only has an image for the given platform, which is not the host's.
    #[error("it is for {0}, and this host is linux/{host}", host = host_architecture())]
    OtherPlatform(String),
    #[error("the cache cannot be written: {0}")]
    Cache(io::Error),
    /// A part is missing, cut off, or not what its digest says.
    #[error("{part} is damaged: {problem}")]
    Damaged { part: String, problem: String },
    /// The file may be intact, but it does not hold exactly one image.
    #[error("{0}")]
    Unsuitable(String),
}

impl UnpackError {
    pub(crate) fn damaged(part: &str, problem: impl ToString) -> Self {
        // The text may quote any bytes of the image.
        let problem = problem.to_string().replace(char::is_control, "?").chars().take(300).collect();
        Self::Damaged { part: part.to_owned(), problem }
    }

    /// An error that came up while this part was written to the cache.
    pub(crate) fn while_writing(part: &str, error: io::Error) -> Self {
        match error.kind() {
            ErrorKind::StorageFull
            | ErrorKind::QuotaExceeded
            | ErrorKind::FileTooLarge
            | ErrorKind::ReadOnlyFilesystem
            | ErrorKind::PermissionDenied
            | ErrorKind::Unsupported => Self::Cache(error),
            _ => Self::damaged(part, error),
        }
    }

    /// Whether no host could run this image.
    pub fn is_bad_input(&self) -> bool {
        matches!(self, Self::Damaged { .. } | Self::Unsuitable(_))
    }

    /// What the user can do.
    pub fn fix(&self) -> String {
        let commands = "`docker save -o FILE IMAGE`, or `skopeo copy docker://IMAGE oci:FOLDER`";
        match self {
            Self::Absent(_) | Self::Unsuitable(_) => format!("write it with {commands}"),
            Self::Damaged { .. } => format!("copy or download it again, or write it again with {commands}"),
            Self::OtherPlatform(_) => {
                format!("pull or build it with `--platform linux/{}`", host_architecture())
            }
            Self::Cache(_) => format!(
                "make room in {}, or set XDG_CACHE_HOME to another directory",
                util::files::cache().display()
            ),
        }
    }
}
