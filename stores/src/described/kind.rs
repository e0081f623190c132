//! A description as an entry of the registry, so that the reader of suites treats it like a built-in store.

use std::sync::Arc;

use super::{Described, Description};
use crate::intern;
use crate::registry::{SystemKind, SystemOptions};
use crate::rules::{RuleBook, RuleEntry};
use crate::system::System;

/// The form of a setting that takes any value.
pub const ANY_TEXT: &str = "any text";

/// The only preset: the first value of each setting.
const DEFAULT: &str = "default";

/// The entry of a description. It lives as long as the process, because a suite may name the store at any time.
pub fn kind(description: &'static Description) -> SystemKind {
    let recovery =
        (description.recovery_ns > 0).then(|| intern::text(&format!("{}ns", description.recovery_ns)));
    let build = move |options: &SystemOptions| build(description.clone(), options);
    let tells = description.tells().leak();
    SystemKind {
        name: intern::text(&description.name),
        summary: intern::text(&description.about),
        settings: &[],
        example: intern::text(&format!(
            "{{ use: {}, nodes: {} }}",
            description.name,
            description.sizes.first().unwrap_or(&3)
        )),
        recovery,
        rules: (!description.settings.is_empty()).then(|| &*Box::leak(Box::new(rules(description)))),
        failpoints: &[],
        tells,
        build: Box::leak(Box::new(build)),
    }
}

pub(crate) fn build(description: Description, options: &SystemOptions) -> Result<Arc<dyn System>, String> {
    let chosen: Vec<_> = options.rules.iter().filter(|(name, _)| name != "preset").cloned().collect();
    Ok(Arc::new(Described::new(description, &chosen)?))
}

/// The settings of a description, as rules: `--set` and matrices know those.
fn rules(description: &'static Description) -> RuleBook {
    let entry = |setting: &super::StoreSetting| {
        let values: Vec<&str> = setting.values.iter().map(String::as_str).collect();
        let default = values.first().copied().unwrap_or_default();
        RuleEntry::new(&setting.name, "", if setting.is_open { &[ANY_TEXT] } else { &values }, default)
    };
    let check = move |name: &str, value: &str| {
        Described::new(description.clone(), &[(name.to_owned(), value.to_owned())]).map(|_| ())
    };
    RuleBook {
        presets: vec![(DEFAULT.to_owned(), "the first value of each setting".to_owned())],
        default_preset: DEFAULT.to_owned(),
        rules: description.settings.iter().map(entry).collect(),
        check: Box::leak(Box::new(check)),
        validate: &|_| Ok(()),
    }
}
