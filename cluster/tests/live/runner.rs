//! Plays the scenes as tests.
//!
//! Each scene is played in processes of its own (this executable again). If the caller is root, it is played as an
//! ordinary user, unless it says otherwise. No scene needs a quiet machine, so several play at once.

use std::os::unix::fs::{PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::sync::Arc;
use std::time::Instant;

use cluster::sandbox::{self, Entered};
use tempfile::TempDir;
use testkit::not_tested;

use crate::common::{POLL_INTERVAL, TIMEOUT};

/// A user's name in the names of tests, and the id to change to.
type User = (&'static str, Option<u32>);

const CALLER: User = ("caller", None);
/// The user that stands for all ordinary ones.
const NOBODY: User = ("nobody", Some(65534));

/// The variable that names an executable with the subcommands `node` and `node-edit`.
const BUNDLED: &str = "RAFTCHECK_PROGRAM";

/// The file in which a scene that plays inside says what it has not tested.
const SKIPPED: &str = "not-tested";

/// How many scenes are played at once.
const THREADS: usize = 4;

/// The name of a module, and its scenes.
pub(crate) type Subject = (&'static str, &'static [Scene]);

pub(crate) struct Scene {
    name: &'static str,
    play: Play,
    /// Who plays it if the caller is root.
    users: &'static [User],
}

enum Play {
    Inside(fn(&Path)),
    Outside(fn(&Stage)),
    Actor(fn(&Path)),
}

impl Scene {
    /// A test that plays as pid 1 of a sandbox, with a directory to write to.
    pub(crate) const fn inside(name: &'static str, play: fn(&Path)) -> Self {
        Self { name, play: Play::Inside(play), users: &[NOBODY] }
    }

    /// A test that stays outside, and starts actors.
    pub(crate) const fn outside(name: &'static str, play: fn(&Stage)) -> Self {
        Self { name, play: Play::Outside(play), users: &[NOBODY] }
    }

    /// No test by itself. It plays in a sandbox when an outside scene of its subject asks for it.
    pub(crate) const fn actor(name: &'static str, play: fn(&Path)) -> Self {
        Self { name, play: Play::Actor(play), users: &[NOBODY] }
    }

    /// Marks a scene that root plays itself, because many hosts keep `/dev/fuse` from other users.
    pub(crate) const fn needs_fuse(self) -> Self {
        Self { users: &[CALLER], ..self }
    }

    /// Marks a scene about the sandbox itself, which root enters in another way.
    pub(crate) const fn also_as_root(self) -> Self {
        Self { users: &[CALLER, NOBODY], ..self }
    }
}

/// The setup with which an outside scene starts its actors.
pub(crate) struct Stage<'a> {
    programs: &'a Programs,
    subject: &'static str,
    user: Option<u32>,
    /// A directory that the actor's user can write to; its name is unique on this host.
    pub(crate) directory: PathBuf,
}

impl Stage<'_> {
    /// A command that plays an actor in a sandbox.
    pub(crate) fn actor(&self, name: &str) -> Command {
        let mut command = Command::new(&self.programs.own);
        command.arg("--play").arg(format!("{}::{name}", self.subject)).arg(&self.directory);
        if let Some(user) = self.user {
            command.uid(user).gid(user);
        }
        if let Some(bundled) = &self.programs.bundled {
            command.env(BUNDLED, bundled);
        }
        command
    }

    /// The user that actors run as.
    pub(crate) fn user(&self) -> u32 {
        self.user.unwrap_or_else(|| nix::unistd::getuid().as_raw())
    }
}

/// Copies of the executables. The ordinary user may not be able to reach the place where cargo puts them.
struct Programs {
    own: PathBuf,
    /// The program `raftcheck`, which `cargo test --workspace --test live` builds before any test starts. `None` if
    /// the environment names another program, or if only this package was built.
    bundled: Option<PathBuf>,
    _directory: TempDir,
}

impl Programs {
    fn copy() -> Self {
        let directory = open_directory();
        let copy = |from: &Path, name: &str| {
            let to = directory.path().join(name);
            std::fs::hard_link(from, &to)
                .or_else(|_| std::fs::copy(from, &to).map(drop))
                .expect("a copy of a program");
            to
        };
        let own = std::env::current_exe().expect("the current executable");
        let built = own.ancestors().map(|folder| folder.join("raftcheck")).find(|built| built.is_file());
        let built = built.filter(|_| std::env::var_os(BUNDLED).is_none());
        Self {
            own: copy(&own, "program"),
            bundled: built.map(|built| copy(&built, "node")),
            _directory: directory,
        }
    }
}

/// A temporary directory that every user can read.
fn open_directory() -> TempDir {
    let directory =
        tempfile::Builder::new().prefix("raftcheck-scene-").tempdir().expect("a temporary directory");
    std::fs::set_permissions(directory.path(), PermissionsExt::from_mode(0o755)).expect("chmod");
    directory
}

/// The bundled store, for the scenes with real nodes of it; without it they say that nothing is tested.
pub(crate) fn bundled_node() -> Option<PathBuf> {
    let named = std::env::var_os(BUNDLED).map(PathBuf::from);
    if named.is_none() {
        not_tested(format!("{BUNDLED} names no executable with the subcommand `node`"));
    }
    named
}

/// A scene with its full name and its subject.
type NamedScene = (String, &'static str, &'static Scene);

fn all(subjects: &'static [Subject]) -> impl Iterator<Item = NamedScene> {
    subjects.iter().flat_map(|&(subject, scenes)| {
        scenes.iter().map(move |scene| (format!("{subject}::{}", scene.name), subject, scene))
    })
}

/// Plays the scenes that the arguments select.
pub(crate) fn run(subjects: &'static [Subject]) -> ExitCode {
    let is_root = nix::unistd::geteuid().is_root();
    let programs = Arc::new(Programs::copy());
    let mut tests = Vec::new();
    for (name, subject, scene) in all(subjects).filter(|(.., scene)| !matches!(scene.play, Play::Actor(_))) {
        let users = if is_root { scene.users } else { &[CALLER] };
        for &(who, user) in users {
            let programs = Arc::clone(&programs);
            let play = move || play_once(&programs, subject, scene, user);
            tests.push(testkit::trial(format!("{name}::as_{who}"), play));
        }
    }
    testkit::run(tests, THREADS)
}

fn play_once(programs: &Programs, subject: &'static str, scene: &Scene, user: Option<u32>) {
    let outer = open_directory();
    let directory = outer.path().join("stage");
    std::fs::create_dir(&directory).expect("a directory");
    chown(&directory, user, user).expect("chown");
    let stage = Stage { programs, subject, user, directory };
    match scene.play {
        Play::Outside(play) => play(&stage),
        _ => run_to_success(&stage, scene.name),
    }
    if let Ok(why) = std::fs::read_to_string(stage.directory.join(SKIPPED)) {
        testkit::unsupported(why);
    }
}

/// Runs an actor. One that hangs is killed, and its sandbox dies with it.
fn run_to_success(stage: &Stage, name: &str) {
    let mut actor = stage.actor(name).spawn().expect("the actor starts");
    let deadline = Instant::now() + 5 * TIMEOUT;
    while actor.try_wait().expect("wait").is_none() && Instant::now() < deadline {
        std::thread::sleep(POLL_INTERVAL);
    }
    actor.kill().expect("kill");
    let status = actor.wait().expect("wait");
    assert!(status.success(), "the scene failed or hung: {status}{}", node_errors(&stage.directory));
}

/// The last lines that each node wrote to its standard error. The directory is deleted after the test, so a rare failure
/// in CI leaves no other trace of why a node exited.
fn node_errors(directory: &Path) -> String {
    const LINES: usize = 10;
    let mut text = String::new();
    for node in std::fs::read_dir(directory.join("run/nodes")).into_iter().flatten().flatten() {
        let log = std::fs::read(node.path().join("stderr.log")).unwrap_or_default();
        let log = String::from_utf8_lossy(&log);
        for line in log.lines().skip(log.lines().count().saturating_sub(LINES)) {
            text += &format!("\n{}: {line}", node.file_name().to_string_lossy());
        }
    }
    text
}

/// Enters a sandbox and plays the scene of this full name there.
pub(crate) fn play_inside(subjects: &'static [Subject], name: &str, directory: &Path) -> ExitCode {
    match sandbox::enter() {
        Ok(Entered::Inside) => {}
        Ok(Entered::Outer(ended)) => return ExitCode::from(ended.code()),
        Err(error) => {
            eprintln!("{error}");
            return ExitCode::from(70);
        }
    }
    let (.., scene) = all(subjects).find(|(full, ..)| full == name).expect("a scene of this name");
    let (Play::Inside(play) | Play::Actor(play)) = scene.play else { panic!("{name} does not play inside") };
    let skipped = testkit::skipped_by(|| play(directory));
    if !skipped.is_empty() {
        std::fs::write(directory.join(SKIPPED), skipped.join("; ")).expect("the stage can be written");
    }
    ExitCode::SUCCESS
}
