//! The faults that `hunt --with` adds.

use std::str::FromStr;

use stores::facts::{Addressing, Keeps};
use suite::{FaultPlan, Suite};
use util::exit::Failure;
use util::suggest::one_of;

use super::subject::{FaultSource, Subject, can_spare_a_node};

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

    /// Why a hunt of `subject` cannot draw this fault, or `None` if it can.
    fn obstacle(self, subject: &Subject) -> Option<&'static str> {
        let facts = subject.suite().system.facts();
        let has_minority = |nodes: &u16| can_spare_a_node(&facts, *nodes);
        if subject.faults != FaultSource::Patterns {
            Some("a suite brings its own faults. Hunt a store instead")
        } else if self == Self::StallThread {
            None
        } else if facts.keeps == Keeps::Nothing {
            Some("the store file says `keeps: nothing`, so no node is restarted")
        } else if self == Self::NewAddress {
            (facts.addressing == Addressing::Fixed).then_some(
                "give the members by host name, as in `members: \"{name}:7000\"`, and use no image",
            )
        } else {
            (!subject.sizes.iter().any(has_minority)).then_some(
                "only a minority is damaged, which needs at least 3 nodes in each role, and no shards",
            )
        }
    }
}

impl Subject {
    /// Whether the reducer may stall threads to bring a finding back. The bundled stores need `--with` for that, because their
    /// program is mostly the harness.
    pub fn allows_stalls(&self) -> bool {
        let is_left_out = self.without.iter().any(|name| name == OptionalFault::StallThread.name());
        let is_wanted = self.store.has_file() || self.with.contains(&OptionalFault::StallThread);
        self.faults == FaultSource::Patterns && is_wanted && !is_left_out
    }

    /// Lets some episodes draw these faults. Call it after the number of nodes is fixed.
    pub fn include(&mut self, faults: &[OptionalFault]) -> Result<(), Failure> {
        for fault in faults {
            if let Some(why) = fault.obstacle(self) {
                return Err(Failure::usage(format!("--with {} is not possible: {why}", fault.name())));
            }
        }
        self.with = faults.to_vec();
        Ok(())
    }
}

impl FromStr for OptionalFault {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let found = Self::ALL.into_iter().find(|fault| fault.name() == name);
        found.ok_or_else(|| format!("expected {}", one_of(&Self::ALL.map(Self::name))))
    }
}
