//! The files and the command of a node of a described store.
//!
//! Invariant: a node writes only below directories of its own, unless its program is told otherwise. It is started in one of
//! them, and `TMPDIR` and `HOME` are two others. What it writes elsewhere stays in its layer.

use std::ffi::OsString;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use serde::{Deserialize, Serialize};

use super::commands::{AS_ORDINARY_USER, resolve};
use super::fill::{Escaping, PlaceholderValues, fill, fill_command, fill_file, fill_text};
use super::node::Described;
use super::shell::has_syntax;
use super::versions::with_program;
use super::{ASSERTIONS_FILES, ASSERTIONS_VARIABLE, Stop, UnpackedImage, WriteTime, services};
use crate::node_directory::{CERTIFICATES, CONTAINERS, HOME, TEMPORARY, uncovered};
use crate::stop::{Recipients, Shutdown, StopSignal};
use crate::system::{Bootstrap, JoinMode, NodeCommand, NodeSpec};

/// The hidden command that runs a program inside an image.
const IN_IMAGE: &str = "in-image";
/// The directory in `{data}` in which the new volumes of an image are filled.
const VOLUME_STAGING: &str = ".new-volumes";

/// The directory of a node, in which its data directory lies.
fn home_of(node: &NodeSpec) -> &Path {
    node.data_dir.parent().unwrap_or(&node.data_dir)
}

pub(super) fn certificates_of(node: &NodeSpec) -> PathBuf {
    uncovered(home_of(node)).join(CERTIFICATES)
}

fn this_program() -> String {
    std::env::current_exe().map_or_else(|_| "raftcheck".to_owned(), |path| path.display().to_string())
}

/// The wrapper that hands a request to `image::enter`.
fn in_image(request: &serde_json::Value) -> [String; 4] {
    [this_program(), IN_IMAGE.to_owned(), request.to_string(), "--".to_owned()]
}

/// A data directory, with the names in it that raftcheck has put there.
#[derive(Serialize, Deserialize)]
pub(super) struct NewData {
    directory: PathBuf,
    described: Vec<PathBuf>,
}

impl NewData {
    /// Whether the node has stored nothing yet.
    pub(super) fn is_empty(&self) -> io::Result<bool> {
        let is_ours = |name: OsString| {
            name == VOLUME_STAGING || self.described.iter().any(|file| file.iter().next() == Some(&name))
        };
        Ok(fs::read_dir(&self.directory)?.flatten().all(|entry| is_ours(entry.file_name())))
    }
}

impl Described {
    fn new_data(&self, node: &NodeSpec) -> NewData {
        let files = &self.description.of(node.id).files;
        let described = files.iter().map(|file| PathBuf::from(&file.path)).collect();
        NewData { directory: node.data_dir.clone(), described }
    }

    /// Whether a node has stored nothing yet, beside the files of the description.
    fn is_new(&self, node: &NodeSpec) -> bool {
        self.new_data(node).is_empty().unwrap_or(true)
    }

    /// Whether a node is no first member, or was added again.
    pub(super) fn joins(&self, node: &NodeSpec) -> bool {
        node.start.entry == JoinMode::Joins || self.watcher.roster().joiners.contains(&node.id)
    }

    /// The sandbox gives a path with special characters a second, plain one. Where it could not, no node starts: a script or a
    /// configuration file would take the path for that of another file.
    fn refuse_special_paths(&self, node: &NodeSpec) -> io::Result<()> {
        let paths = [
            (&node.data_dir, "choose another directory with --out"),
            (&self.description.folder, "move the store file to another folder"),
        ];
        match paths.into_iter().find(|(path, _)| has_syntax(&path.to_string_lossy())) {
            Some((path, hint)) => {
                Err(io::Error::other(format!("a node could split the path {path:?}: {hint}")))
            }
            None => Ok(()),
        }
    }

    pub(super) fn write_files(&self, node: &NodeSpec) -> io::Result<()> {
        let home = home_of(node);
        self.refuse_special_paths(node)?;
        if let Some(maelstrom) = &self.maelstrom {
            maelstrom.start_services()?;
        }
        fs::create_dir_all(home.join(TEMPORARY))?;
        fs::create_dir_all(home.join(HOME))?;
        if self.description.has_certificates {
            let run = home.ancestors().nth(2).unwrap_or(home);
            self.tls.lay_out(
                &certificates_of(node),
                &node.id.to_string(),
                node.address,
                &run.join("client-tls"),
            )?;
        }
        let values = self.node_placeholders(node);
        for file in &self.description.of(node.id).files {
            let path = node.data_dir.join(fill(&file.path, &values, Escaping::Plain));
            if file.written == WriteTime::Once && path.exists() {
                continue;
            }
            if let Some(folder) = path.parent() {
                fs::create_dir_all(folder)?;
            }
            fs::write(&path, fill_file(&self.description, file, &values))?;
            // A power failure must not take these files away. The store has not written them, so it would not be to blame.
            for part in path.ancestors().take_while(|part| part.starts_with(&node.data_dir)) {
                fs::File::open(part)?.sync_all()?;
            }
        }
        Ok(())
    }

    pub(super) fn start_command(&self, node: &NodeSpec) -> NodeCommand {
        let part = self.description.of(node.id);
        let home = home_of(node);
        let values = self.node_placeholders(node);
        let filled = |variables: &[(String, String)]| -> Vec<(String, String)> {
            variables.iter().map(|(name, value)| (name.clone(), fill_text(value, &values))).collect()
        };
        let mut words = Vec::new();
        if part.services.is_empty() {
            let command = self
                .repair_command(node, "")
                .unwrap_or(self.usual_command(node, [&part.join_start, &part.first_start, &part.start]));
            words = self.program(node, command, node.start.program.as_deref(), &part.environment, &values);
        } else {
            let mut headers = Vec::new();
            // The path of another version replaces the program of the first service.
            let mut other_program = node.start.program.as_deref();
            for service in &part.services {
                let other_program = other_program.take();
                let starts = [&service.join_start, &service.first_start, &service.start];
                let variables = [&part.environment[..], &service.environment].concat();
                let program =
                    |command: &[String]| self.program(node, command, other_program, &variables, &values);
                let usual = self.usual_command(node, starts);
                // A second bootstrap would found a second cluster, so a restart of the service uses its usual command.
                let (own, for_restarts, first_while) = match self.repair_command(node, &service.name) {
                    Some(command) => (program(command), program(usual), None),
                    None if usual == service.first_start && usual != service.join_start => {
                        (program(usual), program(&service.start), Some(self.new_data(node)))
                    }
                    None => (program(usual), Vec::new(), None),
                };
                let name = service.name.clone();
                let environment = filled(&service.environment);
                headers.push(services::Header {
                    name,
                    restart: service.restart,
                    kills_children: service.kills_children,
                    environment,
                    words: own.len(),
                    restart_words: for_restarts.len(),
                    first_while,
                    stop: self.shutdown_of(node).into(),
                });
                words.extend(own.into_iter().chain(for_restarts));
            }
            let headers = serde_json::to_string(&headers).unwrap_or_default();
            words.splice(..0, [this_program(), services::COMMAND.to_owned(), headers, "--".to_owned()]);
        }
        // Each start empties its file of assertions.
        let assertions =
            format!("{ASSERTIONS_FILES}{}.jsonl", self.starts.fetch_add(1, Ordering::Relaxed) + 1);
        let paths = [
            ("TMPDIR", home.join(TEMPORARY)),
            ("HOME", home.join(HOME)),
            (ASSERTIONS_VARIABLE, uncovered(home).join(assertions)),
        ];
        let mut env: Vec<(OsString, OsString)> = paths.map(|(name, path)| (name.into(), path.into())).into();
        env.extend(filled(&part.environment).into_iter().map(|(name, value)| (name.into(), value.into())));
        let mut words = words.into_iter();
        NodeCommand {
            program: words.next().unwrap_or_default().into(),
            args: words.map(Into::into).collect(),
            env,
        }
    }

    /// The image of a node in its present version.
    fn image_of(&self, node: &NodeSpec) -> Option<&UnpackedImage> {
        let (image, unpacked) =
            (self.description.of(node.id).image.as_ref()?, &self.description.unpacked_images);
        let of_node = self.settings.clone().into_iter().chain(node.start.rules.iter().cloned()).collect();
        unpacked.get(&image.name(&of_node)).or_else(|| unpacked.get(&image.name(&self.settings)))
    }

    pub(super) fn shutdown_of(&self, node: &NodeSpec) -> Shutdown {
        let part = self.description.of(node.id);
        match (&part.stop, self.image_of(node).and_then(|image| image.stop_signal)) {
            (Some(Stop::Signal(signal)), _) => Shutdown::Signal(*signal),
            (Some(Stop::Request(_)), _) => Shutdown::Request { has_supervisor: !part.services.is_empty() },
            (None, Some(number)) => Shutdown::Signal(StopSignal { number, to: Recipients::Main }),
            (None, None) => Shutdown::default(),
        }
    }

    /// The command of the repair for a service, or for the only program of a node, if this is the start that the repair has asked for.
    fn repair_command(&self, node: &NodeSpec, service: &str) -> Option<&[String]> {
        let command = self.description.of(node.id).repair_procedure.start_of(service)?;
        (node.start.bootstrap == Bootstrap::Announced).then_some(command)
    }

    fn usual_command<'c>(&self, node: &NodeSpec, [join, first, again]: [&'c Vec<String>; 3]) -> &'c [String] {
        if !join.is_empty() && self.joins(node) {
            join
        } else if !first.is_empty() && self.is_new(node) {
            first
        } else {
            again
        }
    }

    /// The command of one program of a node, with its wrappers. `environment` has the variables that the file sets for it.
    fn program(
        &self,
        node: &NodeSpec,
        command: &[String],
        other_program: Option<&Path>,
        environment: &[(String, String)],
        values: &PlaceholderValues,
    ) -> Vec<String> {
        let part = self.description.of(node.id);
        let folder = &self.description.folder;
        let mut words = fill_command(part, command, values);
        if let Some(path) = other_program {
            words = with_program(words, folder, path);
        }
        if let Some(image) = &part.image {
            let user = if image.user.is_empty() && part.ordinary_user { "1000" } else { &image.user };
            let own: Vec<&str> = environment.iter().map(|(name, _)| name.as_str()).collect();
            let mut shared = vec![folder.clone(), home_of(node).to_owned(), uncovered(home_of(node))];
            shared.dedup();
            shared.extend(self.shared_folder().map(PathBuf::from));
            shared.extend(self.writable_paths());
            shared.sort();
            let settings = serde_json::json!({
                "unpacked": self.image_of(node).map(|image| image.directory.clone()).unwrap_or_default(),
                "user": user,
                "data": node.data_dir,
                "staging": VOLUME_STAGING,
                "shared": shared,
                "scratch": CONTAINERS,
                "own_variables": own,
            });
            words.splice(..0, in_image(&settings));
            return words;
        }
        let mut words = resolve(folder, words);
        if let Some(maelstrom) = &self.maelstrom {
            words.splice(..0, maelstrom.host_command(node));
        }
        if part.ordinary_user {
            words.splice(..0, AS_ORDINARY_USER.map(str::to_owned));
        }
        words
    }
}
