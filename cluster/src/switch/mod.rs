//! The packet switch that connects all hosts, and injects the network faults.
//!
//! Each host has a veth pair whose far end is a [`Port`], an `AF_PACKET` socket. One thread polls the ports,
//! and `matrix::decide` applies the rule of the directed link to each frame: it is forwarded, dropped,
//! delayed, held, or answered with a TCP reset. Delayed and held frames wait in a queue that the same thread
//! serves. The switch works on Ethernet frames, so it needs no knowledge of the store's protocol, and the
//! nodes' TCP stacks react to a fault as they would on a real network.
//!
//! Copying each frame through user space costs processor time. So healthy links and cut links take a
//! *shortcut*, if the kernel supports it: nftables forwards or drops their frames before they reach a port. A
//! link returns to the thread when its frames must be inspected, as for shaping or a capture.
//!
//! Invariant: a frame is judged and forwarded under one lock, and rules change under the same lock. So all
//! rules of one change take effect at one instant. [`Switch::set_links`] does the following under that lock:
//!
//! 1. It judges the frames that the thread has not read yet by the old rules.
//! 2. It replaces the rules, and takes the changed links off the shortcut before any frame moves by the new
//!    rules.
//! 3. It sends the frames that wait on a changed link, in order, or drops them if the link is cut. They keep
//!    waiting only if the new rule holds the link. No other frame that the old rule let through stays inside
//!    the switch.
//! 4. It hands the healthy links and the cut links to the shortcut.
//!
//! The shortcut leaves two races. A frame that another core has just taken through it still arrives after a
//! cut. At the instant of healing, a frame on the shortcut may overtake one that the thread has not read yet.
//!
//! The switch deliberately lacks address learning, broadcast and ARP: every host knows every other from the
//! start. Reference: packet(7).

mod capture;
mod connections;
mod hold;
mod matrix;
pub(crate) mod port;
mod shaping;
mod shortcut;
mod tap;
mod waiting;

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::{AsRawFd, FromRawFd};
use std::path::Path;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use stores::error::ControlError;

use crate::hosts::{Hosts, open_ports, port_number};
use crate::links::{Link, LinkRule, LinkStats, Transmission};
use crate::spawn;
use crate::system::NodeId;

use capture::{Capture, Note};
use matrix::{CLIENTS_PORT, Frame, FrameDecision, Matrix, decide};
pub use port::Port;
use port::VNET_HEADER;
use shaping::Delivery;
use shortcut::{PlainLink, Shortcut, Way};
use tap::Tap;
use waiting::DelayedFrames;

/// Frames that one port may deliver before the others get their turn.
const BATCH: usize = 64;
/// Frames of one port that are judged before the rules change. A host that never stops sending must not hold the change up.
const BACKLOG_MAX: usize = 4096;
/// The largest frame: 64 KiB of segmentation offload, the Ethernet header, the vnet header, and room.
const FRAME_MAX: usize = 1 << 17;

/// The errors of the switch; all zero in a sound run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SwitchErrors {
    /// Times that the receiving host's queue was full and the frame was offered again.
    pub retries: u64,
    /// Frames lost because that queue stayed full.
    pub lost: u64,
    /// Frames that the kernel dropped because the switch came too late.
    pub overruns: u64,
}

struct Shared {
    ports: Vec<Port>,
    state: Mutex<State>,
    /// An eventfd that makes the thread look at the state.
    wakeup: File,
}

struct State {
    matrix: Matrix,
    waiting: DelayedFrames,
    random: ChaCha8Rng,
    errors: SwitchErrors,
    capture: Option<Capture>,
    tap: Option<Tap>,
    shortcut: Option<Shortcut>,
    /// Why a link could not be taken off the shortcut. The rules do not hold from then on.
    failure: Option<String>,
    /// Room for one frame.
    buffer: Vec<u8>,
    is_stopping: bool,
}

impl State {
    /// The links that may take the shortcut.
    fn plain_links(&self) -> Vec<PlainLink> {
        let mut links = if self.capture.is_some() { Vec::new() } else { self.matrix.plain_links() };
        if self.tap.is_some() {
            links.retain(|(_, (from, to))| *from == CLIENTS_PORT || *to == CLIENTS_PORT);
        }
        links
    }

    /// Brings the frames of changed links to the thread.
    fn close_shortcuts(&mut self) {
        let links = self.plain_links();
        if let Some(Err(error)) = self.shortcut.as_mut().map(|shortcut| shortcut.keep_only(&links)) {
            self.failure = Some(format!("the kernel did not hand a link over to the switch: {error}"));
        }
    }

    /// Leaves the plain links to the kernel. If it refuses, the thread carries them.
    fn open_shortcuts(&mut self) {
        let links = self.plain_links();
        let Some(shortcut) = &mut self.shortcut else { return };
        if let Err(error) = shortcut.install() {
            tracing::debug!("the kernel has no shortcut for the switch: {error}");
            self.shortcut = None;
        } else if let Err(error) = shortcut.open(&links) {
            tracing::debug!("the kernel did not take a link over from the switch: {error}");
        }
    }

    /// Writes a frame down, if frames are captured.
    fn note(&mut self, frame: &[u8], note: Note) {
        if let Some(capture) = &mut self.capture {
            capture.record(frame, note);
        }
    }
}

impl Shared {
    /// Hands a frame to the host behind a port.
    fn send(&self, to: usize, bytes: &[u8], errors: &mut SwitchErrors) {
        let Some(target) = self.ports.get(to) else { return };
        let sent = target.send(bytes);
        errors.retries += u64::from(sent.retries);
        errors.lost += u64::from(sent.lost);
    }

    fn wake(&self) {
        // It fails only if the counter of the eventfd is full.
        let _ = (&self.wakeup).write(&1u64.to_ne_bytes());
    }

    /// Locks the state, after it has judged the frames that wait at these ports. On a busy host the thread may be far behind.
    fn caught_up(&self, ports: impl IntoIterator<Item = usize>) -> MutexGuard<'_, State> {
        let mut state = self.lock();
        let due = state.waiting.next();
        ports.into_iter().for_each(|port| drain(self, &mut state, port, BACKLOG_MAX));
        if state.waiting.next() != due {
            self.wake();
        }
        state
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

/// A running switch; stops when dropped.
pub struct Switch {
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
}

impl Switch {
    /// Makes the hosts of `nodes` nodes and connects them, with the kernel's shortcut if there is one. The calling thread's network
    /// namespace becomes the clients' host.
    pub fn build(nodes: u16, seed: u64) -> io::Result<(Hosts, Self)> {
        let (hosts, (ports, shortcut)) =
            Hosts::connected(nodes, |cables| Ok((open_ports(cables)?, Shortcut::new(cables).ok())))?;
        let switch = Self::start(ports, seed)?;
        let mut state = switch.shared.lock();
        state.shortcut = shortcut;
        state.open_shortcuts();
        drop(state);
        Ok((hosts, switch))
    }

    /// `Err` if the rules do not hold any more.
    pub(crate) fn health(&self) -> Result<(), ControlError> {
        if self.thread.as_ref().is_none_or(JoinHandle::is_finished) {
            return Err(ControlError::Failed("the switch has stopped".into()));
        }
        self.shared.lock().failure.clone().map_or(Ok(()), |why| Err(ControlError::Failed(why)))
    }

    /// Connects the ports (the clients' first) with every link passing, and no shortcut. Link shaping is drawn from `seed`.
    pub fn start(ports: Vec<Port>, seed: u64) -> io::Result<Self> {
        // SAFETY: a plain eventfd call.
        let fd = unsafe { libc::eventfd(0, libc::EFD_CLOEXEC | libc::EFD_NONBLOCK) };
        if fd < 0 {
            return Err(io::Error::last_os_error());
        }
        // SAFETY: the descriptor is new and belongs to nobody else.
        let wakeup = unsafe { File::from_raw_fd(fd) };
        let state = State {
            matrix: Matrix::new(ports.len()),
            waiting: DelayedFrames::default(),
            random: ChaCha8Rng::seed_from_u64(seed),
            errors: SwitchErrors::default(),
            capture: None,
            tap: None,
            shortcut: None,
            failure: None,
            buffer: vec![0; FRAME_MAX],
            is_stopping: false,
        };
        let shared = Arc::new(Shared { ports, state: Mutex::new(state), wakeup });
        let for_thread = Arc::clone(&shared);
        let thread = spawn::thread("switch", move || forward(&for_thread))?;
        Ok(Self { shared, thread: Some(thread) })
    }

    /// Writes all frames from now on to a new pcapng file, with what became of them; see `capture.rs`. What the harness itself
    /// asks nodes is left out.
    pub fn capture(&self, path: &Path) -> io::Result<()> {
        let capture = Capture::create(path, self.shared.ports.len())?;
        let mut state = self.shared.lock();
        state.capture = Some(capture);
        state.close_shortcuts();
        drop(state);
        self.health().map_err(io::Error::other)
    }

    /// Hands what was captured so far to the operating system.
    pub fn flush_capture(&self) -> io::Result<()> {
        self.shared.lock().capture.as_mut().map_or(Ok(()), Capture::flush)
    }

    /// The transmissions between nodes since the last call. The first call starts to note them, and takes the links between nodes
    /// off the shortcut for good.
    pub fn transmissions(&self) -> Result<Vec<Transmission>, ControlError> {
        let mut state = self.shared.lock();
        if let Some(tap) = &mut state.tap {
            return Ok(tap.take());
        }
        state.tap = Some(Tap::default());
        state.close_shortcuts();
        drop(state);
        self.health().map(|()| Vec::new())
    }

    /// Replaces the rules of these links at one instant, and returns it.
    pub fn set_links(&self, rules: &[(Link, LinkRule)]) -> Result<Instant, ControlError> {
        let mut state = self.shared.caught_up(0..self.shared.ports.len());
        let changed = state.matrix.set(rules)?;
        state.close_shortcuts();
        for (from, to) in changed {
            if state.matrix.rule(from, to).holds() {
                continue;
            }
            for bytes in state.waiting.take(from, to) {
                match state.matrix.rule(from, to) {
                    LinkRule::Drop => {
                        state.matrix.count_vanished(from, to);
                        state.note(&bytes, Note::LostOnTheWay);
                    }
                    LinkRule::Pass | LinkRule::Shape(_) => {
                        self.shared.send(to, &bytes, &mut state.errors);
                        state.note(&bytes, Note::Late);
                    }
                }
            }
        }
        let effective = Instant::now();
        state.open_shortcuts();
        drop(state);
        self.health().map(|()| effective)
    }

    /// From now on the host of this node sends nothing of the connections that it has, but resets: it has lost power, and its
    /// kernel's queues are gone.
    pub fn lost_power(&self, node: NodeId) {
        let mut state = self.shared.lock();
        state.matrix.lost_power(node);
        state.close_shortcuts();
    }

    /// The rule and the counters of a link; of one that does not exist, the defaults.
    pub fn link(&self, link: Link) -> (LinkRule, LinkStats) {
        let ports = (port_number(link.from), port_number(link.to));
        let mut state = self.shared.caught_up([ports.0]);
        let (rule, mut stats) = state.matrix.get(link);
        for (way, count) in [(Way::Pass, &mut stats.passed), (Way::Drop, &mut stats.dropped)] {
            match state.shortcut.as_mut().map_or(Ok(0), |shortcut| shortcut.frames((way, ports))) {
                Ok(frames) => *count += frames,
                Err(error) => tracing::warn!("the kernel does not tell about the link {link:?}: {error}"),
            }
        }
        (rule, stats)
    }

    /// How many frames of a link the kernel has carried, without the switch's thread. `None` if this kernel has no shortcut.
    pub fn frames_on_shortcut(&self, link: Link) -> Option<io::Result<u64>> {
        self.frames_in_kernel(Way::Pass, link)
    }

    /// How many frames of a link the kernel has dropped, without the switch's thread. `None` if this kernel has no shortcut.
    pub fn frames_dropped_on_shortcut(&self, link: Link) -> Option<io::Result<u64>> {
        self.frames_in_kernel(Way::Drop, link)
    }

    fn frames_in_kernel(&self, way: Way, link: Link) -> Option<io::Result<u64>> {
        let ports = (port_number(link.from), port_number(link.to));
        self.shared.lock().shortcut.as_mut().map(|shortcut| shortcut.frames((way, ports)))
    }

    /// The errors of the network so far.
    pub fn troubles(&self) -> SwitchErrors {
        let mut state = self.shared.lock();
        state.errors.overruns += self.shared.ports.iter().map(Port::overruns).sum::<u64>();
        state.errors
    }
}

impl Drop for Switch {
    fn drop(&mut self) {
        self.shared.lock().is_stopping = true;
        self.shared.wake();
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// The switch's thread: until told to stop, takes frames up and passes them on.
fn forward(shared: &Shared) {
    let ports = &shared.ports;
    let readable = |fd| libc::pollfd { fd, events: libc::POLLIN, revents: 0 };
    let mut fds: Vec<libc::pollfd> = ports.iter().map(|port| readable(port.as_raw_fd())).collect();
    fds.push(readable(shared.wakeup.as_raw_fd()));
    loop {
        let timeout = release(shared);
        let timeout = timeout.map(|timeout| libc::timespec {
            tv_sec: timeout.as_secs() as _,
            tv_nsec: timeout.subsec_nanos().into(),
        });
        let timeout = timeout.as_ref().map_or(std::ptr::null(), std::ptr::from_ref);
        // SAFETY: `fds` is valid for its length and `timeout` null or valid during the call; no signal mask is given.
        if unsafe { libc::ppoll(fds.as_mut_ptr(), fds.len() as libc::nfds_t, timeout, std::ptr::null()) } < 0
        {
            continue;
        }
        if fds[ports.len()].revents != 0 {
            // Reading resets the eventfd.
            let _ = (&shared.wakeup).read(&mut [0; 8]);
            if shared.lock().is_stopping {
                return;
            }
        }
        for (number, port) in fds[..ports.len()].iter().enumerate() {
            if port.revents != 0 {
                drain(shared, &mut shared.lock(), number, BATCH);
            }
        }
    }
}

/// Sends the frames whose time has come, and returns how long the next one has to wait.
fn release(shared: &Shared) -> Option<Duration> {
    let mut state = shared.lock();
    send_due(shared, &mut state);
    state.waiting.next().map(|due| due.saturating_duration_since(Instant::now()))
}

fn send_due(shared: &Shared, state: &mut State) {
    while let Some((to, bytes)) = state.waiting.due(Instant::now()) {
        shared.send(to, &bytes, &mut state.errors);
        state.note(&bytes, Note::Late);
    }
}

/// Judges the frames that wait at a port, up to `most`.
fn drain(shared: &Shared, state: &mut State, number: usize, most: usize) {
    let Some(port) = shared.ports.get(number) else { return };
    let mut buffer = std::mem::take(&mut state.buffer);
    for _ in 0..most {
        let Some(length) = port.receive(&mut buffer) else { break };
        let Some(frame) = Frame::parse(number, &buffer[..length]) else { continue };
        let now = Instant::now();
        let State { matrix, random, tap, .. } = &mut *state;
        let decision = decide(&frame, matrix, now, random);
        if let Some(tap) = tap
            && let Some(transmission) = frame.between_nodes(decision, now)
        {
            tap.note(transmission, frame.segment.as_ref());
        }
        match decision {
            FrameDecision::Drop => state.note(&buffer[..length], Note::Lost),
            FrameDecision::Pass(to) => {
                shared.send(to, &buffer[..length], &mut state.errors);
                state.note(&buffer[..length], Note::None);
            }
            FrameDecision::Reset(segment) => {
                state.note(&buffer[..length], Note::Reset);
                let resets = connections::resets(&buffer[..length], &segment).into_iter().flatten();
                for (bytes, port) in resets.zip([frame.to, frame.from]) {
                    shared.send(port, &bytes, &mut state.errors);
                    state.note(&bytes, Note::MadeUp);
                }
            }
            FrameDecision::Held(delivery) => {
                send_shaped(shared, state, &frame, delivery, &buffer[..length], Note::None);
            }
            FrameDecision::Shaped(to, delivery) => {
                let bytes = &mut buffer[..length];
                let changed = delivery.corrupted && shaping::corrupt(&mut bytes[VNET_HEADER..], random);
                if changed {
                    matrix.count_corrupted(frame.from, to);
                }
                let note = if changed { Note::Corrupt } else { Note::None };
                send_shaped(shared, state, &frame, delivery, &buffer[..length], note);
            }
        }
    }
    state.buffer = buffer;
}

/// Sends a frame over a shaped link: now or later, once or twice.
fn send_shaped(
    shared: &Shared,
    state: &mut State,
    frame: &Frame,
    delivery: Delivery,
    bytes: &[u8],
    note: Note,
) {
    for _ in 0..=usize::from(delivery.twice) {
        if delivery.due <= Instant::now() {
            // Those before it on the same line may be due and not sent yet.
            send_due(shared, state);
            shared.send(frame.to, bytes, &mut state.errors);
            state.note(bytes, note);
        } else if !state.waiting.add(delivery.due, (frame.from, frame.to), bytes) {
            state.matrix.count_vanished(frame.from, frame.to);
            state.note(bytes, Note::Lost);
        }
    }
}
