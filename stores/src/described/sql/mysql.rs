//! The protocol of MySQL and MariaDB: the login, and queries in the text protocol.
//!
//! Reference: the documentation of MySQL's source, "Client/Server Protocol", the sections "Connection Phase" and "COM_QUERY".

use std::panic::{AssertUnwindSafe, catch_unwind};

use bytes::BytesMut;
use mysql_common::auth::plugins::{self, AuthProc, ChallengeResponsePlugin, Context};
use mysql_common::collations::CollationId;
use mysql_common::constants::{CapabilityFlags, Command, StatusFlags};
use mysql_common::io::ParseBuf;
use mysql_common::packets::{
    AuthPlugin, AuthSwitchRequest, CommonOkPacket, ErrPacket, HandshakePacket, HandshakeResponse,
    OkPacketDeserializer, OldEofPacket, SslRequest,
};
use mysql_common::proto::MySerialize;
use mysql_common::proto::codec::PacketCodec;
use vocabulary::sql::Level;

use super::connection::{MESSAGE_BYTES_MAX, Response, ServerError, Socket, malformed};
use super::pool::{Login, LoginError};
use super::quoting::mysql_identifier;

/// With `CLIENT_FOUND_ROWS`, an update counts the rows that it has matched, and not those that it has changed.
const CAPABILITIES: CapabilityFlags = CapabilityFlags::CLIENT_PROTOCOL_41
    .union(CapabilityFlags::CLIENT_LONG_PASSWORD)
    .union(CapabilityFlags::CLIENT_SECURE_CONNECTION)
    .union(CapabilityFlags::CLIENT_PLUGIN_AUTH)
    .union(CapabilityFlags::CLIENT_TRANSACTIONS)
    .union(CapabilityFlags::CLIENT_FOUND_ROWS)
    .union(CapabilityFlags::CLIENT_MULTI_STATEMENTS)
    .union(CapabilityFlags::CLIENT_MULTI_RESULTS);

// The first bytes of packets.
const OK: u8 = 0x00;
const MORE_DATA: u8 = 0x01;
const NULL: u8 = 0xFB;
/// The first byte of the packet that ends the columns or the rows. During a login, that packet asks for another kind of login.
const END: u8 = 0xFE;
const ERROR: u8 = 0xFF;

pub(in super::super) struct Connection {
    pub(super) socket: Socket,
    codec: PacketCodec,
    pub(super) is_in_transaction: bool,
    /// Whether the open transaction may only read.
    is_read_only: bool,
    /// The level that this session has last asked for.
    level: Option<Level>,
    /// The database, until a `USE` of it has succeeded. The login does not name it, because `prepare` may have yet to create it.
    unused_database: Option<String>,
}

/// What the plugins for passwords need to know.
#[derive(Clone, Copy)]
struct Challenge<'a> {
    login: &'a Login,
    scramble: &'a [u8],
}

impl Context for Challenge<'_> {
    fn pass(&self) -> &[u8] {
        self.login.database.password.as_bytes()
    }

    fn is_ipc_transport(&self) -> bool {
        false
    }

    fn is_tls_transport(&self) -> bool {
        self.login.is_secure
    }

    fn scramble(&self) -> &[u8] {
        self.scramble
    }

    fn server_key_pem(&self) -> Option<&[u8]> {
        None
    }
}

fn login_failure(error: impl std::fmt::Display) -> String {
    format!("the login failed: {error}")
}

fn handshake(packet: &[u8]) -> Result<HandshakePacket<'_>, String> {
    // The length of the scramble lies this far behind the end of the version. `mysql_common` overflows if it is 128 or more.
    const SCRAMBLE_LENGTH_AT: usize = 21;
    let mut rest = packet.iter().skip(1).skip_while(|byte| **byte != 0);
    if rest.nth(SCRAMBLE_LENGTH_AT).is_some_and(|length| *length >= 128) {
        return Err(malformed("the scramble is too long"));
    }
    ParseBuf(packet).parse(()).map_err(malformed)
}

/// `mysql_common` trusts the lengths in the server's public key, and unwinds if they are wrong. That only fails this login.
fn respond(
    procedure: &mut AuthProc,
    context: Challenge<'_>,
    challenge: &[u8],
) -> Result<plugins::Response, String> {
    let response = catch_unwind(AssertUnwindSafe(|| procedure.run(context, challenge)));
    response.map_err(|_| malformed("the challenge of the login cannot be read"))?.map_err(login_failure)
}

impl Connection {
    pub(super) async fn log_in(socket: Socket, login: &Login) -> Result<Self, LoginError> {
        let mut codec = PacketCodec::default();
        codec.max_allowed_packet = MESSAGE_BYTES_MAX;
        let unused_database = Some(login.database.name.clone());
        let mut connection = Self {
            socket,
            codec,
            is_in_transaction: false,
            is_read_only: false,
            level: None,
            unused_database,
        };
        let greeting = connection.receive().await?;
        if greeting[0] == ERROR {
            return Err(LoginError::Refused(error(&greeting)?));
        }
        let greeting = handshake(&greeting)?;
        let mut capabilities = CAPABILITIES;
        if login.is_secure {
            if !greeting.capabilities().contains(CapabilityFlags::CLIENT_SSL) {
                return Err("the server does not offer TLS".to_owned().into());
            }
            capabilities |= CapabilityFlags::CLIENT_SSL;
            let collation = CollationId::UTF8MB4_GENERAL_CI as u8;
            connection
                .send(&serialized(&SslRequest::new(capabilities, MESSAGE_BYTES_MAX as u32, collation)))
                .await?;
            connection.socket = login.secure(connection.socket).await?;
        }
        // The server names another plugin afterwards if the account needs that.
        let plugin = match greeting.auth_plugin() {
            Some(AuthPlugin::CachingSha2Password) => AuthPlugin::CachingSha2Password,
            _ => AuthPlugin::MysqlNativePassword,
        };
        let scramble = greeting.nonce();
        let mut procedure = AuthProc::init(&plugin).map_err(login_failure)?;
        let first = respond(&mut procedure, Challenge { login, scramble: &scramble }, &scramble)?;
        let response = HandshakeResponse::new(
            first.data(),
            // The version only chooses utf8mb4, which servers have since 5.5.3.
            (8, 0, 0),
            Some(login.database.user.as_bytes()),
            None::<&[u8]>,
            Some(plugin),
            capabilities,
            None,
            MESSAGE_BYTES_MAX as u32,
        );
        connection.send(&serialized(&response)).await?;
        connection.authenticate(login, procedure, scramble).await?;
        Ok(connection)
    }

    /// Answers the further challenges of the server, until it accepts or refuses the login.
    async fn authenticate(
        &mut self,
        login: &Login,
        mut procedure: AuthProc,
        mut scramble: Vec<u8>,
    ) -> Result<(), LoginError> {
        loop {
            let packet = self.receive().await?;
            let challenge = match packet[0] {
                OK => return Ok(()),
                ERROR => return Err(LoginError::Refused(error(&packet)?)),
                END => {
                    let switch: AuthSwitchRequest<'_> = ParseBuf(&packet).parse(()).map_err(malformed)?;
                    procedure = AuthProc::init(&switch.auth_plugin()).map_err(login_failure)?;
                    scramble = switch.plugin_data().to_vec();
                    &scramble[..]
                }
                MORE_DATA => &packet[1..],
                _ => &packet[..],
            };
            let answer = respond(&mut procedure, Challenge { login, scramble: &scramble }, challenge)?;
            if let Some(data) = answer.data() {
                self.send(data).await?;
            }
        }
    }

    pub(super) async fn begin(
        &mut self,
        level: Option<Level>,
        needs_primary: bool,
    ) -> Result<Response, String> {
        if let Some(level) = level.filter(|level| self.level != Some(*level)) {
            let response = self.query(&format!("SET SESSION TRANSACTION ISOLATION LEVEL {level}")).await?;
            if response.error.is_some() {
                return Ok(response);
            }
            self.level = Some(level);
        }
        if !needs_primary {
            return self.query("START TRANSACTION").await;
        }
        // The server itself would let a user with enough privileges write in spite of `read_only`.
        let response = self.query("START TRANSACTION; SELECT @@global.read_only").await?;
        Ok(match response.first_value() {
            Some(value) if !["0", "OFF"].contains(&value) => Response::of_read_only_node("1290", "read_only"),
            Some(_) if self.is_read_only => Response::of_read_only_node("1792", "transaction_read_only"),
            _ => response,
        })
    }

    pub(super) async fn query(&mut self, query: &str) -> Result<Response, String> {
        // If this fails, a statement that needs the database gets an error of its own.
        if let Some(name) = self.unused_database.clone().filter(|_| !self.is_in_transaction)
            && self.exchange(&format!("USE {}", mysql_identifier(&name))).await?.error.is_none()
        {
            self.unused_database = None;
        }
        self.exchange(query).await
    }

    async fn exchange(&mut self, query: &str) -> Result<Response, String> {
        self.codec.reset_seq_id();
        self.send(&[&[Command::COM_QUERY as u8], query.as_bytes()].concat()).await?;
        let mut response = Response::default();
        loop {
            let packet = self.receive().await?;
            let status = match packet[0] {
                OK => {
                    let ok: OkPacketDeserializer<'_, CommonOkPacket> =
                        ParseBuf(&packet).parse(CAPABILITIES).map_err(malformed)?;
                    let ok = ok.into_inner();
                    response.count = Some(ok.affected_rows());
                    response.warning = (ok.warnings() > 0).then(|| "SHOW WARNINGS has its text".to_owned());
                    Ok(ok.status_flags())
                }
                ERROR => Err(error(&packet)?),
                NULL => return Err("raftcheck sends no file for a LOAD DATA".to_owned()),
                _ => self.rows(&mut response).await?,
            };
            // An error has no status, so a transaction that was open counts as open until a `ROLLBACK`.
            let status = match status {
                Ok(status) => status,
                Err(error) => return Ok(Response::of_error(error)),
            };
            self.is_in_transaction = status.contains(StatusFlags::SERVER_STATUS_IN_TRANS);
            self.is_read_only = status.contains(StatusFlags::SERVER_STATUS_IN_TRANS_READONLY);
            if !status.contains(StatusFlags::SERVER_MORE_RESULTS_EXISTS) {
                return Ok(response);
            }
        }
    }

    /// Reads the columns and the rows of a result. Returns the status that ends them, or the error that does.
    async fn rows(&mut self, response: &mut Response) -> Result<Result<StatusFlags, ServerError>, String> {
        response.rows.clear();
        let mut has_columns = false;
        loop {
            let packet = self.receive().await?;
            // A row begins with the same byte only if its first value has 16 MiB or more.
            let is_end = packet[0] == END && packet.len() < 9;
            if packet[0] == ERROR {
                return Ok(Err(error(&packet)?));
            } else if is_end && has_columns {
                let end: OkPacketDeserializer<'_, OldEofPacket> =
                    ParseBuf(&packet).parse(CAPABILITIES).map_err(malformed)?;
                response.count = Some(response.rows.len() as u64);
                return Ok(Ok(end.into_inner().status_flags()));
            } else if is_end {
                has_columns = true;
            } else if has_columns {
                response.rows.push(row(&packet).ok_or_else(|| malformed("a row is cut off"))?);
            }
        }
    }

    async fn send(&mut self, mut packet: &[u8]) -> Result<(), String> {
        let mut encoded = BytesMut::new();
        self.codec.encode(&mut packet, &mut encoded).map_err(|error| error.to_string())?;
        self.socket.send(&encoded).await
    }

    /// The next packet. It is never empty.
    async fn receive(&mut self) -> Result<Vec<u8>, String> {
        let mut packet = Vec::new();
        while !self.codec.decode(&mut self.socket.received, &mut packet).map_err(malformed)? {
            self.socket.receive().await?;
        }
        if packet.is_empty() { Err(malformed("a packet is empty")) } else { Ok(packet) }
    }
}

fn serialized(packet: &impl MySerialize) -> Vec<u8> {
    let mut bytes = Vec::new();
    packet.serialize(&mut bytes);
    bytes
}

fn row(packet: &[u8]) -> Option<Vec<Option<String>>> {
    let (mut rest, mut row) = (ParseBuf(packet), Vec::new());
    while let Some(first) = rest.0.first() {
        if *first == NULL {
            rest.skip(1);
            row.push(None);
        } else {
            row.push(Some(String::from_utf8_lossy(rest.checked_eat_lenenc_str()?).into_owned()));
        }
    }
    Some(row)
}

fn error(packet: &[u8]) -> Result<ServerError, String> {
    // An error in the place of the greeting has no SQLSTATE.
    let capabilities = if packet.get(3) == Some(&b'#') { CAPABILITIES } else { CapabilityFlags::empty() };
    let ErrPacket::Error(error) = ParseBuf(packet).parse(capabilities).map_err(malformed)? else {
        return Err(malformed("a report of progress was not asked for"));
    };
    Ok(ServerError {
        code: error.error_code().to_string(),
        state: error.sql_state_ref().map(|state| state.as_str().into_owned()).unwrap_or_default(),
        message: error.message_str().into_owned(),
    })
}
