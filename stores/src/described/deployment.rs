//! The parts of a description that say what runs where: roles, services and images.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::Description;
use super::fill::{Escaping, fill};
use crate::ids::NodeId;
use crate::roles::place_of;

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
    /// The directory in which the image is unpacked. The caller sets it before building the store.
    #[serde(skip)]
    pub unpacked: PathBuf,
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

    pub(super) fn role_name(&self, node: NodeId) -> &str {
        self.role_of(node).map_or("", |role| &role.name)
    }

    /// The images of all kinds of nodes.
    pub fn images_mut(&mut self) -> impl Iterator<Item = &mut Image> {
        self.image.iter_mut().chain(self.roles.iter_mut().flat_map(|role| &mut role.description.image))
    }

    /// The files of [`Self::images_mut`], with these settings.
    pub fn image_files(&self, chosen: &[(String, String)]) -> Vec<PathBuf> {
        let defaults = self
            .settings
            .iter()
            .filter_map(|setting| Some((setting.name.clone(), setting.values.first()?.clone())));
        let values = defaults
            .chain(chosen.iter().cloned())
            .map(|(name, value)| (name, crate::environment::expand(&value).into_owned()))
            .chain([("folder".to_owned(), self.folder.display().to_string())])
            .collect();
        self.parts()
            .flat_map(|part| &part.image)
            .map(|image| self.folder.join(fill(&image.file, &values, Escaping::Plain)))
            .collect()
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
