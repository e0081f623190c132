//! A described store as a [`System`]: the placeholders of its nodes, and its clients.
//!
//! Invariant: a name that the file has chosen for a setting or a list wins over a later placeholder of raftcheck.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use vocabulary::sql::TransactionOptions;

use super::calls::TemplateClient;
use super::commands::{self, resolve};
use super::fill::{Escaping, PlaceholderValues, fill, fill_command, unquotable};
use super::maelstrom::Maelstrom;
use super::probe::{Subject, Watcher};
use super::program::{Launch, ProgramClient};
use super::replica::{LOCAL_READ, LocalReads};
use super::sql::Database;
use super::tls::{self, Tls};
use super::{Description, MemberList, MemberScope, launch};
use crate::action::ActionCall;
use crate::application::{InvariantAnswer, LoadCommand, LoadProcess, LoadSetting};
use crate::client::Client;
use crate::edit::FileEdit;
use crate::environment;
use crate::error::ControlError;
use crate::facts::{Consistency, StoreFacts};
use crate::ids::{BoxFuture, NodeId};
use crate::intern;
use crate::isolation::SqlFacts;
use crate::node_directory::DataLocation;
use crate::order::Order;
use crate::repair::NodeRepairCause;
use crate::stop::Shutdown;
use crate::system::{
    AfterRemoval, Direct, HostCommand, NodeCommand, NodeSpec, Obstacle, Purpose, ReadMode, System,
    Unavailable, View, WriteMode,
};
use crate::version::Version;
use crate::view::Membership;

/// How long one try to prepare a new cluster may take.
const PREPARE_LIMIT: Duration = Duration::from_secs(5);

/// A store that a file describes.
pub struct Described {
    pub(super) description: Arc<Description>,
    /// The settings that the suite has chosen, by name.
    pub(super) settings: PlaceholderValues,
    facts: OnceLock<StoreFacts>,
    pub(super) watcher: Watcher,
    pub(super) maelstrom: Option<Arc<Maelstrom>>,
    pub(super) tls: Arc<Tls>,
    database: Option<Arc<Database>>,
    transaction_options: OnceLock<TransactionOptions>,
    /// How many nodes were started.
    pub(super) starts: AtomicU64,
    /// Whether the last backup was completed. It is locked while a backup is under way.
    pub(super) has_backup: tokio::sync::Mutex<bool>,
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
            if !choice.is_open && !choice.values.contains(value) {
                let values = choice.values.join(", ");
                return Err(format!("`{name}` of {} is one of {values}, not `{value}`", description.name));
            }
            environment::refuse_misspelt(value)?;
            settings.insert(name.clone(), value.clone());
        }
        settings.values_mut().for_each(|value| *value = environment::expand(value).into_owned());
        description.refuse_code_in(&settings)?;
        let tls = Arc::<Tls>::default();
        let maelstrom =
            description.maelstrom.map(|exercise| Arc::new(Maelstrom::new(exercise, description.first_node)));
        let database = description
            .client
            .sql
            .as_ref()
            .map(|sql| Database::new(sql, &settings))
            .transpose()?
            .map(Arc::new);
        Ok(Self {
            description: Arc::new(description),
            settings,
            facts: OnceLock::new(),
            watcher: Watcher::new(Arc::clone(&tls), database.as_ref()),
            maelstrom,
            tls,
            database,
            transaction_options: OnceLock::new(),
            starts: AtomicU64::new(0),
            has_backup: false.into(),
        })
    }

    fn facts_under_settings(&self) -> StoreFacts {
        let filled =
            |text: &Option<String>| text.as_ref().map(|text| fill(text, &self.settings, Escaping::Plain));
        StoreFacts {
            consistency: filled(&self.description.consistency)
                .and_then(|word| Consistency::named(&word))
                .unwrap_or_default(),
            isolation: filled(&self.description.isolation),
            sql: self.sql_facts(),
            writable: self.writable_paths(),
            images: self.description.unpacked_images.values().map(|image| image.directory.clone()).collect(),
            ..self.description.facts()
        }
    }

    /// `None` if a client program makes the calls, and SQL serves only the probes and actions.
    fn sql_facts(&self) -> Option<SqlFacts> {
        let store = &self.description;
        let database = self.database.as_ref().filter(|_| store.client.program.is_empty())?;
        Some(SqlFacts {
            dialect: database.dialect,
            level: database.level,
            reads: database.reads,
            has_one_primary: store.data().leader.is_some(),
            stated: store.isolation_by_level.clone(),
        })
    }

    /// The placeholders that are the same for all nodes.
    fn store_placeholders(&self) -> PlaceholderValues {
        let mut values = self.settings.clone();
        values.insert("folder".to_owned(), self.description.folder.display().to_string());
        if let Some(folder) = self.shared_folder() {
            values.entry("shared".to_owned()).or_insert(folder);
        }
        values
    }

    /// The paths under `writable`. One that a setting has left empty names nothing.
    pub(super) fn writable_paths(&self) -> Vec<PathBuf> {
        let values = self.store_placeholders();
        let filled = self.description.writable.iter().map(|path| fill(path, &values, Escaping::Plain));
        let absolute = |path: String| match (path.strip_prefix("~/"), std::env::home_dir()) {
            (Some(rest), Some(home)) => home.join(rest),
            _ => self.description.folder.join(path),
        };
        filled.filter(|path| !path.is_empty()).map(absolute).collect()
    }

    /// `None` outside a running cluster.
    pub(super) fn shared_folder(&self) -> Option<String> {
        Some(self.watcher.hosts()?.shared_folder()?.display().to_string())
    }

    pub(super) fn node_placeholders(&self, node: &NodeSpec) -> PlaceholderValues {
        let mut values = self.member_placeholders(node.id, node.address);
        values.insert("trace".to_owned(), node.trace_file.display().to_string());
        if self.description.has_certificates {
            values.extend(tls::placeholders(&launch::certificates_of(node)));
        }
        values.extend(self.store_placeholders());
        values.extend(node.start.rules.iter().cloned());
        values.insert("count".to_owned(), self.first_members(node).count().to_string());
        values.insert("data".to_owned(), node.data_dir.display().to_string());
        for list in &self.description.of(node.id).lists {
            let text =
                |(id, address)| fill(&list.each, &self.member_placeholders(id, address), Escaping::Plain);
            let texts: Vec<String> = self.listed(list, node).into_iter().map(text).collect();
            values.insert(list.name.clone(), texts.join(&list.between));
        }
        values
    }

    /// The first members that have the role of this node.
    pub(super) fn first_members<'n>(
        &'n self,
        node: &'n NodeSpec,
    ) -> impl Iterator<Item = (NodeId, IpAddr)> + 'n {
        let role = self.description.role_name(node.id);
        node.members.iter().copied().filter(move |(id, _)| self.description.role_name(*id) == role)
    }

    /// The nodes of a list. A node that joins gets the present members of its role, and itself.
    fn listed(&self, list: &MemberList, node: &NodeSpec) -> Vec<(NodeId, IpAddr)> {
        let own = self.description.role_name(node.id);
        let mut members: Vec<_> = match list.role.as_str() {
            "" => self.first_members(node).collect(),
            role => node
                .members
                .iter()
                .copied()
                .filter(|(id, _)| role == "all" || self.description.role_name(*id) == role)
                .collect(),
        };
        if list.role.is_empty()
            && self.joins(node)
            && (self.facts().takes_members_back || self.watcher.roster().changed.contains_key(own))
        {
            let present =
                self.watcher.roster().changed.get(own).map(|now| [&now.voters[..], &now.learners].concat());
            let present = present.unwrap_or_else(|| members.iter().map(|(id, _)| *id).collect());
            members =
                node.hosts.iter().copied().filter(|(id, _)| present.contains(id) || *id == node.id).collect();
            members.sort_by_key(|(id, _)| *id == node.id);
        }
        members.retain(|(id, _)| list.of != MemberScope::Others || *id != node.id);
        members.truncate(if list.of == MemberScope::First { 1 } else { usize::MAX });
        members
    }

    pub(super) fn member_placeholders(&self, node: NodeId, address: IpAddr) -> PlaceholderValues {
        let own = [
            ("name", self.description.first_node.name(node)),
            ("number", node.0.to_string()),
            ("index", node.0.saturating_sub(1).to_string()),
            ("address", address.to_string()),
            ("port", self.description.of(node).client.port.to_string()),
            ("role", self.description.role_name(node).to_owned()),
        ];
        let id = self.watcher.roster().ids.get(&node).map(|id| ("id", id.clone()));
        own.into_iter().chain(id).map(|(name, value)| (name.to_owned(), value)).collect()
    }

    pub(super) fn subject<'a>(&'a self, node: &'a NodeSpec) -> Subject<'a> {
        let store = self.description.of(node.id);
        let address = SocketAddr::new(node.address, store.client.port);
        let role = self.description.role_name(node.id);
        let first_members = self.first_members(node).map(|(member, _)| member).collect();
        Subject {
            store,
            node: node.id,
            role,
            address,
            first_members,
            hosts: &node.hosts,
            names: self.node_placeholders(node),
        }
    }

    /// The hosts among `hosts` that clients call.
    fn serving(&self, hosts: &[(NodeId, IpAddr)]) -> Vec<(NodeId, IpAddr)> {
        hosts
            .iter()
            .copied()
            .filter(|(node, _)| self.description.role_of(*node).is_none_or(|role| !role.is_backstage))
            .collect()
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

    /// A client that speaks through the program of the description.
    pub(super) fn program_client(
        &self,
        hosts: &[(NodeId, IpAddr)],
        home: NodeId,
        op_timeout: Duration,
    ) -> ProgramClient {
        let port = self.description.front().client.port;
        let serving = self.serving(hosts);
        // A node behind a proxy is called through that.
        let home = serving.iter().map(|(node, _)| *node).min_by_key(|node| *node != home).unwrap_or(home);
        ProgramClient::new(self.client_launch(), (port, &self.settings), &serving, home, op_timeout)
            .with_certificates(&self.client_certificates())
            .with_request_ids(self.description.client.request_ids.clone())
    }

    fn client_certificates(&self) -> PlaceholderValues {
        self.tls.of_clients().into_iter().flat_map(tls::placeholders).collect()
    }

    fn client_launch(&self) -> Launch {
        let client = &self.description.front().client;
        let values = self.client_certificates().into_iter().chain(self.store_placeholders()).collect();
        Launch {
            command: resolve(
                &self.description.folder,
                fill_command(&self.description, &client.program, &values),
            ),
            environment: client
                .environment
                .iter()
                .map(|(name, text)| (name.clone(), fill(text, &values, Escaping::Plain)))
                .collect(),
            start_limit: client.limits.start_ns.map(Duration::from_nanos),
            hosts: self.watcher.hosts(),
        }
    }
}

impl System for Described {
    fn use_hosts(&self, hosts: Arc<dyn crate::system::NodeHosts>) {
        self.watcher.use_hosts(hosts);
    }

    fn data_location(&self, node: NodeId) -> DataLocation {
        if self.description.of(node).image.is_some() { DataLocation::Container } else { DataLocation::Host }
    }

    fn name(&self) -> &'static str {
        intern::text(&self.description.name)
    }

    fn facts(&self) -> &StoreFacts {
        self.facts.get_or_init(|| self.facts_under_settings())
    }

    fn member_list(&self, node: &NodeSpec) -> Option<String> {
        self.node_placeholders(node).remove("members")
    }

    fn use_transaction_options(&self, options: TransactionOptions) {
        self.transaction_options.get_or_init(|| options);
    }

    fn probe(&self) -> Result<String, Unavailable> {
        commands::installed(&self.description, &self.store_placeholders())
    }

    fn lay_out(&self, node: &NodeSpec) -> io::Result<()> {
        self.watcher.forget(node.id);
        self.write_files(node)
    }

    fn command(&self, node: &NodeSpec) -> NodeCommand {
        self.start_command(node)
    }

    fn takes_version(&self, node: NodeId, version: &Version) -> bool {
        self.description.takes_version(node, version, &self.store_placeholders())
    }

    fn shutdown(&self, node: &NodeSpec) -> Shutdown {
        self.shutdown_of(node)
    }

    fn request_stop<'a>(&'a self, node: &'a NodeSpec) -> BoxFuture<'a, Result<String, ControlError>> {
        Box::pin(self.stop_at(node))
    }

    fn repair_node<'a>(
        &'a self,
        node: &'a NodeSpec,
        cause: NodeRepairCause,
    ) -> BoxFuture<'a, Result<String, ControlError>> {
        Box::pin(self.repair_node_at(node, cause))
    }

    /// A store file does not say what a removed member does, so its process is allowed to exit.
    fn after_removal(&self) -> AfterRemoval {
        AfterRemoval::Ends
    }

    fn edit(&self, _: &NodeSpec, _: &FileEdit) -> Option<NodeCommand> {
        None
    }

    fn client_command(&self) -> Option<NodeCommand> {
        let Launch { command, environment, .. } = self.client_launch();
        let (program, arguments) = command.split_first()?;
        Some(NodeCommand {
            program: program.into(),
            args: arguments.iter().map(Into::into).collect(),
            env: environment.into_iter().map(|(name, value)| (name.into(), value.into())).collect(),
        })
    }

    fn start_interval(&self) -> Duration {
        Duration::from_nanos(self.description.start_interval_ns)
    }

    fn startup(&self) -> Option<Duration> {
        (self.description.startup_ns > 0).then(|| Duration::from_nanos(self.description.startup_ns))
    }

    fn prepare<'a>(&'a self, nodes: &'a [NodeSpec], deadline: Instant) -> BoxFuture<'a, Result<(), String>> {
        Box::pin(async move {
            let is_called = |node: &&NodeSpec| !self.serving(&[(node.id, node.address)]).is_empty();
            let called = Vec::from_iter(nodes.iter().filter(is_called).map(|node| self.subject(node)));
            let Some(first) = called.first() else { return Ok(()) };
            let members: Vec<(NodeId, IpAddr)> = nodes.iter().map(|node| (node.id, node.address)).collect();
            let program = self.program_client(&members, first.node, PREPARE_LIMIT);
            self.watcher.prepare(&called, &program, deadline).await
        })
    }

    fn connect(&self, members: &[(NodeId, IpAddr)], home: NodeId, op_timeout: Duration) -> Arc<dyn Client> {
        let own: Vec<_> = members.iter().copied().filter(|(node, _)| *node == home).collect();
        if let (Some(maelstrom), [own]) = (&self.maelstrom, &own[..]) {
            return Arc::new(maelstrom.client(*own, op_timeout));
        }
        // Each node of an eventually consistent store must answer for itself.
        let answers_itself = self.description.converges_ns.is_some() && !self.serving(&own).is_empty();
        let members = if answers_itself { &own } else { members };
        if !self.description.client.program.is_empty() {
            return Arc::new(self.program_client(members, home, op_timeout));
        }
        let description = Arc::clone(&self.description);
        let settings = self.settings.clone();
        let tls = Arc::clone(&self.tls);
        let client =
            TemplateClient::new((description, tls), settings, &self.serving(members), home, op_timeout);
        let options = self.transaction_options.get().copied().unwrap_or_default();
        Arc::new(client.with_database(self.database.as_ref(), options))
    }

    fn connect_to(&self, node: &NodeSpec, direct: Direct) -> Result<Arc<dyn Client>, ControlError> {
        let is_local = direct.read_mode == ReadMode::Local && self.description.has(LOCAL_READ);
        // The read index is the usual way to a linearizable read, so it stands for the ordinary read of such a store.
        let is_linearizable =
            self.facts().consistency == Consistency::Linearizable && self.facts().converges_ns.is_none();
        let is_ordinary = direct.read_mode == ReadMode::ByRules
            || (direct.read_mode == ReadMode::ReadIndex && is_linearizable);
        if !(is_ordinary || is_local) || direct.write_mode != WriteMode::Plain {
            let why = format!("a step cannot choose how {} reads or writes", self.description.name);
            return Err(ControlError::Unsupported(why));
        }
        if self.serving(&[(node.id, node.address)]).is_empty() {
            return Err(ControlError::Unsupported(format!("clients do not call the role of {}", node.id)));
        }
        let client = self.connect(&[(node.id, node.address)], node.id, direct.op_timeout);
        Ok(if is_local { Arc::new(LocalReads(client)) } else { client })
    }

    fn observe<'a>(&'a self, node: &'a NodeSpec, timeout: Duration) -> BoxFuture<'a, Option<View>> {
        Box::pin(self.watcher.look(self.subject(node), timeout))
    }

    fn observe_fresh<'a>(&'a self, node: &'a NodeSpec, timeout: Duration) -> BoxFuture<'a, Option<View>> {
        Box::pin(self.watcher.fresh_look(self.subject(node), timeout))
    }

    fn forget_answers(&self, node: NodeId) {
        self.watcher.forget(node);
    }

    fn listed_members<'a>(
        &'a self,
        node: &'a NodeSpec,
        timeout: Duration,
    ) -> BoxFuture<'a, Option<Membership>> {
        Box::pin(async move { self.watcher.members(&self.subject(node), Instant::now() + timeout).await })
    }

    fn all_members<'a>(&'a self, node: &'a NodeSpec, timeout: Duration) -> BoxFuture<'a, Option<Membership>> {
        Box::pin(async move { self.watcher.all_members(&self.subject(node), Instant::now() + timeout).await })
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

    fn shard(&self, node: NodeId) -> Option<String> {
        self.watcher.roster().shards.get(&node).cloned()
    }

    fn order<'a>(
        &'a self,
        node: &'a NodeSpec,
        order: Order,
        _: Duration,
    ) -> BoxFuture<'a, Result<String, ControlError>> {
        Box::pin(async move { self.obey(node, &order).await })
    }

    fn repair<'a>(&'a self, node: &'a NodeSpec) -> BoxFuture<'a, Result<String, ControlError>> {
        Box::pin(self.repair_at(node))
    }

    fn repair_rank<'a>(&'a self, node: &'a NodeSpec) -> BoxFuture<'a, Result<i64, ControlError>> {
        Box::pin(self.rank_at(node))
    }

    fn act<'a>(
        &'a self,
        node: &'a NodeSpec,
        call: &'a ActionCall,
    ) -> BoxFuture<'a, Result<String, ControlError>> {
        Box::pin(self.act_at(node, call))
    }

    fn has_backup(&self) -> BoxFuture<'_, bool> {
        Box::pin(async { *self.has_backup.lock().await })
    }

    fn start_load(
        &self,
        node: &NodeSpec,
        command: LoadCommand,
        setting: &LoadSetting,
    ) -> io::Result<LoadProcess> {
        self.spawn_load(node, command, setting)
    }

    fn ask_invariant<'a>(
        &'a self,
        node: &'a NodeSpec,
        name: &'a str,
        timeout: Duration,
    ) -> BoxFuture<'a, Option<InvariantAnswer>> {
        Box::pin(self.answer_to(node, name, timeout))
    }

    fn observe_conditions(&self) {
        self.watcher.asks_conditions.store(true, Ordering::Relaxed);
    }

    fn rejects_ready<'a>(&'a self, node: &'a NodeSpec) -> BoxFuture<'a, bool> {
        Box::pin(self.watcher.rejects_ready(self.subject(node)))
    }

    fn why_unprepared(&self) -> Option<Obstacle> {
        self.watcher.why_unprepared()
    }

    fn why_no_leader(&self) -> Option<Obstacle> {
        self.watcher.why_no_leader(self.description.data().leader.as_ref()?)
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
    fn a_build_that_would_split_its_folder_does_not_run() {
        let build = ["sh", "-c", "eval ls {folder}"].map(str::to_owned).to_vec();
        let refused = store(Description { folder: "/a b".into(), build, ..Description::default() })
            .host_command(Purpose::Build)
            .unwrap_err();
        assert!(refused.fix.contains("write `.`"), "{refused:?}");
    }
}
