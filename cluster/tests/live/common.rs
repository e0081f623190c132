//! What many scenes need: waiting, and clusters of shell scripts.

use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant};

use cluster::cluster::{ClockSource, Cluster, ClusterOptions, Medium};
use cluster::network::NetworkKind;
use cluster::programs::Programs;
use stores::client::Client;
use stores::system::{
    BoxFuture, FileEdit, NodeCommand, NodeId, NodeSpec, Obstacle, StoreFacts, System, Unavailable, View,
};

/// The timeout of every wait. It only guards against a hang.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Runs a future to its end on a small runtime.
pub(crate) fn block_on<T>(future: impl Future<Output = T>) -> T {
    // Boxed, so that the runtime is not compiled again for each scene.
    let future: std::pin::Pin<Box<dyn Future<Output = T>>> = Box::pin(future);
    tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime").block_on(future)
}

/// Waits until a condition holds; panics with its name if it never does.
pub(crate) fn eventually(what: &str, mut holds: impl FnMut() -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !holds() {
        assert!(Instant::now() < deadline, "never: {what}");
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Like [`eventually`], while the runtime goes on.
pub(crate) async fn until(what: &str, mut holds: impl FnMut() -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !holds() {
        assert!(Instant::now() < deadline, "never: {what}");
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// The command lines of all processes.
pub(crate) fn processes() -> Vec<String> {
    let entries = std::fs::read_dir("/proc").unwrap().flatten();
    let line = |path: PathBuf| std::fs::read(path.join("cmdline")).ok();
    entries
        .filter_map(|entry| line(entry.path()))
        .map(|line| String::from_utf8_lossy(&line).replace('\0', " "))
        .collect()
}

/// A "store" whose nodes run a shell script. A node is ready once the script has made the file `ready` in its data
/// directory.
pub(crate) struct Script(pub &'static str);

/// A "store" whose nodes only sleep: a program that, unlike some shells, leaves its signal mask as it inherited it.
pub(crate) struct Sleeper;

impl System for Sleeper {
    fn name(&self) -> &'static str {
        "sleeper"
    }

    fn facts(&self) -> &StoreFacts {
        static FACTS: LazyLock<StoreFacts> = LazyLock::new(StoreFacts::default);
        &FACTS
    }

    fn probe(&self) -> Result<String, Unavailable> {
        Ok("sleep".into())
    }

    fn command(&self, _: &NodeSpec) -> NodeCommand {
        NodeCommand { program: "sleep".into(), args: vec!["1000".into()], env: vec![] }
    }

    fn edit(&self, _: &NodeSpec, _: &FileEdit) -> Option<NodeCommand> {
        None
    }

    fn connect(&self, _: &[(NodeId, std::net::IpAddr)], _: NodeId, _: Duration) -> Arc<dyn Client> {
        unreachable!("a sleeper has no clients")
    }

    fn observe<'a>(&'a self, _: &'a NodeSpec, _: Duration) -> BoxFuture<'a, Option<View>> {
        Box::pin(async { Some(View::default()) })
    }
}

impl System for Script {
    fn name(&self) -> &'static str {
        "script"
    }

    fn facts(&self) -> &StoreFacts {
        static FACTS: LazyLock<StoreFacts> =
            LazyLock::new(|| StoreFacts { has_editor: true, ..StoreFacts::default() });
        &FACTS
    }

    fn probe(&self) -> Result<String, Unavailable> {
        Ok("sh".into())
    }

    fn command(&self, node: &NodeSpec) -> NodeCommand {
        let args = ["-c".into(), self.0.into(), "sh".into(), node.data_dir.clone().into_os_string()];
        NodeCommand {
            program: node.start.program.clone().unwrap_or("/bin/sh".into()),
            args: args.into(),
            env: vec![("NODE".into(), node.id.to_string().into())],
        }
    }

    fn edit(&self, node: &NodeSpec, edit: &FileEdit) -> Option<NodeCommand> {
        let FileEdit::TruncateLog { entries } = edit else { return None };
        let script = format!("test -e {0}/ready && echo removed {entries}", node.data_dir.display());
        let program = node.start.program.clone().unwrap_or("/bin/sh".into());
        Some(NodeCommand { program, args: vec!["-c".into(), script.into()], env: vec![] })
    }

    fn connect(&self, _: &[(NodeId, std::net::IpAddr)], _: NodeId, _: Duration) -> Arc<dyn Client> {
        unreachable!("a script has no clients")
    }

    fn observe<'a>(&'a self, node: &'a NodeSpec, _: Duration) -> BoxFuture<'a, Option<View>> {
        Box::pin(async move { node.data_dir.join("ready").exists().then(View::default) })
    }

    /// A start that times out asks this before it quotes the log. So waiting here lets a slow script print first.
    fn why_unready<'a>(
        &'a self,
        node: &'a NodeSpec,
        _: &'a [std::net::SocketAddr],
    ) -> BoxFuture<'a, Option<Obstacle>> {
        Box::pin(async move {
            until("the unready node has printed", || node.data_dir.join("printed").exists()).await;
            None
        })
    }
}

/// Options for a cluster of scripts.
pub(crate) fn scripts(script: &'static str, nodes: u16, directory: &Path) -> ClusterOptions {
    ClusterOptions {
        system: Arc::new(Script(script)),
        nodes,
        spares: 0,
        network: NetworkKind::Switch,
        rules: Vec::new(),
        programs: Programs::default(),
        run_dir: directory.join("run"),
        medium: Medium::Disk,
        clocks: ClockSource::Host,
        seed: 1,
        ready_timeout: TIMEOUT,
    }
}

/// Starts a cluster of scripts, which must succeed.
pub(crate) async fn start(options: ClusterOptions) -> (Arc<Cluster>, Exits) {
    Cluster::start(options).await.unwrap_or_else(|error| panic!("{error}"))
}

/// The channel through which [`Cluster::start`] reports exits.
pub(crate) type Exits = tokio::sync::mpsc::UnboundedReceiver<cluster::cluster::NodeExited>;
