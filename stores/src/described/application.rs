//! The load and the invariants of a store file.
//!
//! Invariant: only a whole and successful answer can differ from the expected one.

use std::ffi::CString;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use super::calls::said;
use super::commands::resolve;
use super::fill::{Escaping, PlaceholderValues, fill, fill_command};
use super::node::Described;
use super::probe::{ProbeError, looked_at, says_yes};
use super::store_answer::StoreAnswer;
use super::{Probe, Transport};
use crate::application::{
    Holds, InvariantAnswer, InvariantFacts, LoadCommand, LoadFacts, LoadProcess, LoadSetting,
};
use crate::printed::Printed;
use crate::secrets;
use crate::system::NodeSpec;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Load {
    pub prepare: Vec<String>,
    pub run: Vec<String>,
    pub violation_codes: Vec<i32>,
}

impl Load {
    pub(super) fn facts(&self) -> LoadFacts {
        LoadFacts { has_prepare: !self.prepare.is_empty(), violation_codes: self.violation_codes.clone() }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Invariant {
    pub name: String,
    pub holds: Holds,
    pub probe: Probe,
    pub equals: Option<String>,
}

impl Invariant {
    pub(super) fn facts(&self) -> InvariantFacts {
        let request = match &self.probe.request.how {
            Transport::Http { method, path, body, .. } => format!("{method} {path} {body}"),
            _ => Vec::from_iter(self.probe.request.texts().map(String::as_str)).join(" "),
        };
        let has = Some(&self.probe.has).filter(|has| !has.is_empty());
        let parts = [("is", self.equals.as_ref()), ("has", has), ("lacks", self.probe.lacks.as_ref())];
        let parts = parts.into_iter().filter_map(|(verb, text)| Some(format!("{verb} `{}`", text?)));
        InvariantFacts {
            name: self.name.clone(),
            holds: self.holds,
            request: Vec::from_iter(request.split_whitespace()).join(" "),
            expected: Vec::from_iter(parts).join(" and "),
        }
    }

    pub(super) fn judge(&self, answer: &StoreAnswer, names: &PlaceholderValues) -> InvariantAnswer {
        if !answer.good {
            return InvariantAnswer::Error(said(answer));
        }
        let part = looked_at(&self.probe, answer, names);
        let text = part.as_deref().unwrap_or(&answer.text).trim();
        let is_equal = self.equals.as_ref().is_none_or(|wanted| fill(wanted, names, Escaping::Plain) == text);
        let text = secrets::mask(text).into_owned();
        if is_equal && says_yes(&self.probe, answer, names) {
            InvariantAnswer::Fits(text)
        } else {
            InvariantAnswer::Differs(text)
        }
    }
}

impl Described {
    /// `None` if the role of this node has no such invariant.
    pub(super) async fn answer_to(
        &self,
        node: &NodeSpec,
        name: &str,
        timeout: Duration,
    ) -> Option<InvariantAnswer> {
        let subject = self.subject(node);
        let invariant = subject.store.invariants.iter().find(|invariant| invariant.name == name)?;
        let (request, deadline) = (&invariant.probe.request, Instant::now() + timeout);
        Some(match self.watcher.whole_answer(&subject, request, deadline).await {
            Ok(answer) => invariant.judge(&answer, &subject.names),
            Err(ProbeError::Failed(why))
                if matches!(request.how, Transport::Run(_)) && Instant::now() < deadline =>
            {
                InvariantAnswer::Error(why)
            }
            Err(ProbeError::CannotRun(why) | ProbeError::NotSent(why) | ProbeError::Failed(why)) => {
                InvariantAnswer::Silent(why)
            }
        })
    }

    /// Starts a command of the load in the layer of the client programs. Its placeholders describe this node.
    pub(super) fn spawn_load(
        &self,
        node: &NodeSpec,
        which: LoadCommand,
        setting: &LoadSetting,
    ) -> io::Result<LoadProcess> {
        let part = self.description.of(node.id);
        let load = part.load.as_ref().ok_or(io::ErrorKind::NotFound)?;
        let values = self.node_placeholders(node);
        let words = if which == LoadCommand::Prepare { &load.prepare } else { &load.run };
        let words = resolve(&self.description.folder, fill_command(part, words, &values));
        let (program, arguments) = words.split_first().ok_or(io::ErrorKind::InvalidInput)?;
        let (output, printed) = io::pipe()?;
        let mut command = Command::new(program);
        command
            .args(arguments)
            .envs(setting.variables.iter().cloned())
            .envs(
                part.client
                    .environment
                    .iter()
                    .map(|(name, text)| (name, fill(text, &values, Escaping::Plain))),
            )
            .stdin(Stdio::null())
            .stdout(printed.try_clone()?)
            .stderr(printed)
            .process_group(0);
        if let Some(hosts) = self.watcher.hosts() {
            hosts.enter_as_client(&mut command)?;
        }
        let [folder, link] =
            [&setting.folder, &setting.link].map(|path| CString::new(path.as_os_str().as_bytes()));
        let (folder, link) = (folder?, link?);
        // SAFETY: the closure makes one system call, inside the layer. That fails if an earlier command has made the link.
        unsafe {
            command.pre_exec(move || {
                libc::symlink(folder.as_ptr(), link.as_ptr());
                Ok(())
            })
        };
        let child =
            command.spawn().map_err(|error| io::Error::new(error.kind(), format!("{program}: {error}")))?;
        Ok(LoadProcess::new(child, Printed::logged(output)?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_success_can_differ_and_an_absent_part_does() {
        let probe = Probe { value: "/total".to_owned(), ..Probe::default() };
        let invariant =
            Invariant { name: String::new(), holds: Holds::Always, probe, equals: Some("100".to_owned()) };
        let judged = |good, text: &str| {
            invariant
                .judge(&StoreAnswer { good, text: text.to_owned(), ..StoreAnswer::default() }, &[].into())
        };
        assert_eq!(judged(true, r#"{"total": 100}"#), InvariantAnswer::Fits("100".to_owned()));
        assert_eq!(judged(true, r#"{"total": 1000}"#), InvariantAnswer::Differs("1000".to_owned()));
        assert_eq!(judged(true, "{}"), InvariantAnswer::Differs("{}".to_owned()));
        assert_eq!(judged(false, "no leader"), InvariantAnswer::Error("no leader".to_owned()));
    }
}
