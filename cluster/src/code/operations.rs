//! Recognises the locks, unlocks and writes in machine code, because races lie next to them.
//!
//! It goes by the names of callees and by atomic instructions, so it can be wrong. That only shifts where threads are stalled.

use std::collections::HashMap;

use iced_x86::{Instruction, Mnemonic, OpKind};
use object::{Object, ObjectSection, ObjectSymbol, ObjectSymbolTable, RelocationTarget};

use super::decode::{Text, destination};
use super::symbols::Symbol;
use super::{Elf, names};

const WRITES: [&str; 5] = ["write", "writev", "pwrite", "pwrite64", "write_all"];
/// The beginnings of the names of functions that make data durable, or wake another thread.
const PUBLISHING: &str =
    "fsync fdatasync sync flush save persist commit rename chansend selectgo broadcast signal notify";
/// The longest route of a call: a wrapper that ends in a jump, a stub of the linker, its pointer, and the function.
const ROUTE_MAX: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operation {
    Lock,
    Unlock,
    /// A write, a sync or a message to another thread. Others can see its effect before the step that belongs to it.
    Publish,
}

/// What the calls in a program lead to.
#[derive(Debug, Default)]
pub(super) struct Operations {
    /// By the address of a function, or of the pointer that the loader sets to it.
    by_address: HashMap<u64, Operation>,
    /// The pointers in the global offset table that lead into this file, each with its value.
    pointers: HashMap<u64, u64>,
}

impl Operations {
    pub(super) fn new(file: &Elf<'_>, symbols: &[Symbol<'_>]) -> Self {
        let mut known = Self::default();
        known
            .by_address
            .extend(symbols.iter().filter_map(|symbol| Some((symbol.range.start, of_name(&symbol.name)?))));
        let tables = [".got", ".got.plt"].into_iter().filter_map(|name| file.section_by_name(name));
        let tables = Vec::from_iter(
            tables.map(|section| section.address()..section.address().saturating_add(section.size())),
        );
        let relocations = file.dynamic_relocations().into_iter().flatten();
        for (pointer, relocation) in
            relocations.filter(|(at, _)| tables.iter().any(|table| table.contains(at)))
        {
            let RelocationTarget::Symbol(index) = relocation.target() else {
                known.pointers.insert(pointer, relocation.addend().cast_unsigned());
                continue;
            };
            if let Some(symbol) =
                file.dynamic_symbol_table().and_then(|table| table.symbol_by_index(index).ok())
            {
                let operation = of_name(&names::of_symbol(symbol.name().unwrap_or_default()));
                known.by_address.extend(operation.map(|operation| (pointer, operation)));
                known.pointers.extend(symbol.is_definition().then(|| (pointer, symbol.address())));
            }
        }
        known
    }

    /// The addresses that a call or a jump goes through until it reaches its function.
    pub(super) fn route(&self, branch: Instruction, text: &Text) -> impl Iterator<Item = u64> {
        let next =
            move |at: &u64| self.pointers.get(at).copied().or_else(|| destination(&text.first_jump(*at)?));
        std::iter::successors(destination(&branch), next).take(ROUTE_MAX)
    }

    /// Go and Rust inline their mutexes. Both lock with a compare-and-swap. Go unlocks with an addition, and Rust with a swap.
    pub(super) fn of_instruction(&self, instruction: &Instruction, text: &Text) -> Option<Operation> {
        match instruction.mnemonic() {
            Mnemonic::Cmpxchg if instruction.has_lock_prefix() => Some(Operation::Lock),
            Mnemonic::Xadd if instruction.has_lock_prefix() => Some(Operation::Unlock),
            Mnemonic::Xchg if instruction.op0_kind() == OpKind::Memory => Some(Operation::Unlock),
            Mnemonic::Call => self.route(*instruction, text).find_map(|at| self.by_address.get(&at).copied()),
            _ => None,
        }
    }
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
