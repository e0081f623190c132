//! The faults that `hunt --with` adds.

use std::str::FromStr;

use suite::{FaultPlan, Suite};
use util::suggest::one_of;

/// A fault that a hunt draws on request, because consensus does not promise to survive it, or because it may be unfair to the store.
/// Stalls are optional because other faults find more in the same time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OptionalFault {
    BitRot,
    LostFiles,
    NewAddress,
    StallThread,
}

impl OptionalFault {
    const ALL: [Self; 4] = [Self::BitRot, Self::LostFiles, Self::NewAddress, Self::StallThread];
    /// The optional faults that damage files. `DAMAGING_FAULT` names the fault that injects them.
    pub(super) const DAMAGE: [Self; 2] = [Self::BitRot, Self::LostFiles];
    pub(super) const DAMAGING_FAULT: &str = "data-damage";

    /// The kind of damage that an episode does. None has both.
    pub(super) fn damage_in(suite: &Suite) -> Option<Self> {
        let mut uses = suite.faults.iter().flat_map(FaultPlan::uses);
        let damage = uses.find(|used| used.fault == Self::DAMAGING_FAULT)?;
        match nemesis::settings::words(&damage.settings, "how").ok()?[..] {
            ["flip-bits"] => Some(Self::BitRot),
            ["delete-file" | "wipe"] => Some(Self::LostFiles),
            _ => None,
        }
    }

    /// The name of the fault on the command line and in the grammar.
    pub fn name(self) -> &'static str {
        match self {
            Self::BitRot => "bit-rot",
            Self::LostFiles => "lost-files",
            Self::NewAddress => "new-address",
            Self::StallThread => nemesis::faults::STALL_THREAD,
        }
    }
}

impl FromStr for OptionalFault {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let found = Self::ALL.into_iter().find(|fault| fault.name() == name);
        found.ok_or_else(|| format!("expected {}", one_of(&Self::ALL.map(Self::name))))
    }
}
