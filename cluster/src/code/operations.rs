//! Recognises the locks, unlocks and writes in machine code, because races lie next to them.
//!
//! It goes by the names of callees and by atomic instructions, so it can be wrong. That only shifts where threads are stalled.

use std::collections::HashMap;

use iced_x86::{Instruction, Mnemonic, OpKind};
use object::{Object, ObjectSymbol, ObjectSymbolTable, RelocationTarget};

use super::decode::{Text, branch_target};
use super::symbols::Symbol;
use super::{Elf, names};

const WRITES: [&str; 5] = ["write", "writev", "pwrite", "pwrite64", "write_all"];
/// The beginnings of the names of functions that make data durable, or wake another thread.
const PUBLISHING: &str =
    "fsync fdatasync sync flush save persist commit rename chansend selectgo broadcast signal notify";
/// A call can reach its function through a wrapper that ends in a jump, and then through a stub of the linker.
const JUMPS_MAX: usize = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operation {
    Lock,
    Unlock,
    /// A write, a sync or a message to another thread. Others can see its effect before the step that belongs to it.
    Publish,
}

/// The operations of a program's callees, by the addresses of the functions and of the pointers that the loader sets to them.
#[derive(Debug, Default)]
pub(super) struct Operations(HashMap<u64, Operation>);

impl Operations {
    pub(super) fn of(file: &Elf<'_>, symbols: &[Symbol<'_>]) -> Self {
        let mut known = HashMap::new();
        known.extend(symbols.iter().filter_map(|one| Some((one.range.start, of_name(&one.name)?))));
        let imported = |index| file.dynamic_symbol_table()?.symbol_by_index(index).ok()?.name().ok();
        for (pointer, relocation) in file.dynamic_relocations().into_iter().flatten() {
            let operation = match relocation.target() {
                RelocationTarget::Symbol(index) => {
                    imported(index).and_then(|name| of_name(&names::of_symbol(name)))
                }
                _ => known.get(&relocation.addend().cast_unsigned()).copied(),
            };
            known.extend(operation.map(|operation| (pointer, operation)));
        }
        Self(known)
    }

    /// Go and Rust inline their mutexes. Both lock with a compare-and-swap. Go unlocks with an addition, and Rust with a swap.
    pub(super) fn of_instruction(&self, instruction: &Instruction, text: &Text) -> Option<Operation> {
        match instruction.mnemonic() {
            Mnemonic::Cmpxchg if instruction.has_lock_prefix() => Some(Operation::Lock),
            Mnemonic::Xadd if instruction.has_lock_prefix() => Some(Operation::Unlock),
            Mnemonic::Xchg if instruction.op0_kind() == OpKind::Memory => Some(Operation::Unlock),
            Mnemonic::Call => {
                let next = |address: &u64| destination(&text.first_jump(*address)?);
                let mut route = std::iter::successors(destination(instruction), next).take(1 + JUMPS_MAX);
                route.find_map(|address| self.0.get(&address).copied())
            }
            _ => None,
        }
    }
}

/// The target of a direct call or jump, or the address of the pointer that an indirect one reads.
fn destination(branch: &Instruction) -> Option<u64> {
    branch_target(branch).or(branch.is_ip_rel_memory_operand().then(|| branch.ip_rel_memory_address()))
}

fn of_name(function: &str) -> Option<Operation> {
    let name = function.rsplit(['.', ':']).next()?.to_ascii_lowercase();
    let name = name.trim_start_matches('_').trim_start_matches("pthread_cond_");
    let is_of_lock = name.match_indices("lock").any(|(at, _)| !name[..at].ends_with(['b', 'c']));
    if is_of_lock && !name.ends_with("locked") {
        // The destructor of a guard in C++ unlocks.
        return Some(if name.contains("unlock") || name.starts_with('~') {
            Operation::Unlock
        } else {
            Operation::Lock
        });
    }
    let publishes = WRITES.contains(&name) || PUBLISHING.split(' ').any(|start| name.starts_with(start));
    publishes.then_some(Operation::Publish)
}
