//! The connection to a node, below any protocol.

use std::net::{IpAddr, SocketAddr};
use std::time::Instant;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpSocket, TcpStream};

use crate::drivers::http::{HttpError, note_lack};
use crate::obstacle::NO_CONNECTION_IN_TIME;

/// A connection, with or without TLS.
pub(super) type Stream = Box<dyn Duplex>;
pub(super) trait Duplex: AsyncRead + AsyncWrite + Send + Sync + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Sync + Unpin> Duplex for T {}

/// Connects to a node until `deadline`, from this address if one is given.
pub(super) async fn connect(
    node: SocketAddr,
    own: Option<IpAddr>,
    deadline: Instant,
) -> Result<TcpStream, HttpError> {
    let attempt = async {
        let socket = if node.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
        if let Some(own) = own {
            socket.bind(SocketAddr::new(own, 0))?;
        }
        let stream = socket.connect(node).await?;
        stream.set_nodelay(true)?;
        Ok(stream)
    };
    match tokio::time::timeout_at(deadline.into(), attempt).await {
        Ok(connected) => connected.map_err(|error: std::io::Error| {
            note_lack(&error);
            HttpError::NotSent(error.to_string())
        }),
        Err(_) => Err(HttpError::NotSent(NO_CONNECTION_IN_TIME.to_owned())),
    }
}
