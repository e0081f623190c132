//! `cargo xtask bench groups`: the cost of more Raft groups in one process, and the places of their leaders.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::Value as Json;
use util::exit::Exit;
use util::stdout;

/// Groups, the way to shard, and whether leaders are balanced.
const ROWS: [(u64, &str, &str); 5] =
    [(1, "hash", "on"), (8, "hash", "on"), (64, "hash", "on"), (64, "range", "on"), (64, "hash", "off")];
const TURNS: usize = 3;
const CLIENTS: usize = 64;
/// The time of each measurement.
const WINDOW: Duration = Duration::from_secs(2);

/// Prints the table as Markdown. The rows take turns, so that they share the noise of the host.
pub(super) fn main() -> io::Result<Exit> {
    let mut turns = vec![Vec::new(); ROWS.len()];
    for row in (0..ROWS.len()).cycle().take(TURNS * ROWS.len()) {
        let (groups, shard, balance) = ROWS[row];
        turns[row].push(measure(groups, shard, balance)?);
    }
    stdout::print(
        "| groups | shard | balance | puts/s | syncs/s | idle messages/s | leaders after two kills |\n|---|---|---|---|---|---|---|\n",
    );
    for ((groups, shard, balance), mut turns) in ROWS.into_iter().zip(turns) {
        turns.sort();
        let (puts, rest) = &turns[TURNS / 2];
        stdout::print(&format!(
            "| {groups} | {shard} | {balance} | {puts} ({}..{}) | {rest} |\n",
            turns[0].0,
            turns[TURNS - 1].0
        ));
    }
    Ok(Exit::AsExpected)
}

struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// The address of a node. It has this process's id in it, so that two benchmarks do not meet.
fn address(node: usize) -> Ipv4Addr {
    let [low, high, ..] = std::process::id().to_le_bytes();
    Ipv4Addr::new(127, high | 128, low, node as u8 + 1)
}

/// The puts in a second, and the other cells of the row.
fn measure(groups: u64, shard: &str, balance: &str) -> io::Result<(u64, String)> {
    let folder = tempfile::tempdir()?;
    let start = |node: usize| {
        Command::new(std::env::current_exe()?)
            .args(format!("design-node multi-raft --id n{} --rule groups={groups} --rule shard={shard} --rule leader_balance={balance}", node + 1).split(' '))
            .args((0..3).map(|member| format!("--members=n{}={}", member + 1, address(member))))
            .arg("--data-dir")
            .arg(folder.path().join(node.to_string()))
            .stderr(Stdio::null())
            .spawn()
            .map(Process)
    };
    let mut nodes = (0..3).map(|node| start(node).map(Some)).collect::<io::Result<Vec<_>>>()?;
    let total = |field| counts(field).iter().sum::<u64>();
    let all_lead = || {
        let mut looks = (0..500).inspect(|_| std::thread::sleep(Duration::from_millis(20)));
        looks
            .find(|_| total("groups_led") == groups)
            .ok_or_else(|| io::Error::other("some groups have no leader after 10 s"))
    };
    all_lead()?;
    let syncs = total("syncs");
    let end = Instant::now() + WINDOW;
    let clients: Vec<_> =
        (0..CLIENTS).map(|client| std::thread::spawn(move || put_until(client, end))).collect();
    let puts: u64 = clients.into_iter().flat_map(|client| client.join()).sum::<io::Result<_>>()?;
    let syncs = total("syncs").saturating_sub(syncs);
    let sent = total("sent");
    std::thread::sleep(WINDOW);
    let sent = total("sent").saturating_sub(sent);
    for node in [1, 2] {
        nodes[node] = None;
        all_lead()?;
        nodes[node] = Some(start(node)?);
    }
    std::thread::sleep(WINDOW);
    let seconds = WINDOW.as_secs();
    let leaders = counts("groups_led").map(|count| count.to_string());
    Ok((puts / seconds, format!("{} | {} | {}", syncs / seconds, sent / seconds, leaders.join(", "))))
}

/// A number in the status of each node. A node that is down has 0.
fn counts(field: &str) -> [u64; 3] {
    [0, 1, 2]
        .map(|node| call(&mut connect(node).ok()?, "GET /status", "").ok()?[field].as_u64())
        .map(Option::unwrap_or_default)
}

/// Writes one key again and again, at the leader of its group. Returns the number of acknowledged puts.
fn put_until(client: usize, end: Instant) -> io::Result<u64> {
    let request = format!("PUT /kv/user{client}");
    let value = "x".repeat(256);
    let mut connections = [connect(0)?, connect(1)?, connect(2)?];
    let mut node = 0;
    let mut puts = 0;
    while Instant::now() < end {
        match call(&mut connections[node], &request, &value)?.get("error") {
            None => puts += 1,
            Some(_) => node = (node + 1) % 3,
        }
    }
    Ok(puts)
}

fn connect(node: usize) -> io::Result<BufReader<TcpStream>> {
    let stream = TcpStream::connect((address(node), raftkv::host::CLIENT_PORT))?;
    stream.set_read_timeout(Some(5 * WINDOW))?;
    Ok(BufReader::new(stream))
}

/// One request. The load shares its processors with the nodes, so it uses no HTTP library.
fn call(connection: &mut BufReader<TcpStream>, request: &str, body: &str) -> io::Result<Json> {
    connection.get_mut().write_all(
        format!("{request} HTTP/1.1\r\ncontent-length: {}\r\n\r\n{body}", body.len()).as_bytes(),
    )?;
    let head = connection.lines().map_while(Result::ok).take_while(|line| !line.is_empty());
    let length = head.filter_map(|line| line.strip_prefix("content-length: ")?.parse::<u64>().ok()).sum();
    Ok(serde_json::from_reader(connection.take(length))?)
}
