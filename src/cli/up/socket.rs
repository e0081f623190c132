//! The socket of a run, seen from outside: where it lies, how it is found, and a connection to it.
//!
//! Invariant: the socket lies in a directory that only its user may enter, and only sockets of this user are spoken to.

use std::fs::Permissions;
use std::io::{self, BufRead, BufReader, ErrorKind, Write};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use nix::sys::socket::{getsockopt, sockopt};
use nix::unistd::geteuid;
use serde_json::Value;
use tempfile::TempDir;
use util::exit::Failure;
use util::shell;

const PREFIX: &str = "raftcheck-up-";
const FILE: &str = "socket";
/// The path of a socket has at most 107 bytes, and the names above need some.
const FOLDER_BYTES_MAX: usize = 75;
/// The read timeout of the socket, and so how often a caller can do other work while it waits for a reply.
pub(super) const TICK: Duration = Duration::from_millis(100);

/// Removes the directory `$1` and its socket when its standard input ends. The socket is named `new` until it listens.
const CLEAN_UP: &str = r#"read -r _; rm -f -- "$1/socket" "$1/new"; rmdir -- "$1""#;

/// The directory of a socket. It is removed with this value, and also if this process is killed.
pub(super) struct Place {
    directory: TempDir,
    /// The shell process that removes the directory if this process is killed. `None` if there is no shell.
    cleaner: Option<Child>,
}

impl Place {
    pub(super) fn new() -> Result<Self, Failure> {
        let made = tempfile::Builder::new()
            .prefix(PREFIX)
            .permissions(Permissions::from_mode(0o700))
            .tempdir_in(folder());
        let directory =
            made.map_err(|error| Failure::harness(format!("the socket has no place: {error}")))?;
        let mut shell = Command::new("sh");
        shell.args(["-c", CLEAN_UP, "sh"]).arg(directory.path()).process_group(0);
        let cleaner = shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().ok();
        Ok(Self { directory, cleaner })
    }

    pub(super) fn socket(&self) -> PathBuf {
        self.directory.path().join(FILE)
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        if let Some(cleaner) = &mut self.cleaner {
            // This closes its input first.
            let _ = cleaner.wait();
        }
    }
}

fn folder() -> PathBuf {
    let fits = |path: &PathBuf| {
        path.is_absolute() && path.to_str().is_some_and(|path| path.len() <= FOLDER_BYTES_MAX)
    };
    Some(std::env::temp_dir()).filter(fits).unwrap_or_else(|| "/tmp".into())
}

/// The socket of the session that this program runs in, or else of the only session of this user.
pub(super) fn find() -> Result<PathBuf, Failure> {
    if let Some(socket) = std::env::var_os("RAFTCHECK_SOCKET") {
        return Ok(socket.into());
    }
    let is_own = |entry: &std::fs::DirEntry| {
        entry.file_name().to_string_lossy().starts_with(PREFIX)
            && entry.metadata().is_ok_and(|found| found.is_dir() && found.uid() == geteuid().as_raw())
    };
    let places = std::fs::read_dir(folder()).into_iter().flatten().flatten().filter(is_own);
    // A socket may outlive its session, for example after a crash of the host.
    let mut found: Vec<PathBuf> = places
        .map(|place| place.path().join(FILE))
        .filter(|socket| UnixStream::connect(socket).is_ok())
        .collect();
    match found.len() {
        0 => Err(Failure::usage("no cluster of yours is up. Start one in another terminal: raftcheck up")),
        1 => Ok(found.remove(0)),
        _ => {
            let lines: String =
                found.iter().map(|socket| format!("\n  --socket {}", shell::path(socket))).collect();
            Err(Failure::usage(format!("several clusters of yours are up. Choose one:{lines}")))
        }
    }
}

/// Why a request has no answer.
#[derive(Debug)]
pub(super) enum Unanswered {
    Refused(String),
    /// The run is over.
    Gone,
}

impl std::fmt::Display for Unanswered {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(if let Unanswered::Refused(why) = self { why } else { "the cluster is gone" })
    }
}

pub(super) struct Connection {
    stream: BufReader<UnixStream>,
    /// The recording process. It lives in the clients' network.
    pub(super) recorder: i32,
}

impl Connection {
    pub(super) fn open(socket: &Path) -> Result<Self, Failure> {
        let open = || {
            let stream = UnixStream::connect(socket)?;
            let peer = getsockopt(&stream, sockopt::PeerCredentials)?;
            if peer.uid() != geteuid().as_raw() {
                return Err(io::Error::other("it belongs to another user"));
            }
            stream.set_read_timeout(Some(TICK))?;
            Ok(Self { stream: BufReader::new(stream), recorder: peer.pid() })
        };
        open().map_err(|error| {
            Failure::usage(format!("no cluster can be reached at {}: {error}", socket.display()))
        })
    }

    pub(super) fn ask(&mut self, request: &Value) -> Result<Value, Unanswered> {
        self.ask_and(request, &mut || ())
    }

    /// Calls `meanwhile` while the reply takes its time.
    pub(super) fn ask_and(
        &mut self,
        request: &Value,
        meanwhile: &mut dyn FnMut(),
    ) -> Result<Value, Unanswered> {
        self.stream.get_mut().write_all(format!("{request}\n").as_bytes()).map_err(|_| Unanswered::Gone)?;
        let mut line = Vec::new();
        while let Err(error) = self.stream.read_until(b'\n', &mut line) {
            if error.kind() != ErrorKind::WouldBlock {
                return Err(Unanswered::Gone);
            }
            meanwhile();
        }
        let reply: Value = serde_json::from_slice(&line).map_err(|_| Unanswered::Gone)?;
        match reply["error"].as_str() {
            Some(why) => Err(Unanswered::Refused(why.to_owned())),
            None => Ok(reply),
        }
    }
}
