//! Clusters of real node processes on loopback addresses, and a plain HTTP client for them.
//!
//! Each cluster has loopback addresses of its own, so the ports can be the default ones.
//! Invariant: unless a test asks for timers, leadership changes only by its order. So a node that stands still changes no outcome.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use serde_json::Value;

/// The variable that carries a node's arguments, separated by line feeds.
pub(crate) const NODE_ARGS: &str = "RAFTKV_TEST_NODE_ARGS";
/// Longer than anything here takes; reached only by a failure.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

/// The arguments of nodes that elect a leader only by order. The election timeout also limits handovers and changes of members.
const BY_ORDER: &str = "--control --rule election_timer=manual --rule election_timeout=60s..120s --rule pre_vote=off \
                        --rule check_quorum=off --rule leader_stickiness=off";

/// No test starts a process while this is held. Until its `exec`, a child shares the sockets and file locks of all tests.
pub(crate) fn without_forks() -> MutexGuard<'static, ()> {
    static FORKS: Mutex<()> = Mutex::new(());
    FORKS.lock()
}

/// How many addresses a cluster has at its disposal.
const BLOCK: u32 = 16;

/// The addresses of one cluster: a block of 127.0.0.0/8 that no other cluster on this machine has at the same time, in
/// this process or in another.
pub(crate) struct Addresses {
    first: u32,
    count: u8,
    /// Holds the block: nobody else can listen there. The kernel lets it go when the process exits, for whatever reason.
    _claim: TcpListener,
}

impl Addresses {
    /// Claims addresses for `count` nodes.
    pub(crate) fn new(count: u8) -> Self {
        assert!(u32::from(count) < BLOCK);
        // From 127.64.0.0 to 127.191.255.255. Processes begin to look at different places.
        let lowest = u32::from(Ipv4Addr::new(127, 64, 0, 0));
        let blocks = (1 << 23) / BLOCK;
        let begin = std::process::id().wrapping_mul(0x9e37_79b9) % blocks;
        let claims = (0..blocks).map(|tried| lowest + (begin + tried) % blocks * BLOCK);
        let claim = |first| Some((first, TcpListener::bind((Ipv4Addr::from(first), 7000)).ok()?));
        let (first, claim) = claims.into_iter().find_map(claim).expect("a free block of loopback addresses");
        Self { first, count, _claim: claim }
    }

    /// The client address of node `id`.
    pub(crate) fn client(&self, id: u8) -> SocketAddr {
        SocketAddr::from((Ipv4Addr::from(self.first + u32::from(id)), 7001))
    }

    /// The value of `--members`.
    pub(crate) fn members(&self) -> String {
        self.first_members(self.count)
    }

    fn first_members(&self, count: u8) -> String {
        let member = |id| format!("n{id}={}", self.client(id).ip());
        (1..=count).map(member).collect::<Vec<_>>().join(",")
    }
}

/// Node processes that die with the test.
pub(crate) struct Cluster {
    pub(crate) addresses: Addresses,
    /// How many of the nodes are members from the start; the others join.
    pub(crate) first: u8,
    dir: tempfile::TempDir,
    children: Vec<Option<Child>>,
    /// Whether nodes start elections by themselves. A single node does by default, because nobody can depose it.
    pub(crate) has_timers: bool,
    /// Further arguments of every node.
    pub(crate) extra: Vec<String>,
    /// The longest file that a node may write.
    pub(crate) file_size_max: Option<u64>,
}

impl Cluster {
    pub(crate) fn new(count: u8) -> Self {
        Self {
            addresses: Addresses::new(count),
            first: count,
            dir: tempfile::tempdir().unwrap(),
            children: (0..count).map(|_| None).collect(),
            has_timers: count == 1,
            extra: Vec::new(),
            file_size_max: None,
        }
    }

    /// All nodes run with these further arguments, and follow n1.
    pub(crate) fn started(count: u8, extra: &str) -> Self {
        let mut cluster = Self::new(count);
        cluster.start_all(extra);
        if !cluster.has_timers {
            cluster.elect(&[1]);
        }
        cluster.settle();
        cluster
    }

    /// Starts all nodes with these further arguments, which are separated by spaces, and waits until they answer.
    pub(crate) fn start_all(&mut self, extra: &str) {
        self.extra = extra.split_whitespace().map(str::to_owned).collect();
        self.ids().for_each(|id| self.start(id));
        for id in self.ids() {
            self.wait_for_status(id);
        }
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = u8> + use<> {
        1..=self.children.len() as u8
    }

    pub(crate) fn data_dir(&self, id: u8) -> PathBuf {
        self.dir.path().join(format!("n{id}"))
    }

    pub(crate) fn trace(&self, id: u8) -> PathBuf {
        self.dir.path().join(format!("n{id}.jsonl"))
    }

    pub(crate) fn log(&self, id: u8) -> String {
        std::fs::read_to_string(self.dir.path().join(format!("n{id}.log"))).unwrap_or_default()
    }

    pub(crate) fn args(&self, id: u8) -> Vec<String> {
        let mut args: Vec<String> =
            ["--id", &format!("n{id}"), "--members", &self.addresses.first_members(self.first)]
                .map(str::to_owned)
                .to_vec();
        if id > self.first {
            args.extend([
                "--join".to_owned(),
                "--bind".to_owned(),
                self.addresses.client(id).ip().to_string(),
            ]);
        }
        args.extend(["--data-dir".to_owned(), self.data_dir(id).display().to_string()]);
        args.extend(["--trace".to_owned(), self.trace(id).display().to_string()]);
        if !self.trace(id).exists() {
            // Its first start.
            args.push("--bootstrap".to_owned());
        }
        if !self.has_timers {
            args.extend(BY_ORDER.split_whitespace().map(str::to_owned));
        }
        args.extend(["--request-timeout", "60s", "--rule", "read_timeout=60s"].map(str::to_owned));
        // These come last, and so override the others.
        args.extend(self.extra.iter().cloned());
        args
    }

    pub(crate) fn start(&mut self, id: u8) {
        let log = std::fs::OpenOptions::new()
            .append(true)
            .create(true)
            .open(self.dir.path().join(format!("n{id}.log")));
        let mut command = Command::new(std::env::current_exe().unwrap());
        command
            .args(["--exact", "node_process", "--nocapture"])
            .env(NODE_ARGS, self.args(id).join("\n"))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log.unwrap());
        let file_size_max = self.file_size_max;
        // SAFETY: between fork and exec only calls that POSIX lists as async-signal-safe, or bare system calls.
        unsafe {
            command.pre_exec(move || {
                libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
                if let Some(max) = file_size_max {
                    libc::signal(libc::SIGXFSZ, libc::SIG_IGN);
                    libc::setrlimit(libc::RLIMIT_FSIZE, &libc::rlimit { rlim_cur: max, rlim_max: max });
                }
                Ok(())
            });
        }
        let _only_fork = without_forks();
        self.children[usize::from(id) - 1] = Some(command.spawn().unwrap());
    }

    fn take(&mut self, id: u8) -> Child {
        self.children[usize::from(id) - 1].take().expect("the node runs")
    }

    /// SIGKILL.
    pub(crate) fn kill(&mut self, id: u8) {
        let mut child = self.take(id);
        child.kill().unwrap();
        child.wait().unwrap();
    }

    /// SIGTERM.
    pub(crate) fn terminate(&mut self, id: u8) -> ExitStatus {
        let mut child = self.take(id);
        // SAFETY: a plain system call on a child that was not waited for yet.
        assert_eq!(unsafe { libc::kill(child.id() as i32, libc::SIGTERM) }, 0);
        child.wait().unwrap()
    }

    pub(crate) fn process_id(&self, id: u8) -> u32 {
        self.children[usize::from(id) - 1].as_ref().expect("the node runs").id()
    }

    /// SIGSTOP: it does nothing any more, and its kernel goes on taking connections for it.
    pub(crate) fn pause(&self, id: u8) {
        // SAFETY: a plain system call on a child that was not waited for yet.
        assert_eq!(unsafe { libc::kill(self.process_id(id) as i32, libc::SIGSTOP) }, 0);
        let process = self.process_id(id) as i32;
        // SAFETY: no status is asked for. The call returns once all threads have stopped.
        assert_eq!(unsafe { libc::waitpid(process, std::ptr::null_mut(), libc::WUNTRACED) }, process);
    }

    /// SIGCONT.
    pub(crate) fn resume(&self, id: u8) {
        // SAFETY: a plain system call on a child that was not waited for yet.
        assert_eq!(unsafe { libc::kill(self.process_id(id) as i32, libc::SIGCONT) }, 0);
    }

    /// Waits until a node exits by itself.
    pub(crate) fn wait(&mut self, id: u8) -> ExitStatus {
        let mut child = self.take(id);
        until("the node ends", || child.try_wait().unwrap())
    }

    pub(crate) fn request(&self, id: u8, method: &str, path: &str, body: &str) -> Option<Response> {
        request(self.addresses.client(id), method, path, &[], body)
    }

    /// `None` if the node is down or busy.
    pub(crate) fn status(&self, id: u8) -> Option<Value> {
        self.request(id, "GET", "/status", "")
            .filter(|response| response.status == 200)
            .map(|response| response.json())
    }

    pub(crate) fn wait_for_status(&self, id: u8) -> Value {
        self.wait_until(id, "answers", |_| true)
    }

    /// Waits until the status of a node fits, and returns it.
    pub(crate) fn wait_until(&self, id: u8, what: &str, fits: impl Fn(&Value) -> bool) -> Value {
        until(&format!("n{id} {what}"), || self.status(id).filter(&fits))
    }

    /// Gives a node an order, which it must carry out.
    pub(crate) fn order(&self, id: u8, path: &str, body: &str) {
        let response = self.request(id, "POST", &format!("/control/{path}"), body).expect("an answer");
        assert_eq!(response.status, 200, "{path} {body}: {response:?}");
    }

    /// Elects the candidate with the newest log, and returns it.
    pub(crate) fn elect(&self, candidates: &[u8]) -> u8 {
        let last_entry = |id: &u8| {
            let status = self.wait_for_status(*id);
            (status["last_log_term"].as_u64(), status["last_log_index"].as_u64())
        };
        let winner = candidates.iter().copied().max_by_key(last_entry).expect("a candidate");
        self.order(winner, "campaign", "");
        self.wait_until(winner, "leads", |status| {
            status["role"] == "leader" && status["last_applied"] == status["last_log_index"]
        });
        winner
    }

    /// Elects one of the other nodes, and returns it.
    pub(crate) fn replace(&self, leader: u8) -> u8 {
        self.elect(&Vec::from_iter(self.ids().filter(|id| *id != leader)))
    }

    /// Waits for a leader, and returns that of the highest term.
    pub(crate) fn leader(&self) -> u8 {
        let leads = |id| {
            let status = self.status(id)?;
            (status["role"] == "leader").then(|| (status["term"].as_u64(), id))
        };
        until("there is a leader", || self.ids().filter_map(leads).max()).1
    }

    /// A node that does not lead.
    pub(crate) fn follower(&self) -> u8 {
        let leader = self.leader();
        self.ids().find(|id| *id != leader).expect("several nodes")
    }

    /// Waits until all running nodes have synced and applied the leader's log.
    pub(crate) fn settle(&self) {
        until("all nodes agree", || {
            let last = &self.status(self.leader())?["last_log_index"];
            let agrees = |status: Value| status["last_applied"] == *last && status["durable_index"] == *last;
            let mut running = self.ids().filter(|id| self.children[usize::from(*id) - 1].is_some());
            running.all(|id| self.status(id).is_some_and(agrees)).then_some(())
        });
    }

    /// Asks the leader once. The answer must be neither a redirect nor a failure.
    #[track_caller]
    pub(crate) fn ask(&self, method: &str, path: &str, headers: &[(&str, &str)], body: &str) -> Response {
        let response =
            request(self.addresses.client(self.leader()), method, path, headers, body).expect("an answer");
        assert!(matches!(response.status, 200 | 400..=409), "{method} {path}: {response:?}");
        response
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for child in self.children.iter_mut().flatten() {
            // It may have exited by itself.
            let _ = child.kill();
            let _ = child.wait();
        }
        if std::thread::panicking() {
            for id in self.ids() {
                eprintln!("--- n{id}\n{}", self.log(id));
            }
        }
    }
}

/// Polls until there is a result.
pub(crate) fn until<T>(what: &str, mut attempt: impl FnMut() -> Option<T>) -> T {
    let began = Instant::now();
    loop {
        if let Some(result) = attempt() {
            return result;
        }
        assert!(began.elapsed() < TIMEOUT, "waited in vain: {what}");
        std::thread::sleep(Duration::from_millis(5));
    }
}

/// An HTTP response.
#[derive(Debug)]
pub(crate) struct Response {
    pub(crate) status: u16,
    pub(crate) headers: Vec<(String, String)>,
    pub(crate) body: String,
}

impl Response {
    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_else(|e| panic!("{e}: {self:?}"))
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.headers
            .iter()
            .find(|(found, _)| found.eq_ignore_ascii_case(name))
            .map(|(_, value)| value.as_str())
    }
}

/// One request on a connection of its own. `None` if there is no whole response.
pub(crate) fn request(
    address: SocketAddr,
    method: &str,
    path: &str,
    headers: &[(&str, &str)],
    body: &str,
) -> Option<Response> {
    let lines: String = headers.iter().map(|(name, value)| format!("{name}: {value}\r\n")).collect();
    let text = format!(
        "{method} {path} HTTP/1.1\r\nhost: n\r\nconnection: close\r\n{lines}content-length: {}\r\n\r\n{body}",
        body.len()
    );
    raw(address, text.as_bytes())
}

/// Sends bytes and reads a response.
pub(crate) fn raw(address: SocketAddr, bytes: &[u8]) -> Option<Response> {
    let mut stream = TcpStream::connect_timeout(&address, TIMEOUT).ok()?;
    stream.set_read_timeout(Some(TIMEOUT)).ok()?;
    // A server that refuses early may close before everything is written.
    let _ = stream.write_all(bytes);
    let mut reader = BufReader::new(stream);
    let mut line = String::new();
    reader.read_line(&mut line).ok()?;
    let status = line.split_whitespace().nth(1)?.parse().ok()?;
    let mut headers = Vec::new();
    loop {
        line.clear();
        reader.read_line(&mut line).ok()?;
        match line.trim_end().split_once(':') {
            Some((name, value)) => headers.push((name.to_owned(), value.trim().to_owned())),
            None => break,
        }
    }
    let length = headers.iter().find(|(name, _)| name.eq_ignore_ascii_case("content-length"));
    let mut body = vec![0; length.map_or(0, |(_, value)| value.parse().unwrap())];
    reader.read_exact(&mut body).ok()?;
    Some(Response { status, headers, body: String::from_utf8(body).ok()? })
}
