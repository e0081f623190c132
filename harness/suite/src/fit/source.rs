//! A file that can be fitted, and the choice of the code that makes its drafts. Only this file asks which kind it is.

use std::sync::Arc;

use super::dialect::{self, Dialect};
use super::{Draft, FitError, Fitter, retarget, rules};
use crate::diagnostics::{Diagnostic, Diagnostics, Problems, SourceSpan};
use crate::scenario::{self, Scenario};
use crate::tree::{self, YamlNode};
use crate::{characters, encoding};

/// An ordinary suite, a portable scenario or a file of rules. Its steps are checked only when it is fitted.
#[derive(Debug)]
pub struct Source {
    /// The name of the file in messages.
    pub file: String,
    /// The text of the file, whatever its encoding was.
    pub text: Arc<str>,
    pub(super) root: YamlNode,
    pub(super) kind: Kind,
    /// What was wrong with its characters. That is reported together with all other mistakes.
    found: Diagnostics,
}

#[derive(Debug)]
pub(super) enum Kind {
    Suite,
    Portable(Scenario),
    /// `defaults` has the sections and procedures that the file lacks.
    Rules {
        defaults: Option<Arc<Source>>,
    },
}

impl Source {
    /// Reads an ordinary suite or a portable scenario.
    pub fn read(file: &str, bytes: &[u8]) -> Result<Self, Problems> {
        let mut source = Self::parse(file, bytes)?;
        if source.root.entry(scenario::SECTION).is_none() {
            return Ok(source);
        }
        match scenario::read_outline(&source.root, &mut source.found) {
            Some(outline) if source.found.is_empty() => Ok(Self { kind: Kind::Portable(outline), ..source }),
            _ => Err(source.into_problems()),
        }
    }

    /// Reads a file of rules. None of its rules may have the name of one in the `others`.
    pub fn read_rules(
        file: &str,
        bytes: &[u8],
        defaults: Option<Arc<Self>>,
        others: &[Arc<Self>],
    ) -> Result<Self, Problems> {
        let mut source = Self::parse(file, bytes)?;
        rules::check(&source.root, others, &mut source.found);
        if source.found.is_empty() {
            Ok(Self { kind: Kind::Rules { defaults }, ..source })
        } else {
            Err(source.into_problems())
        }
    }

    fn parse(file: &str, bytes: &[u8]) -> Result<Self, Problems> {
        let mut found = Diagnostics::default();
        let text = encoding::text(bytes, &mut found);
        let root = if found.is_empty() { tree::parse(&text, &mut found) } else { None };
        let Some(mut root) = root else { return Err(crate::problems(found, file, text, &[])) };
        characters::clean(&mut root, &text, &mut found);
        Ok(Self { file: file.to_owned(), text: text.into(), root, kind: Kind::Suite, found })
    }

    fn into_problems(self) -> Problems {
        crate::problems(self.found, &self.file, self.text.to_string(), &[])
    }

    /// What a portable scenario says about itself.
    pub fn scenario(&self) -> Option<&Scenario> {
        if let Kind::Portable(scenario) = &self.kind { Some(scenario) } else { None }
    }

    /// The cells that a store may take or not. An ordinary suite is fitted whole, and has only `None`.
    pub fn cells(&self) -> Vec<Option<&str>> {
        match &self.kind {
            Kind::Suite => vec![None],
            Kind::Portable(scenario) => {
                scenario.situations.iter().map(|situation| Some(&*situation.cell)).collect()
            }
            Kind::Rules { .. } => self.rules().map(Some).collect(),
        }
    }

    pub(super) fn dialect(&self) -> &'static Dialect {
        match self.kind {
            Kind::Suite => &dialect::SUITE,
            Kind::Portable(_) => &dialect::PORTABLE,
            Kind::Rules { .. } => &dialect::RULES,
        }
    }

    pub(super) fn diagnostics(&self) -> Diagnostics {
        self.found.clone()
    }

    /// Where everything that the file does not say itself is shown.
    pub(super) fn place(&self) -> &SourceSpan {
        self.root.entry(scenario::SECTION).map_or(&self.root.place, |section| &section.key_place)
    }

    pub(crate) fn mistake(&self, message: String) -> Problems {
        let mut out = Diagnostics::default();
        out.push(Diagnostic::new(self.place().clone(), message));
        out.into_problems(&self.file, self.text.to_string(), &[])
    }
}

impl Fitter<'_> {
    /// The draft that has this cell, or else the first one.
    pub(super) fn draft(&self, cell: Option<&str>, out: &mut Diagnostics) -> Result<Draft, FitError> {
        let cell = cell.or_else(|| *self.source.cells().first()?);
        match &self.source.kind {
            Kind::Suite => {
                Ok(retarget::draft(self.source.root.clone(), self.target.nodes, self.target, self.registry))
            }
            Kind::Portable(scenario) => self.portable_draft(scenario, cell, out),
            Kind::Rules { defaults } => self.rule_draft(defaults.as_deref().unwrap_or(self.source), cell),
        }
    }
}
