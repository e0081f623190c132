//! Finds the sites in the machine code of a function.
//!
//! Invariant: a body that may contain data has no sites. It is trusted only if it decodes to its very end, and if each jump within it
//! lands on an instruction.

use std::ops::Range;

use iced_x86::{Decoder, DecoderOptions, Instruction, Mnemonic, OpKind};
use object::{Object, ObjectSection, SectionKind};

use super::operations::{Operation, Operations};
use super::{Site, SiteKind};

/// A stub or a wrapper jumps to its function within this many bytes.
const STUB_BYTES: u64 = 16;

/// The executable sections of a program, each with its address.
#[derive(Debug)]
pub(super) struct Text(Vec<(u64, Vec<u8>)>);

impl Text {
    #[cfg(test)]
    pub(super) fn new(sections: Vec<(u64, Vec<u8>)>) -> Self {
        Self(sections)
    }

    pub(super) fn of<'a>(file: &impl Object<'a>) -> Self {
        let sections = file.sections().filter(|section| section.kind() == SectionKind::Text);
        Self(
            sections.filter_map(|section| Some((section.address(), section.data().ok()?.to_vec()))).collect(),
        )
    }

    /// The addresses at which this byte stands.
    pub(super) fn find(&self, wanted: u8) -> impl Iterator<Item = u64> {
        let bytes =
            self.0.iter().flat_map(|(start, bytes)| (0..).map(|at| start.wrapping_add(at)).zip(bytes));
        bytes.filter(move |(_, byte)| **byte == wanted).map(|(address, _)| address)
    }

    pub(super) fn bytes(&self, range: &Range<u64>) -> Option<&[u8]> {
        self.0.iter().find_map(|(start, bytes)| {
            let offset = |address: u64| usize::try_from(address.checked_sub(*start)?).ok();
            bytes.get(offset(range.start)?..offset(range.end)?)
        })
    }

    /// The entry of a body, its calls, its atomic operations, and the instructions after its unlocks and writes.
    pub(super) fn sites(&self, body: &Range<u64>, operations: &Operations) -> Vec<Site> {
        let mut sites = Vec::new();
        // The order of the code stands in for the order of execution.
        let mut has_unlocked = false;
        let mut published_at = None;
        for instruction in
            self.instructions(body).iter().filter(|instruction| instruction.mnemonic() != Mnemonic::Int3)
        {
            let operation = operations.of_instruction(instruction, self);
            let is_tail_call = instruction.mnemonic() == Mnemonic::Jmp
                && destination(instruction).is_some_and(|to| !body.contains(&to));
            let is_site = instruction.ip() == body.start
                || instruction.mnemonic() == Mnemonic::Call
                || is_tail_call
                || instruction.has_lock_prefix()
                || operation.is_some();
            let kind = match operation {
                Some(Operation::Lock) if has_unlocked => SiteKind::BetweenLocks,
                _ if operation == Some(Operation::Lock) || published_at.is_some() => {
                    SiteKind::NearLockOrWrite
                }
                _ => SiteKind::Other,
            };
            if let Some(source_address) = is_site.then_some(instruction.ip()).or(published_at) {
                sites.push(Site {
                    address: instruction.ip(),
                    source_address,
                    kind,
                    line: None,
                    inlined_into: None,
                });
            }
            published_at =
                operation.filter(|operation| *operation != Operation::Lock).map(|_| instruction.ip());
            if operation.is_some_and(|operation| operation != Operation::Publish) {
                has_unlocked = operation == Some(Operation::Unlock);
            }
        }
        sites
    }

    /// Whether a body begins with an instruction that can take a breakpoint.
    pub(super) fn has_entry(&self, body: &Range<u64>) -> bool {
        self.instructions(body).first().is_some_and(|first| first.mnemonic() != Mnemonic::Int3)
    }

    /// The jump with which the code at this address hands over to another function, if it only loads registers before that.
    pub(super) fn first_jump(&self, address: u64) -> Option<Instruction> {
        let is_preparation = |instruction: &Instruction| {
            matches!(instruction.mnemonic(), Mnemonic::Endbr64 | Mnemonic::Mov | Mnemonic::Lea)
        };
        self.decode_at(address)
            .find(|instruction| !is_preparation(instruction))
            .filter(|instruction| instruction.mnemonic() == Mnemonic::Jmp)
    }

    /// The first few instructions from an address on.
    pub(super) fn decode_at(&self, address: u64) -> impl Iterator<Item = Instruction> {
        let bytes =
            (1..=STUB_BYTES).rev().find_map(|length| self.bytes(&(address..address.checked_add(length)?)));
        Decoder::with_ip(64, bytes.unwrap_or_default(), address, DecoderOptions::NONE).into_iter()
    }

    /// The addresses that a body calls directly.
    pub(super) fn callees(&self, body: &Range<u64>) -> Vec<u64> {
        let instructions = self.instructions(body);
        instructions
            .iter()
            .filter(|instruction| instruction.mnemonic() == Mnemonic::Call)
            .filter_map(branch_target)
            .collect()
    }

    fn instructions(&self, body: &Range<u64>) -> Vec<Instruction> {
        let bytes = self.bytes(body).unwrap_or_default();
        let all: Vec<Instruction> =
            Decoder::with_ip(64, bytes, body.start, DecoderOptions::NONE).into_iter().collect();
        let is_start = |address: u64| all.binary_search_by_key(&address, Instruction::ip).is_ok();
        let mut jumps = all.iter().filter_map(branch_target).filter(|target| body.contains(target));
        let is_code = !all.iter().any(Instruction::is_invalid) && jumps.all(is_start);
        if is_code { all } else { Vec::new() }
    }
}

/// The target of a direct call or jump, or the address of the pointer that an indirect one reads.
pub(super) fn destination(branch: &Instruction) -> Option<u64> {
    let is_indirect =
        matches!(branch.mnemonic(), Mnemonic::Call | Mnemonic::Jmp) && branch.is_ip_rel_memory_operand();
    branch_target(branch).or(is_indirect.then(|| branch.ip_rel_memory_address()))
}

fn branch_target(instruction: &Instruction) -> Option<u64> {
    (instruction.op0_kind() == OpKind::NearBranch64).then(|| instruction.near_branch_target())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kinds(code: &[u8]) -> Vec<(u64, SiteKind)> {
        let text = Text::new(vec![(100, code.to_vec())]);
        let sites = text.sites(&(100..100 + code.len() as u64), &Operations::default());
        sites.into_iter().map(|site| (site.address, site.kind)).collect()
    }

    fn sites(code: &[u8]) -> Vec<u64> {
        kinds(code).into_iter().map(|(address, _)| address).collect()
    }

    #[test]
    fn a_lock_after_an_unlock_is_the_likeliest_site_of_a_race() {
        use SiteKind::*;
        // lock cmpxchg [rdi], ecx; xchg [rdi], eax; nop; nop; lock cmpxchg [rdi], ecx; ret
        let code = b"\xf0\x0f\xb1\x0f\x87\x07\x90\x90\xf0\x0f\xb1\x0f\xc3";
        assert_eq!(
            kinds(code),
            [(100, NearLockOrWrite), (104, Other), (106, NearLockOrWrite), (108, BetweenLocks)]
        );
    }

    #[test]
    fn the_entry_calls_and_atomic_operations_are_sites() {
        // push rbp; mov eax, 0xe8e8e8e8; call; lock inc [rdi]; xchg [rdi], eax; xchg ax, ax; ret
        let code = b"\x55\xb8\xe8\xe8\xe8\xe8\xe8\x00\x10\x00\x00\xf0\xff\x07\x87\x07\x66\x90\xc3";
        assert_eq!(sites(code), [100, 106, 111, 114, 116]);
    }

    #[test]
    fn a_body_that_may_have_data_has_no_sites() {
        // A call that the end of the body cuts, and a jump over a byte that looks like the beginning of a call.
        assert_eq!(sites(b"\x55\xe8\x00\x10"), [0; 0]);
        assert_eq!(sites(b"\xeb\x01\xe8\x90\x90\x90\x90\xc3"), [0; 0]);
    }
}
