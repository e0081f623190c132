//! The protocol of PostgreSQL: the login, and simple queries.
//!
//! Reference: the manual of PostgreSQL, "Frontend/Backend Protocol", the section "Message Flow".

use bytes::BytesMut;
use fallible_iterator::FallibleIterator;
use postgres_protocol::authentication::md5_hash;
use postgres_protocol::authentication::sasl::{ChannelBinding, SCRAM_SHA_256, ScramSha256};
use postgres_protocol::message::backend::{DataRowBody, ErrorFields, Header, Message};
use postgres_protocol::message::frontend;
use vocabulary::sql::Level;

use super::connection::{MESSAGE_BYTES_MAX, Response, ServerError, Socket, malformed};
use super::pool::{Login, LoginError};

pub(in super::super) struct Connection {
    pub(super) socket: Socket,
    pub(super) is_in_transaction: bool,
}

impl Connection {
    pub(super) async fn log_in(mut socket: Socket, login: &Login) -> Result<Self, LoginError> {
        if login.is_secure {
            let mut request = BytesMut::new();
            frontend::ssl_request(&mut request);
            socket.send(&request).await?;
            socket.receive().await?;
            if socket.received[..] != *b"S" {
                return Err("the server does not offer TLS".to_owned().into());
            }
            socket = login.secure(socket).await?;
        }
        let mut connection = Self { socket, is_in_transaction: false };
        let database = &login.database;
        let parameters = [
            ("user", database.user.as_str()),
            ("database", &database.name),
            ("client_encoding", "UTF8"),
            ("application_name", "raftcheck"),
        ];
        connection.send(|message| frontend::startup_message(parameters, message)).await?;
        connection.authenticate(database.user.as_bytes(), database.password.as_bytes()).await?;
        Ok(connection)
    }

    /// Answers the challenges of the server, until it is ready for a query.
    async fn authenticate(&mut self, user: &[u8], password: &[u8]) -> Result<(), LoginError> {
        let mut scram = ScramSha256::new(password, ChannelBinding::unsupported());
        let failed = |error: std::io::Error| format!("the login with SCRAM failed: {error}");
        loop {
            match self.receive().await? {
                Message::AuthenticationCleartextPassword => {
                    self.send(|message| frontend::password_message(password, message)).await?;
                }
                Message::AuthenticationMd5Password(body) => {
                    let hash = md5_hash(user, password, body.salt());
                    self.send(|message| frontend::password_message(hash.as_bytes(), message)).await?;
                }
                Message::AuthenticationSasl(_) => {
                    self.send(|message| {
                        frontend::sasl_initial_response(SCRAM_SHA_256, scram.message(), message)
                    })
                    .await?;
                }
                Message::AuthenticationSaslContinue(body) => {
                    scram.update(body.data()).map_err(failed)?;
                    self.send(|message| frontend::sasl_response(scram.message(), message)).await?;
                }
                Message::AuthenticationSaslFinal(body) => scram.finish(body.data()).map_err(failed)?,
                Message::AuthenticationOk
                | Message::BackendKeyData(_)
                | Message::NoticeResponse(_)
                | Message::ParameterStatus(_) => {}
                Message::ErrorResponse(body) => return Err(LoginError::Refused(report(body.fields())?.1)),
                Message::ReadyForQuery(_) => return Ok(()),
                _ => {
                    return Err("the server wants another login than trust, a password or SCRAM"
                        .to_owned()
                        .into());
                }
            }
        }
    }

    pub(super) async fn begin(
        &mut self,
        level: Option<Level>,
        needs_primary: bool,
    ) -> Result<Response, String> {
        // A standby refuses SERIALIZABLE, so an application that reads there has to ask for the next level.
        let level = if needs_primary { level } else { level.map(|level| level.min(Level::RepeatableRead)) };
        let begin = level.map_or("BEGIN".to_owned(), |level| format!("BEGIN ISOLATION LEVEL {level}"));
        if !needs_primary {
            return self.query(&begin).await;
        }
        // Only a warning says that a commit has stopped waiting for its standby. Neither statement takes a snapshot.
        let query = format!("{begin}; SET LOCAL client_min_messages = warning; SHOW transaction_read_only");
        let response = self.query(&query).await?;
        Ok(match response.first_value() {
            Some("on") => Response::of_read_only_node("25006", "transaction_read_only"),
            _ => response,
        })
    }

    pub(super) async fn query(&mut self, query: &str) -> Result<Response, String> {
        self.send(|message| frontend::query(query, message)).await?;
        self.is_in_transaction = true;
        let mut response = Response::default();
        loop {
            let message = match self.receive().await {
                Ok(message) => message,
                // After a fatal error, the server closes the connection.
                Err(_) if response.error.is_some() => return Ok(response),
                Err(why) => return Err(why),
            };
            match message {
                Message::RowDescription(_) => response.rows.clear(),
                Message::DataRow(body) => response.rows.push(row(&body)?),
                Message::CommandComplete(body) => {
                    let tag = body.tag().map_err(malformed)?;
                    response.is_rolled_back = tag == "ROLLBACK";
                    response.count = tag.rsplit(' ').next().and_then(|count| count.parse().ok());
                }
                Message::ErrorResponse(body) => response.error = Some(report(body.fields())?.1),
                Message::NoticeResponse(body) => {
                    let (severity, notice) = report(body.fields())?;
                    response.warning = response.warning.or((severity == "WARNING").then_some(notice.message));
                }
                Message::CopyInResponse(_) => return Err("raftcheck sends no data for a COPY".to_owned()),
                Message::ReadyForQuery(body) => {
                    self.is_in_transaction = body.status() != b'I';
                    return Ok(response);
                }
                _ => {}
            }
        }
    }

    async fn send(
        &mut self,
        encode: impl FnOnce(&mut BytesMut) -> std::io::Result<()>,
    ) -> Result<(), String> {
        let mut message = BytesMut::new();
        encode(&mut message).map_err(|error| error.to_string())?;
        self.socket.send(&message).await
    }

    async fn receive(&mut self) -> Result<Message, String> {
        loop {
            let header = Header::parse(&self.socket.received).map_err(malformed)?;
            if header.is_some_and(|header| header.len() as usize > MESSAGE_BYTES_MAX) {
                return Err(malformed("a message is too long"));
            }
            // The parser would reserve the declared length at once.
            if header.is_some_and(|header| (header.len() as usize) < self.socket.received.len())
                && let Some(message) = Message::parse(&mut self.socket.received).map_err(malformed)?
            {
                return Ok(message);
            }
            self.socket.receive().await?;
        }
    }
}

fn row(body: &DataRowBody) -> Result<Vec<Option<String>>, String> {
    let text = |range: std::ops::Range<usize>| String::from_utf8_lossy(&body.buffer()[range]).into_owned();
    body.ranges().map(|range| Ok(range.map(text))).collect().map_err(malformed)
}

/// The severity and the content of an error or a notice.
fn report(mut fields: ErrorFields<'_>) -> Result<(String, ServerError), String> {
    let (mut severity, mut error) = (String::new(), ServerError::default());
    while let Some(field) = fields.next().map_err(malformed)? {
        let text = String::from_utf8_lossy(field.value_bytes()).into_owned();
        match field.type_() {
            // `V` follows `S`, and is the same word without its translation.
            b'S' | b'V' => severity = text,
            b'C' => (error.code, error.state) = (text.clone(), text),
            b'M' => error.message = text,
            _ => {}
        }
    }
    Ok((severity, error))
}
