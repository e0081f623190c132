//! The socket of a run: one JSON object a line comes in, and one goes out.
//!
//! Invariant: only the user of the run is served. Each request gets one reply, in order, and the end of a connection is reported to the
//! event loop. Reference: `SO_PEERCRED` in unix(7).

use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use serde::Deserialize;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader, Interest, Ready};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::mpsc::UnboundedSender;
use tokio::sync::oneshot;

use super::calls::{Completed, Invoked};

/// The longest request.
const LINE_BYTES_MAX: u64 = 16 << 20;
const HANG_UP_POLL: Duration = Duration::from_millis(100);

#[derive(Debug, Deserialize)]
#[serde(tag = "op", rename_all = "kebab-case")]
pub(crate) enum Request {
    Status,
    Step {
        step: String,
    },
    Invoke(Invoked),
    Complete(Completed),
    Suite,
    Leave,
    /// A program is about to start in the clients' network.
    Enter,
    /// The command of the run has ended. It has no code if it did not exit by itself.
    Exit {
        code: Option<i32>,
    },
}

/// The fields of a reply, or why there are none.
pub(super) type Answer = Result<Value, String>;
pub(super) type Replier = oneshot::Sender<Answer>;

pub(crate) enum GuestEvent {
    Asked {
        connection: u64,
        request: Request,
        reply: Replier,
    },
    Gone {
        connection: u64,
    },
    /// The next step can begin.
    Free,
}

/// Listens at `path`. A socket refuses connections between bind(2) and listen(2), so it gets this name only afterwards. A script
/// can therefore connect as soon as it sees the file.
pub(super) fn bind(path: &Path) -> std::io::Result<UnixListener> {
    let temporary = path.with_file_name("new");
    let listener = UnixListener::bind(&temporary)?;
    std::fs::rename(temporary, path)?;
    Ok(listener)
}

/// Serves guests until the process exits.
pub(super) async fn serve<T: From<GuestEvent> + Send + 'static>(
    listener: UnixListener,
    events: UnboundedSender<T>,
) {
    // A run may have a socket for its load, and another one.
    static CONNECTIONS: AtomicU64 = AtomicU64::new(0);
    loop {
        let stream = match listener.accept().await {
            Ok((stream, _)) => stream,
            Err(error) => {
                tracing::warn!("a guest could not be heard: {error}");
                // Without descriptors, the next attempt would fail at once.
                tokio::time::sleep(Duration::from_millis(100)).await;
                continue;
            }
        };
        if stream.peer_cred().is_ok_and(|peer| peer.uid() == nix::unistd::geteuid().as_raw()) {
            let (events, connection) = (events.clone(), CONNECTIONS.fetch_add(1, Ordering::Relaxed));
            tokio::spawn(async move {
                // An error is the end of the connection, like any other.
                let _ = converse(stream, connection, &events).await;
                let _ = events.send(GuestEvent::Gone { connection }.into());
            });
        }
    }
}

async fn converse<T: From<GuestEvent>>(
    stream: UnixStream,
    connection: u64,
    events: &UnboundedSender<T>,
) -> std::io::Result<()> {
    let mut stream = BufReader::new(stream);
    loop {
        let mut line = Vec::new();
        if (&mut stream).take(LINE_BYTES_MAX).read_until(b'\n', &mut line).await? == 0 {
            return Ok(());
        }
        let is_cut = line.len() as u64 == LINE_BYTES_MAX && !line.ends_with(b"\n");
        let answer = match serde_json::from_slice(&line) {
            _ if is_cut => Err("a request has at most 16 MiB".to_owned()),
            Err(error) => Err(format!("this is no request: {error}")),
            Ok(request) => {
                let (reply, answer) = oneshot::channel();
                let _ = events.send(GuestEvent::Asked { connection, request, reply }.into());
                tokio::select! {
                    answer = answer => answer.unwrap_or_else(|_| Err("the run is over".to_owned())),
                    () = hung_up(stream.get_ref()) => return Ok(()),
                }
            }
        };
        let ok = answer.is_ok();
        let mut reply = answer.unwrap_or_else(|error| json!({ "error": error }));
        reply["ok"] = ok.into();
        let line = format!("{reply}\n");
        stream.write_all(stores::secrets::of_process().mask_json(&line).as_bytes()).await?;
        if is_cut {
            return Ok(());
        }
    }
}

/// Returns when the peer can read no reply any more. A peer that has only shut down its sending side still waits for one.
async fn hung_up(stream: &UnixStream) {
    loop {
        // A socket is nearly always writable, so this does not wait by itself.
        tokio::time::sleep(HANG_UP_POLL).await;
        if stream.ready(Interest::WRITABLE).await.is_ok_and(Ready::is_write_closed) {
            return;
        }
    }
}
