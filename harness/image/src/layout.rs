//! Finds the configuration and the layers of an image: in an OCI layout, or in what `docker save` writes.
//!
//! Reference: the OCI Image Format Specification, "Image Layout".

use std::io;
use std::path::{Path, PathBuf};

use oci_spec::image::{Arch, Config, Descriptor, ImageConfiguration, ImageIndex, ImageManifest, Os};
use serde::Deserialize;

use crate::layer::inside;

/// How many indexes may lie in one another.
const DEPTH_MAX: usize = 4;

/// An entry of `manifest.json`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Saved {
    config: PathBuf,
    layers: Vec<PathBuf>,
}

/// The configuration, and the files of the layers from the lowest one on.
pub(crate) fn read(layout: &Path) -> io::Result<(Config, Vec<PathBuf>)> {
    let files = match (layout.join("manifest.json"), layout.join("index.json")) {
        (saved, _) if saved.exists() => {
            match <[Saved; 1]>::try_from(serde_json::from_slice::<Vec<Saved>>(&std::fs::read(saved)?)?) {
                Ok([image]) => image,
                Err(images) => {
                    return Err(io::Error::other(format!("it has {} images: save just one", images.len())));
                }
            }
        }
        (_, index) if index.exists() => of_index(layout, &index, 0)?,
        _ => {
            return Err(io::Error::other(
                "it has neither `manifest.json` nor `index.json`: write it with `docker save`, not `docker export`",
            ));
        }
    };
    let image = ImageConfiguration::from_file(inside(layout, &files.config)?)
        .map_err(|error| io::Error::other(format!("its configuration: {error}")))?;
    if (image.os(), image.architecture()) != (&Os::Linux, &Arch::default()) {
        return Err(io::Error::other(format!(
            "it is for {}/{}, and this host is linux/{}",
            image.os(),
            image.architecture(),
            Arch::default()
        )));
    }
    let layers = files.layers.iter().map(|layer| inside(layout, layer)).collect::<io::Result<_>>()?;
    Ok((image.config().clone().unwrap_or_default(), layers))
}

fn blob(descriptor: &Descriptor) -> PathBuf {
    Path::new("blobs").join(descriptor.digest().algorithm().to_string()).join(descriptor.digest().digest())
}

fn of_index(layout: &Path, file: &Path, depth: usize) -> io::Result<Saved> {
    let index =
        ImageIndex::from_file(file).map_err(|error| io::Error::other(format!("its index: {error}")))?;
    let is_for_this_host = |entry: &&Descriptor| {
        entry
            .platform()
            .as_ref()
            .is_none_or(|platform| (platform.os(), platform.architecture()) == (&Os::Linux, &Arch::default()))
    };
    let fitting: Vec<&Descriptor> = index.manifests().iter().filter(is_for_this_host).collect();
    let only = match fitting[..] {
        [first, ..]
            if depth < DEPTH_MAX
                && (depth > 0 || fitting.iter().all(|other| other.digest() == first.digest())) =>
        {
            first
        }
        _ => {
            return Err(io::Error::other(format!(
                "it has {} images for linux/{}, and must have one",
                fitting.len(),
                Arch::default()
            )));
        }
    };
    let file = inside(layout, &blob(only))?;
    if ["index", "list"].iter().any(|word| only.media_type().to_string().contains(word)) {
        return of_index(layout, &file, depth + 1);
    }
    let manifest =
        ImageManifest::from_file(file).map_err(|error| io::Error::other(format!("its manifest: {error}")))?;
    Ok(Saved { config: blob(manifest.config()), layers: manifest.layers().iter().map(blob).collect() })
}
