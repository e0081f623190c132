//! Finds the configuration and the layers of an image: in an OCI layout, or in what `docker save` writes.
//!
//! Invariant: no blob is parsed before it is verified.
//! Reference: the OCI Image Format Specification, "Image Layout", "Image Index" and "Image Configuration".

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::UnpackError;
use crate::digest::{Digest, Verifying};
use crate::paths::inside;
use crate::spec::{Config, Descriptor, ImageConfiguration, Index, Manifest, Platform, host_architecture};

const SAVED: &str = "manifest.json";
const INDEX: &str = "index.json";
/// How many indexes may be nested.
const DEPTH_MAX: usize = 8;

/// The media types of OCI and of Docker.
const INDEX_TYPES: [&str; 2] =
    ["application/vnd.oci.image.index.v1+json", "application/vnd.docker.distribution.manifest.list.v2+json"];
const MANIFEST_TYPES: [&str; 2] =
    ["application/vnd.oci.image.manifest.v1+json", "application/vnd.docker.distribution.manifest.v2+json"];
const CONFIG_TYPES: [&str; 2] =
    ["application/vnd.oci.image.config.v1+json", "application/vnd.docker.container.image.v1+json"];

type Result<T> = std::result::Result<T, UnpackError>;

pub(crate) struct Image {
    pub(crate) config: Config,
    /// From the lowest one on.
    pub(crate) layers: Vec<Layer>,
    /// The files of the configuration and of the manifest.
    sources: Vec<PathBuf>,
    /// Whether it runs on every processor of its architecture.
    is_baseline: bool,
}

pub(crate) struct Layer {
    pub(crate) blob: Blob,
    /// The digest of the uncompressed archive.
    pub(crate) diff_id: Option<Digest>,
}

/// A file of the image, with what is known of its content.
pub(crate) struct Blob {
    /// How messages call it.
    pub(crate) name: String,
    pub(crate) file: PathBuf,
    digest: Option<Digest>,
    size: Option<u64>,
}

impl Blob {
    /// The blob at a path of the layout. Some tools put the digest into that path.
    fn at(layout: &Path, path: &Path, role: &str) -> Result<Self> {
        let text = path.to_string_lossy();
        let name = format!("{role} ({})", text.escape_debug());
        let file = inside(layout, path).map_err(|error| UnpackError::damaged(&name, error))?;
        let digest = match text.strip_prefix("blobs/") {
            Some(rest) => rest.replace('/', ":"),
            None => text.strip_suffix(".json").map_or(text.to_string(), |hex| format!("sha256:{hex}")),
        };
        Ok(Self { name, file, digest: Digest::try_from(digest).ok(), size: None })
    }

    fn new(layout: &Path, descriptor: &Descriptor, role: &str) -> Result<Self> {
        let digest = &descriptor.digest;
        let path = format!("blobs/{}/{}", digest.algorithm, digest.encoded);
        Ok(Self { size: Some(descriptor.size), ..Self::at(layout, path.as_ref(), role)? })
    }

    pub(crate) fn damaged(&self, problem: impl ToString) -> UnpackError {
        UnpackError::damaged(&self.name, problem)
    }

    pub(crate) fn verify(&self) -> Result<()> {
        let length = match fs::metadata(&self.file) {
            Ok(found) if found.is_file() => found.len(),
            _ => return Err(self.damaged("its file is missing")),
        };
        if let Some(size) = self.size
            && size != length
        {
            return Err(self.damaged(format!("it has {length} bytes, but the image expects {size}")));
        }
        let file = File::open(&self.file).map_err(UnpackError::Absent)?;
        Verifying::new(file, self.digest.as_ref()).finish().map(drop).map_err(|error| self.damaged(error))
    }

    fn parse<T: DeserializeOwned>(&self) -> Result<T> {
        self.verify()?;
        let bytes = fs::read(&self.file).map_err(UnpackError::Absent)?;
        serde_json::from_slice(&bytes).map_err(|error| self.damaged(error))
    }
}

/// An entry of `manifest.json`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Saved {
    config: PathBuf,
    layers: Vec<PathBuf>,
}

/// The files that the image in a folder consists of, as far as they can be found.
pub(crate) fn files(layout: &Path) -> Vec<PathBuf> {
    let mut files = vec![layout.join(SAVED), layout.join(INDEX)];
    if let Ok(image) = read(layout) {
        files.extend(image.sources);
        files.extend(image.layers.into_iter().map(|layer| layer.blob.file));
    }
    files
}

/// The one image for this host. Its layers are not verified yet.
pub(crate) fn read(layout: &Path) -> Result<Image> {
    let list = Blob::at(layout, SAVED.as_ref(), "the list of images")?;
    let index = Blob::at(layout, INDEX.as_ref(), "the index")?;
    let mut search = Search { layout, other_platform: None, missing: None };
    let mut images = Vec::new();
    if list.file.exists() {
        for saved in list.parse::<Vec<Saved>>()? {
            let config = Blob::at(layout, &saved.config, "the configuration")?;
            let layers =
                saved.layers.iter().enumerate().map(|(at, path)| Blob::at(layout, path, &layer_role(at)));
            images.extend(search.image(&config, layers.collect::<Result<_>>()?)?);
        }
    } else if !index.file.exists() {
        return Err(UnpackError::Unsuitable(format!(
            "it has neither `{SAVED}` nor `{INDEX}`, so it is cut off, or is no image. `docker export` writes none"
        )));
    }
    if images.is_empty() && index.file.exists() {
        images = search.images_of_index(&index, 0)?;
    }
    // An image with several tags is listed several times.
    images.sort_by(|one, other| one.sources.cmp(&other.sources));
    images.dedup_by(|one, other| one.sources.first() == other.sources.first());
    match <[Image; 1]>::try_from(images) {
        Ok([image]) => Ok(image),
        Err(images) => Err(search.failure(images.len())),
    }
}

fn layer_role(position: usize) -> String {
    format!("layer {}", position + 1)
}

/// Looks for the images that this host can run, and remembers why it passed over the others.
struct Search<'a> {
    layout: &'a Path,
    other_platform: Option<String>,
    missing: Option<Blob>,
}

impl Search<'_> {
    fn failure(self, found: usize) -> UnpackError {
        if found == 0 {
            if let Some(blob) = self.missing {
                return blob.damaged("its file is missing");
            }
            if let Some(platform) = self.other_platform {
                return UnpackError::OtherPlatform(platform);
            }
        }
        UnpackError::Unsuitable(format!(
            "it has {found} images for linux/{}, and must have one",
            host_architecture()
        ))
    }

    fn fits(&mut self, platform: &Platform) -> bool {
        let Platform { os, architecture, .. } = platform;
        let fits = os == "linux" && architecture == host_architecture();
        // Attestations and signatures have an unknown or empty platform.
        if !fits && !matches!(os.as_str(), "" | "unknown") {
            self.other_platform
                .get_or_insert_with(|| format!("{os}/{architecture}").escape_debug().to_string());
        }
        fits
    }

    fn images_of_index(&mut self, index: &Blob, depth: usize) -> Result<Vec<Image>> {
        if depth > DEPTH_MAX {
            return Err(index.damaged("its indexes are nested too deeply"));
        }
        let mut images = Vec::new();
        for entry in &index.parse::<Index>()?.manifests {
            let media_type = &entry.media_type;
            let is_index = INDEX_TYPES.contains(&media_type.as_str());
            let platform = entry.platform.as_ref();
            if !(is_index || MANIFEST_TYPES.contains(&media_type.as_str()))
                || platform.is_some_and(|platform| !self.fits(platform))
            {
                continue;
            }
            let blob = Blob::new(self.layout, entry, if is_index { "the index" } else { "the manifest" })?;
            if !blob.file.exists() {
                // A nested index lists all variants, also those that were not pulled.
                self.missing.get_or_insert(blob);
            } else if is_index {
                images.extend(self.images_of_index(&blob, depth + 1)?.into_iter().take(1));
            } else if let Some(mut image) = self.image_of_manifest(blob)? {
                image.is_baseline &= platform.is_none_or(Platform::is_baseline);
                images.push(image);
            }
        }
        if images.iter().any(|image| image.is_baseline) {
            images.retain(|image| image.is_baseline);
        }
        Ok(images)
    }

    /// `None` for another platform, and for an artifact such as an attestation.
    fn image_of_manifest(&mut self, blob: Blob) -> Result<Option<Image>> {
        let manifest: Manifest = blob.parse()?;
        if !CONFIG_TYPES.contains(&manifest.config.media_type.as_str()) {
            return Ok(None);
        }
        let config = Blob::new(self.layout, &manifest.config, "the configuration")?;
        let layers = manifest.layers.iter().enumerate();
        let layers = layers.map(|(at, layer)| Blob::new(self.layout, layer, &layer_role(at)));
        let Some(mut image) = self.image(&config, layers.collect::<Result<_>>()?)? else { return Ok(None) };
        image.sources.push(blob.file);
        Ok(Some(image))
    }

    /// `None` for another platform.
    fn image(&mut self, config: &Blob, blobs: Vec<Blob>) -> Result<Option<Image>> {
        let image: ImageConfiguration = config.parse()?;
        if !self.fits(&image.platform) {
            return Ok(None);
        }
        if image.rootfs.kind != "layers" {
            return Err(config.damaged(format!("`rootfs.type` is {:?}, not \"layers\"", image.rootfs.kind)));
        }
        let diff_ids = image.rootfs.diff_ids;
        if !diff_ids.is_empty() && diff_ids.len() != blobs.len() {
            return Err(config.damaged(format!(
                "it lists {} layers, but the manifest lists {}",
                diff_ids.len(),
                blobs.len()
            )));
        }
        let mut diff_ids = diff_ids.into_iter();
        let layers = blobs.into_iter().map(|blob| Layer { blob, diff_id: diff_ids.next() }).collect();
        Ok(Some(Image {
            config: image.config.unwrap_or_default(),
            layers,
            sources: vec![config.file.clone()],
            is_baseline: image.platform.is_baseline(),
        }))
    }
}
