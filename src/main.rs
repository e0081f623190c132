//! The `raftcheck` command. Everything is in the library; see `docs/architecture.md`.

use util::allocator::Allocator;

#[global_allocator]
static ALLOCATOR: Allocator = Allocator;

fn main() -> std::process::ExitCode {
    raftcheck::cli::main().into()
}
