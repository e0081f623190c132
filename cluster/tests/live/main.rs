//! The tests that enter a sandbox, one module for each subject. A test is named `SUBJECT::SCENE::as_USER`.
//! `cargo test --workspace --test live` runs them.
//!
//! Only a process with one thread can enter a sandbox. The usual test harness has more, so `runner` takes its place.

mod common;
mod hosts;
mod runner;

mod clock;
mod control;
mod disk;
mod limits;
mod links;
mod network;
mod processes;
mod watched;

const SUBJECTS: &[runner::Subject] = &[
    ("clock", clock::SCENES),
    ("control", control::SCENES),
    ("disk", disk::SCENES),
    ("limits", limits::SCENES),
    ("links", links::SCENES),
    ("network", network::SCENES),
    ("processes", processes::SCENES),
    ("watched", watched::SCENES),
];

fn main() -> std::process::ExitCode {
    let args: Vec<String> = std::env::args().skip(1).collect();
    match args.as_slice() {
        [flag, what] if flag == "--probe" => clock::probe(what),
        [flag, name, directory] if flag == "--play" => {
            runner::play_inside(SUBJECTS, name, directory.as_ref())
        }
        _ => runner::run(SUBJECTS),
    }
}
