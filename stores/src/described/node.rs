//! The nodes of a described store: their files, their commands, and what they are asked.
//!
//! Invariant: a node writes only below directories of its own, unless its program is told otherwise. It is started in one of
//! them, and `TMPDIR` and `HOME` are two others. Nodes that share a directory by accident look like nodes that lose data.

use std::fs;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::calls::TemplateClient;
use super::commands::{self, AS_ORDINARY_USER, resolve};
use super::fill::{Escaping, PlaceholderValues, fill, fill_all, unquotable};
use super::maelstrom::Maelstrom;
use super::probe::{Subject, Watcher};
use super::program::ProgramClient;
use super::shell::has_syntax;
use super::{Description, MemberScope, WriteTime};
use crate::client::Client;
use crate::edit::FileEdit;
use crate::error::ControlError;
use crate::facts::{LeaderQuestion, Speaker, StoreFacts};
use crate::ids::{BoxFuture, NodeId};
use crate::intern;
use crate::search::SearchProfile;
use crate::system::{
    Capabilities, Direct, HostCommand, NodeCommand, NodeSpec, Obstacle, Purpose, ReadMode, System,
    Unavailable, View, WriteMode,
};

/// How long one try to prepare a new cluster may take.
const PREPARE_LIMIT: Duration = Duration::from_secs(5);

/// A store that a file describes.
pub struct Described {
    description: Arc<Description>,
    /// The settings that the suite has chosen, by name.
    settings: PlaceholderValues,
    ops: &'static [&'static str],
    watcher: Watcher,
    maelstrom: Option<Arc<Maelstrom>>,
}

impl Described {
    /// The store with these settings; the first value of each applies where the suite says nothing.
    pub fn new(description: Description, chosen: &[(String, String)]) -> Result<Self, String> {
        let mut settings = PlaceholderValues::new();
        for choice in &description.settings {
            settings.insert(choice.name.clone(), choice.values.first().cloned().unwrap_or_default());
        }
        for (name, value) in chosen {
            let choice = description.settings.iter().find(|choice| choice.name == *name);
            let choice = choice.ok_or_else(|| format!("{} has no setting `{name}`", description.name))?;
            if !choice.values.contains(value) {
                let values = choice.values.join(", ");
                return Err(format!("`{name}` of {} is one of {values}, not `{value}`", description.name));
            }
            settings.insert(name.clone(), value.clone());
        }
        let ops = intern::texts(description.client.calls.iter().map(|call| call.op.as_str()));
        let maelstrom =
            description.maelstrom.map(|exercise| Arc::new(Maelstrom::new(exercise, description.first_node)));
        Ok(Self { description: Arc::new(description), settings, ops, maelstrom, watcher: Watcher::new() })
    }

    /// The placeholders that are the same for all nodes.
    fn store_placeholders(&self) -> PlaceholderValues {
        let mut values = self.settings.clone();
        values.insert("folder".to_owned(), self.description.folder.display().to_string());
        values
    }

    fn node_placeholders(&self, node: &NodeSpec) -> PlaceholderValues {
        let mut values = self.store_placeholders();
        values.extend(self.member_placeholders(node.id, node.address));
        values.insert("count".to_owned(), node.members.len().to_string());
        values.insert("data".to_owned(), node.data_dir.display().to_string());
        for list in &self.description.lists {
            let count = if list.of == MemberScope::First { 1 } else { node.members.len() };
            let members = node.members.iter().take(count);
            let members = members.filter(|(id, _)| list.of != MemberScope::Others || *id != node.id);
            let texts: Vec<String> = members
                .map(|(id, address)| {
                    fill(&list.each, &self.member_placeholders(*id, *address), Escaping::Plain)
                })
                .collect();
            values.insert(list.name.clone(), texts.join(&list.between));
        }
        values
    }

    fn member_placeholders(&self, node: NodeId, address: IpAddr) -> PlaceholderValues {
        let port = self.description.client.port.to_string();
        [
            ("name", self.description.first_node.name(node)),
            ("number", node.0.to_string()),
            ("index", node.0.saturating_sub(1).to_string()),
            ("address", address.to_string()),
            ("port", port),
        ]
        .map(|(name, value)| (name.to_owned(), value))
        .into()
    }

    /// Whether a node has stored nothing yet, beside the files of the description.
    fn is_new(&self, node: &NodeSpec) -> bool {
        let described = |name: &Path| {
            self.description
                .files
                .iter()
                .any(|file| Path::new(&file.path).iter().next() == Some(name.as_os_str()))
        };
        let Ok(entries) = fs::read_dir(&node.data_dir) else { return true };
        !entries.flatten().any(|entry| !described(Path::new(&entry.file_name())))
    }

    fn subject(&self, node: &NodeSpec) -> Subject<'_> {
        let address = SocketAddr::new(node.address, self.description.client.port);
        Subject { store: &self.description, node: node.id, address, names: self.node_placeholders(node) }
    }

    /// `build` and `version` run outside of the sandbox, so they get the folder by its real path.
    fn refuse_split_folder(&self) -> Result<(), Unavailable> {
        let store = &self.description;
        for (key, words) in [("build", &store.build), ("version", &store.version)] {
            if unquotable(words, &self.store_placeholders()).is_some() {
                return Err(Unavailable {
                    what: format!("the shell of `{key}` would split the path {:?}", store.folder),
                    fix: format!("write `.` in place of {{folder}}: `{key}` runs in that folder"),
                });
            }
        }
        Ok(())
    }

    /// The sandbox gives a path with special characters a second, plain one. Where it could not, no node starts: a script or a
    /// configuration file would take the path for that of another file.
    fn refuse_special_paths(&self, node: &NodeSpec) -> io::Result<()> {
        let paths = [
            (&node.data_dir, "choose another directory with --out"),
            (&self.description.folder, "move the store file to another folder"),
        ];
        match paths.into_iter().find(|(path, _)| has_syntax(&path.to_string_lossy())) {
            Some((path, cure)) => {
                Err(io::Error::other(format!("a node could split the path {path:?}: {cure}")))
            }
            None => Ok(()),
        }
    }

    /// A client that speaks through the program of the description.
    fn program_client(
        &self,
        members: &[(NodeId, IpAddr)],
        home: NodeId,
        op_timeout: Duration,
    ) -> ProgramClient {
        let command = resolve(
            &self.description.folder,
            fill_all(&self.description.client.program, &self.store_placeholders()),
        );
        let port = self.description.client.port;
        ProgramClient::new(command, (port, &self.settings), members, home, op_timeout)
    }
}

impl System for Described {
    fn name(&self) -> &'static str {
        intern::text(&self.description.name)
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            ops: self.ops,
            trace: false,
            edits: false,
            roles: self.description.leader.is_some(),
            orders: &[],
            write_modes: false,
            starts: false,
            returns: false,
        }
    }

    fn facts(&self) -> StoreFacts {
        let store = &self.description;
        let stated = |ns: u64| Some(ns).filter(|ns| *ns > 0);
        StoreFacts {
            speaker: match store.maelstrom {
                Some(_) => Speaker::BuiltIn,
                None if store.client.program.is_empty() => Speaker::Requests,
                None => Speaker::Program,
            },
            stated_port: Some(store.client.port),
            leader_question: store.leader.as_ref().map(|probe| LeaderQuestion {
                is_command: matches!(probe.request.how, super::Transport::Run(_)),
                term: probe.term.clone(),
            }),
            keeps: store.keeps,
            may_be_slow: true,
            has_stated_refusals: true,
            needs_installing: true,
            crash_is_violation: store.crash_is_violation,
            converges_ns: store.converges_ns,
            failover_ns: stated(store.failover_ns),
            recovery: stated(store.recovery_ns).map(Duration::from_nanos),
            isolation: store.isolation.clone(),
            exercise: store.maelstrom,
            node_names: store.first_node.note().filter(|_| store.maelstrom.is_some()),
            has_registers: store.has("write") && store.has("read"),
            // A store file may work with three nodes only.
            search: SearchProfile { sizes: &[3], ..SearchProfile::default() },
            ..self.capabilities().facts()
        }
    }

    fn probe(&self) -> Result<String, Unavailable> {
        commands::installed(&self.description, &self.store_placeholders())
    }

    fn lay_out(&self, node: &NodeSpec) -> io::Result<()> {
        let own = node.data_dir.parent().unwrap_or(&node.data_dir);
        self.refuse_special_paths(node)?;
        if let Some(maelstrom) = &self.maelstrom {
            maelstrom.start_services()?;
        }
        fs::create_dir_all(own.join("tmp"))?;
        fs::create_dir_all(own.join("home"))?;
        let values = self.node_placeholders(node);
        for file in &self.description.files {
            let path = node.data_dir.join(fill(&file.path, &values, Escaping::Plain));
            if file.written == WriteTime::Once && path.exists() {
                continue;
            }
            if let Some(folder) = path.parent() {
                fs::create_dir_all(folder)?;
            }
            fs::write(&path, fill(&file.text, &values, Escaping::Plain))?;
            // A power failure must not take these files away. The store has not written them, so it would not be to blame.
            for part in path.ancestors().take_while(|part| part.starts_with(&node.data_dir)) {
                fs::File::open(part)?.sync_all()?;
            }
        }
        Ok(())
    }

    fn command(&self, node: &NodeSpec) -> NodeCommand {
        let description = &self.description;
        let first = !description.first_start.is_empty() && self.is_new(node);
        let words = if first { &description.first_start } else { &description.start };
        let values = self.node_placeholders(node);
        let mut words = resolve(&self.description.folder, fill_all(words, &values));
        if let Some(maelstrom) = &self.maelstrom {
            words.splice(..0, maelstrom.host_command(node));
        }
        if description.ordinary_user {
            words.splice(..0, AS_ORDINARY_USER.map(str::to_owned));
        }
        let mut words = words.into_iter();
        let program = words.next().unwrap_or_default().into();
        let own = node.data_dir.parent().unwrap_or(&node.data_dir);
        let mut env =
            vec![("TMPDIR".into(), own.join("tmp").into()), ("HOME".into(), own.join("home").into())];
        let given = description.environment.iter();
        env.extend(given.map(|(name, value)| (name.into(), fill(value, &values, Escaping::Plain).into())));
        NodeCommand { program, args: words.map(Into::into).collect(), env }
    }

    /// The store's own program comes after the wrappers, each of which ends with `--`.
    fn with_program(&self, mut command: NodeCommand, program: &Path) -> NodeCommand {
        let wrappers = usize::from(self.description.ordinary_user) + usize::from(self.maelstrom.is_some());
        let last_end = (0..command.args.len()).filter(|at| command.args[*at] == "--").take(wrappers).last();
        match last_end.and_then(|at| command.args.get_mut(at + 1)) {
            Some(own) => *own = program.into(),
            None => command.program = program.to_owned(),
        }
        command
    }

    fn edit(&self, _: &NodeSpec, _: &FileEdit) -> Option<NodeCommand> {
        None
    }

    fn start_interval(&self) -> Duration {
        Duration::from_nanos(self.description.start_interval_ns)
    }

    fn startup(&self) -> Option<Duration> {
        (self.description.startup_ns > 0).then(|| Duration::from_nanos(self.description.startup_ns))
    }

    fn prepare<'a>(&'a self, nodes: &'a [NodeSpec], deadline: Instant) -> BoxFuture<'a, Result<(), String>> {
        Box::pin(async move {
            let Some(first) = nodes.first() else { return Ok(()) };
            let members: Vec<(NodeId, IpAddr)> = nodes.iter().map(|node| (node.id, node.address)).collect();
            let program = self.program_client(&members, first.id, PREPARE_LIMIT);
            self.watcher.prepare(self.subject(first), program, deadline).await
        })
    }

    fn connect(&self, members: &[(NodeId, IpAddr)], home: NodeId, op_timeout: Duration) -> Arc<dyn Client> {
        let own: Vec<_> = members.iter().copied().filter(|(node, _)| *node == home).collect();
        if let (Some(maelstrom), [own]) = (&self.maelstrom, &own[..]) {
            return Arc::new(maelstrom.client(*own, op_timeout));
        }
        // Each node of an eventually consistent store must answer for itself.
        let members = if self.description.converges_ns.is_some() && !own.is_empty() { &own } else { members };
        if !self.description.client.program.is_empty() {
            return Arc::new(self.program_client(members, home, op_timeout));
        }
        let (description, settings) = (Arc::clone(&self.description), self.settings.clone());
        Arc::new(TemplateClient::new(description, settings, members, home, op_timeout))
    }

    fn connect_to(&self, node: &NodeSpec, direct: Direct) -> Result<Arc<dyn Client>, ControlError> {
        if direct.read_mode != ReadMode::ByRules || direct.write_mode != WriteMode::Plain {
            let why = format!("a step cannot choose how {} reads or writes", self.description.name);
            return Err(ControlError::Unsupported(why));
        }
        Ok(self.connect(&[(node.id, node.address)], node.id, direct.op_timeout))
    }

    fn observe<'a>(&'a self, node: &'a NodeSpec, timeout: Duration) -> BoxFuture<'a, Option<View>> {
        Box::pin(self.watcher.look(self.subject(node), timeout))
    }

    fn why_unready<'a>(
        &'a self,
        node: &'a NodeSpec,
        listens: &'a [SocketAddr],
    ) -> BoxFuture<'a, Option<Obstacle>> {
        Box::pin(async move {
            let obstacle = self.watcher.why_unready(self.subject(node), listens).await?;
            Some(if self.maelstrom.is_some() { Obstacle::without_init(node.id) } else { obstacle })
        })
    }

    fn why_unprepared(&self) -> Option<Obstacle> {
        self.watcher.why_unprepared()
    }

    fn why_no_leader(&self) -> Option<Obstacle> {
        self.watcher.why_no_leader(self.description.leader.as_ref()?)
    }

    fn cure_for_exit(&self, said: &str) -> Option<String> {
        commands::misses_folder(&self.description, said)
    }

    fn host_command(&self, purpose: Purpose) -> Result<Option<HostCommand>, Unavailable> {
        self.refuse_split_folder()?;
        Ok(commands::on_host(&self.description, &self.store_placeholders(), purpose))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn store(description: Description) -> Described {
        Described::new(description, &[]).unwrap()
    }

    #[test]
    fn another_build_replaces_the_program_and_not_its_wrapper() {
        let args = ["--map-user=1000", "--", "old", "--", "x"].map(Into::into).to_vec();
        let command = || NodeCommand { program: "first".into(), args: args.clone(), env: Vec::new() };
        let wrapped = store(Description { ordinary_user: true, ..Description::default() })
            .with_program(command(), "new".as_ref());
        assert_eq!((wrapped.program.to_str(), wrapped.args[2].to_str()), (Some("first"), Some("new")));
        let bare = store(Description::default()).with_program(command(), "new".as_ref());
        assert_eq!((bare.program.to_str(), bare.args), (Some("new"), args));
    }

    #[test]
    fn a_build_that_would_split_its_folder_does_not_run() {
        let build = ["sh", "-c", "eval ls {folder}"].map(str::to_owned).to_vec();
        let refused = store(Description { folder: "/a b".into(), build, ..Description::default() })
            .host_command(Purpose::Build)
            .unwrap_err();
        assert!(refused.fix.contains("write `.`"), "{refused:?}");
    }
}
