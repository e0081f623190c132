//! The certificates of a run, and the connections that use them.
//!
//! Invariant: the key of the authority lives only in this process. Certificates are valid for centuries, so a wrong clock of a node
//! is no reason to refuse one.

use std::fs;
use std::io::{self, Write};
use std::net::IpAddr;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};

use rcgen::{
    BasicConstraints, Certificate, CertificateParams, CertifiedIssuer, DnType, ExtendedKeyUsagePurpose, IsCa,
    KeyPair, KeyUsagePurpose,
};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::PrivatePkcs8KeyDer;
use tokio_rustls::rustls::{ClientConfig, RootCertStore, crypto};

use super::stream::Stream;

/// The placeholders of the files, and their names in a folder of certificates.
pub const TLS_FILES: [(&str, &str); 4] =
    [("ca", "ca.pem"), ("cert", "cert.pem"), ("cert-key", "key.pem"), ("cert-and-key", "both.pem")];

/// The authority of one run. It is made at its first use.
#[derive(Default)]
pub(super) struct Tls {
    authority: OnceLock<Result<Authority, String>>,
    /// The folder with the files of the clients, once it is written.
    of_clients: OnceLock<PathBuf>,
}

struct Authority {
    issuer: CertifiedIssuer<'static, KeyPair>,
    connector: TlsConnector,
}

/// A certificate for a server and for a client, under this name and at these addresses.
fn issue(
    issuer: &CertifiedIssuer<'_, KeyPair>,
    name: &str,
    addresses: &[String],
) -> Result<(Certificate, KeyPair), rcgen::Error> {
    let mut params = CertificateParams::new([&[name.to_owned()], addresses].concat())?;
    params.distinguished_name.push(DnType::CommonName, name);
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages =
        vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    params.use_authority_key_identifier_extension = true;
    let key = KeyPair::generate()?;
    Ok((params.signed_by(&key, issuer)?, key))
}

impl Authority {
    fn new() -> Result<Self, Box<dyn std::error::Error>> {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, "the authority of one run of raftcheck");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let issuer = CertifiedIssuer::self_signed(params, KeyPair::generate()?)?;
        let mut roots = RootCertStore::empty();
        roots.add(issuer.der().clone())?;
        let (certificate, key) = issue(&issuer, "client", &[])?;
        #[allow(deprecated, reason = "the other provider builds for minutes, and these keys protect nothing")]
        let config = ClientConfig::builder_with_provider(Arc::new(crypto::ring::default_provider()))
            .with_safe_default_protocol_versions()?
            .with_root_certificates(roots)
            .with_client_auth_cert(
                vec![certificate.der().clone()],
                PrivatePkcs8KeyDer::from(key.serialize_der()).into(),
            )?;
        Ok(Self { issuer, connector: Arc::new(config).into() })
    }
}

impl Tls {
    fn authority(&self) -> io::Result<&Authority> {
        let made = self.authority.get_or_init(|| Authority::new().map_err(|error| error.to_string()));
        made.as_ref().map_err(|why| io::Error::other(format!("cannot make certificates: {why}")))
    }

    /// Writes the files of a node into `own`, and those of the clients into `clients`, unless they are there.
    pub(super) fn lay_out(&self, own: &Path, name: &str, address: IpAddr, clients: &Path) -> io::Result<()> {
        self.write(own, name, &[address.to_string(), "127.0.0.1".to_owned(), "localhost".to_owned()])?;
        self.write(self.of_clients.get_or_init(|| clients.to_owned()), "client", &[])
    }

    fn write(&self, folder: &Path, name: &str, addresses: &[String]) -> io::Result<()> {
        if folder.exists() {
            return Ok(());
        }
        let issuer = &self.authority()?.issuer;
        let (certificate, key) = issue(issuer, name, addresses).map_err(io::Error::other)?;
        let certificate = certificate.pem();
        let key = key.serialize_pem();
        fs::create_dir_all(folder)?;
        for ((_, file), text) in
            TLS_FILES.iter().zip([&issuer.pem(), &certificate, &key, &format!("{key}{certificate}")])
        {
            // Some servers refuse a key that others can read.
            fs::OpenOptions::new()
                .write(true)
                .create_new(true)
                .mode(0o600)
                .open(folder.join(file))?
                .write_all(text.as_bytes())?;
        }
        Ok(())
    }

    pub(super) fn of_clients(&self) -> Option<&Path> {
        self.of_clients.get().map(PathBuf::as_path)
    }

    /// Shakes hands with the node at this address, and offers the certificate of the clients.
    pub(super) async fn secure(&self, stream: Stream, address: IpAddr) -> io::Result<SecureStream> {
        self.authority()?.connector.connect(address.into(), stream).await.map(SecureStream)
    }
}

/// A TLS connection that may end without `close_notify`, as those of many servers do.
///
/// Such an end proves as little as that of a plain TCP connection, and is treated in the same way. The protocol above notices an
/// answer that is shorter than its length, and one without a length counts only if the node still serves.
pub(super) struct SecureStream(TlsStream<Stream>);

impl AsyncRead for SecureStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        match Pin::new(&mut self.0).poll_read(context, buffer) {
            Poll::Ready(Err(error)) if error.kind() == io::ErrorKind::UnexpectedEof => Poll::Ready(Ok(())),
            other => other,
        }
    }
}

impl AsyncWrite for SecureStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(context)
    }
}

/// The placeholders of the files in this folder.
pub(super) fn placeholders(folder: &Path) -> impl Iterator<Item = (String, String)> {
    TLS_FILES.iter().map(move |(name, file)| ((*name).to_owned(), folder.join(file).display().to_string()))
}
