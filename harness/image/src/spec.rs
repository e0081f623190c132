//! The JSON documents of an image, with the fields that raftcheck reads.
//!
//! Invariant: unknown fields are ignored, and `null` stands for an absent field, as the specification demands.
//! Reference: the OCI Image Format Specification, "Image Index", "Image Manifest" and "Image Configuration".

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::digest::Digest;

/// The architecture of this host, by its name in images.
pub(crate) fn host_architecture() -> &'static str {
    match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    }
}

#[derive(Deserialize)]
pub(crate) struct Index {
    pub(crate) manifests: Vec<Descriptor>,
}

#[derive(Deserialize)]
pub(crate) struct Manifest {
    pub(crate) config: Descriptor,
    pub(crate) layers: Vec<Descriptor>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Descriptor {
    pub(crate) media_type: String,
    pub(crate) digest: Digest,
    pub(crate) size: u64,
    pub(crate) platform: Option<Platform>,
}

#[derive(Deserialize)]
pub(crate) struct Platform {
    pub(crate) os: String,
    pub(crate) architecture: String,
    variant: Option<String>,
}

impl Platform {
    /// Whether it is the oldest variant of amd64 or arm64, which runs on every processor of that architecture.
    pub(crate) fn is_baseline(&self) -> bool {
        matches!(self.variant.as_deref(), None | Some("" | "v1" | "v8"))
    }
}

#[derive(Deserialize)]
pub(crate) struct ImageConfiguration {
    #[serde(flatten)]
    pub(crate) platform: Platform,
    pub(crate) rootfs: RootFs,
    pub(crate) config: Option<Config>,
}

#[derive(Deserialize)]
pub(crate) struct RootFs {
    #[serde(rename = "type")]
    pub(crate) kind: String,
    pub(crate) diff_ids: Vec<Digest>,
}

/// How a container of the image runs.
#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Config {
    pub(crate) user: Option<String>,
    pub(crate) env: Option<Vec<String>>,
    pub(crate) entrypoint: Option<Vec<String>>,
    pub(crate) cmd: Option<Vec<String>>,
    pub(crate) working_dir: Option<String>,
    pub(crate) stop_signal: Option<String>,
    volumes: Option<BTreeMap<String, Value>>,
}

impl Config {
    pub(crate) fn volumes(&self) -> Vec<String> {
        self.volumes.iter().flat_map(BTreeMap::keys).cloned().collect()
    }
}
