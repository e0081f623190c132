//! The parts of a description that say what runs where: roles, services and images.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::fill::{Escaping, PlaceholderValues, fill};
use super::{Action, Description};
use crate::ids::NodeId;
use crate::roles::place_of;
use crate::stop::StopSignal;

/// One kind of node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct NodeRole {
    pub name: String,
    pub nodes: u16,
    /// Whether the role is internal, so that clients do not call its nodes.
    pub is_backstage: bool,
    /// All that the file says about such a node. It has no roles itself.
    pub description: Description,
}

/// One of several programs of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Service {
    pub name: String,
    /// The command of the service while the node's data directory is empty.
    pub first_start: Vec<String>,
    pub start: Vec<String>,
    pub join_start: Vec<String>,
    pub environment: Vec<(String, String)>,
    pub restart: Restart,
    /// Whether the processes that it has left behind are ended before a restart, if the file says so.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kills_children: Option<bool>,
}

/// What happens when a service exits by itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Restart {
    /// The whole node exits with the service.
    #[default]
    Never,
    /// The service is restarted unless its exit code was 0.
    OnFailure,
    Always,
}

/// A container image that a node runs from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Image {
    /// An archive or an OCI layout, relative to the folder of the store file.
    pub file: String,
    /// A name or a number, in the place of the image's own user.
    pub user: String,
}

impl Image {
    /// The file of the image under these settings, with `{folder}` left in it.
    pub(super) fn name(&self, settings: &PlaceholderValues) -> String {
        fill(&self.file, settings, Escaping::Plain)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UnpackedImage {
    pub directory: PathBuf,
    /// The number of the signal that the image names as `STOPSIGNAL`.
    pub stop_signal: Option<i32>,
}

/// `stop` of a store file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Stop {
    Signal(StopSignal),
    Request(Box<Action>),
}

impl Description {
    /// The description of each kind of node.
    pub fn parts(&self) -> impl Iterator<Item = &Description> {
        self.roles.iter().map(|role| &role.description).chain(self.roles.is_empty().then_some(self))
    }

    pub(super) fn role_of(&self, node: NodeId) -> Option<&NodeRole> {
        self.roles.get(place_of(self.roles.iter().map(|role| role.nodes), node))
    }

    /// The description of this node.
    pub(super) fn of(&self, node: NodeId) -> &Description {
        self.role_of(node).map_or(self, |role| &role.description)
    }

    /// The description of the nodes that clients call.
    pub(super) fn front(&self) -> &Description {
        self.roles.iter().rfind(|role| !role.is_backstage).map_or(self, |role| &role.description)
    }

    /// The description of the nodes that hold the clients' data.
    pub(super) fn data(&self) -> &Description {
        let named = self.roles.iter().find(|role| Some(&role.name) == self.data_role.as_ref());
        named.map_or(self.front(), |role| &role.description)
    }

    /// Whether clients reach the role that holds the data only through another one.
    pub fn has_proxy(&self) -> bool {
        self.roles.iter().any(|role| role.is_backstage && Some(&role.name) == self.data_role.as_ref())
    }

    pub(super) fn role_name(&self, node: NodeId) -> &str {
        self.role_of(node).map_or("", |role| &role.name)
    }

    /// The name and the file of the image of each wanted kind of node, with these settings.
    pub fn image_files(
        &self,
        chosen: &[(String, String)],
        is_wanted: fn(&Self) -> bool,
    ) -> Vec<(String, PathBuf)> {
        let defaults = self
            .settings
            .iter()
            .filter_map(|setting| Some((setting.name.clone(), setting.values.first()?.clone())));
        let values = defaults
            .chain(chosen.iter().cloned())
            .map(|(name, value)| (name, crate::environment::expand(&value).into_owned()))
            .collect();
        let folder = [("folder".to_owned(), self.folder.display().to_string())].into();
        let names = self
            .parts()
            .filter(|part| is_wanted(part))
            .flat_map(|part| &part.image)
            .map(|image| image.name(&values));
        names.map(|name| (name.clone(), self.folder.join(fill(&name, &folder, Escaping::Plain)))).collect()
    }

    /// The commands of all programs of a node.
    pub(super) fn commands(&self) -> impl Iterator<Item = &Vec<String>> {
        let services = self
            .services
            .iter()
            .flat_map(|service| [&service.first_start, &service.start, &service.join_start]);
        let of_repair = self.repair_procedure.starts.iter().map(|(_, command)| command);
        [&self.first_start, &self.start, &self.join_start].into_iter().chain(services).chain(of_repair)
    }

    /// Whether the start of some node depends on this setting.
    pub fn starts_with_setting(&self, name: &str) -> bool {
        self.parts().any(|part| {
            let files = part.files.iter().filter(|file| file.written == super::WriteTime::AtEachStart);
            let variables =
                part.environment.iter().chain(part.services.iter().flat_map(|service| &service.environment));
            let mut texts = part
                .commands()
                .flatten()
                .chain(files.map(|file| &file.text))
                .chain(variables.map(|(_, text)| text));
            texts.any(|text| super::placeholders(text).any(|found| found.name == name))
        })
    }
}
