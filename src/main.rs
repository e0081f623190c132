//! The `raftcheck` command. Everything is in the library; see `docs/architecture.md`.

use allocator as _;

fn main() -> std::process::ExitCode {
    raftcheck::cli::main().into()
}
