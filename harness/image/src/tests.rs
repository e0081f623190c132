//! Whole images, written here and unpacked.

use std::fs;
use std::io::Write;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

use ring::digest::{Algorithm, SHA256, SHA512};
use serde_json::{Value, json};
use tar::EntryType;
use tempfile::TempDir;

use crate::cache::unpack_to;
use crate::{ROOT, UnpackError};

/// An archive. The text of an entry is `/` for a directory, `->x` for a symbolic link, `=>x` for a hard link and `|` for a FIFO.
fn archive(entries: &[(&str, &str)]) -> Vec<u8> {
    let mut archive = tar::Builder::new(Vec::new());
    for (path, text) in entries {
        let mut header = tar::Header::new_gnu();
        // The builder itself refuses `..`.
        header.as_old_mut().name[..path.len()].copy_from_slice(path.as_bytes());
        let (kind, link, content) = match text.split_at_checked(2).unwrap_or((text, "")) {
            ("/", _) => (EntryType::Directory, "", ""),
            ("|", _) => (EntryType::Fifo, "", ""),
            ("->", target) => (EntryType::Symlink, target, ""),
            ("=>", target) => (EntryType::Link, target, ""),
            _ => (EntryType::Regular, "", *text),
        };
        header.set_entry_type(kind);
        header.set_link_name_literal(link).unwrap();
        header.set_mode(0o555);
        header.set_mtime(1000);
        header.set_size(content.len() as u64);
        header.set_cksum();
        archive.append(&header, content.as_bytes()).unwrap();
    }
    archive.into_inner().unwrap()
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

fn zstd(bytes: &[u8]) -> Vec<u8> {
    ruzstd::encoding::compress_to_vec(bytes, ruzstd::encoding::CompressionLevel::Fastest)
}

/// An OCI layout in a scratch directory.
struct Layout {
    scratch: TempDir,
    hash: (&'static str, &'static Algorithm),
}

impl Layout {
    fn new() -> Self {
        Self { scratch: tempfile::tempdir().unwrap(), hash: ("sha256", &SHA256) }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.scratch.path().join("layout").join(name)
    }

    fn write(&self, name: &str, bytes: impl AsRef<[u8]>) {
        fs::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        fs::write(self.path(name), bytes).unwrap();
    }

    fn digest(&self, bytes: &[u8]) -> String {
        format!("{}:{}", self.hash.0, crate::digest::hex(ring::digest::digest(self.hash.1, bytes).as_ref()))
    }

    fn name(&self, bytes: &[u8]) -> String {
        format!("blobs/{}", self.digest(bytes).replace(':', "/"))
    }

    fn blob(&self, kind: &str, bytes: impl AsRef<[u8]>) -> Value {
        let bytes = bytes.as_ref();
        self.write(&self.name(bytes), bytes);
        json!({ "mediaType": format!("application/vnd.oci.image.{kind}"), "digest": self.digest(bytes), "size": bytes.len() })
    }

    fn config(&self, architecture: &str, archives: &[Vec<u8>]) -> String {
        let diff_ids: Vec<String> = archives.iter().map(|archive| self.digest(archive)).collect();
        json!({ "os": "linux", "architecture": architecture, "rootfs": { "type": "layers", "diff_ids": diff_ids } }).to_string()
    }

    /// `blobs` are the `archives` as they are stored.
    fn manifest(&self, architecture: &str, archives: &[Vec<u8>], blobs: &[Vec<u8>]) -> Value {
        let config = self.blob("config.v1+json", self.config(architecture, archives));
        let layers: Vec<Value> = blobs.iter().map(|blob| self.blob("layer.v1.tar", blob)).collect();
        self.blob(
            "manifest.v1+json",
            json!({ "schemaVersion": 2, "config": config, "layers": layers }).to_string(),
        )
    }

    fn with_image(self, archives: &[Vec<u8>], blobs: &[Vec<u8>]) -> Self {
        self.write("index.json", index(&[self.manifest(&host(), archives, blobs)]));
        self
    }

    fn unpack_file(&self, file: &Path) -> Result<PathBuf, UnpackError> {
        let place = self.scratch.path().join("cache/image");
        crate::paths::remove(&place).unwrap();
        unpack_to(file, &place).map(|()| place.join(ROOT))
    }

    fn unpack(&self) -> Result<PathBuf, UnpackError> {
        self.unpack_file(&self.path(""))
    }

    #[track_caller]
    fn is_refused(&self, words: &str) {
        let error = self.unpack().unwrap_err();
        assert!(error.is_bad_input() && error.to_string().contains(words), "{error}");
        assert!(!self.scratch.path().join("cache/image").exists());
    }
}

fn host() -> String {
    crate::spec::host_architecture().to_owned()
}

fn index(entries: &[Value]) -> String {
    json!({ "schemaVersion": 2, "manifests": entries }).to_string()
}

/// All files, links and empty directories, in the notation of [`archive`].
fn tree(root: &Path) -> Vec<String> {
    let mut found = Vec::new();
    for entry in fs::read_dir(root).unwrap().map(Result::unwrap) {
        let name = entry.file_name().into_string().unwrap();
        let kind = entry.file_type().unwrap();
        if kind.is_symlink() {
            found.push(format!("{name}->{}", fs::read_link(entry.path()).unwrap().display()));
        } else if kind.is_dir() {
            let below = tree(&entry.path());
            if below.is_empty() {
                found.push(format!("{name}/"));
            }
            found.extend(below.iter().map(|path| format!("{name}/{path}")));
        } else if kind.is_fifo() {
            found.push(format!("{name}|"));
        } else {
            found.push(format!("{name}={}", fs::read_to_string(entry.path()).unwrap()));
        }
    }
    found.sort();
    found
}

#[test]
fn a_layer_changes_the_lower_ones_in_any_order_of_its_entries() {
    let lower = archive(&[("d", "/"), ("d/a", "1"), ("d/s/b", "1"), ("l", "->d")]);
    let cases: &[(&[(&str, &str)], &str)] = &[
        (&[("d/n", "2"), ("d/.wh..wh..opq", "")], "d/n=2 l->d"),
        (&[("d/a", "2"), ("d/.wh.a", ""), ("./d/.wh.s", "")], "d/a=2 l->d"),
        (&[("n", "2"), (".wh..wh..opq", "")], "n=2"),
        (&[(".wh.l", "")], "d/a=1 d/s/b=1"),
        (&[("l", "/"), ("l/.wh..wh..opq", "")], "d/a=1 d/s/b=1 l/"),
        (&[("l/a", "2"), ("l/.wh..wh..opq", "")], "d/a=1 d/s/b=1 l/a=2"),
        (&[("l", "/"), ("l/.wh.a", ""), ("l/s/.wh.b", "")], "d/a=1 d/s/b=1 l/"),
        (&[(".wh.l", ""), ("l/.wh.a", "")], "d/a=1 d/s/b=1"),
        (&[("l", "2"), ("l/.wh.a", "")], "d/a=1 d/s/b=1 l=2"),
        (&[("d/s", "->."), ("d/s/.wh.a", "")], "d/a=1 d/s->. l->d"),
        (&[("d/a", "/"), ("d/s", "2")], "d/a/ d/s=2 l->d"),
        (&[("d/a/n", "2"), ("l/p", "|")], "d/a/n=2 d/p| d/s/b=1 l->d"),
        (&[("h", "=>/d/a"), ("k", "=>l"), ("l", "=>l")], "d/a=1 d/s/b=1 h=1 k->d l->d"),
    ];
    for (entries, expected) in cases {
        for upper in [entries.to_vec(), entries.iter().rev().copied().collect()] {
            let layers = [lower.clone(), archive(&upper)];
            let layout = Layout::new().with_image(&layers, &layers);
            let root = layout.scratch.path().join(ROOT);
            fs::create_dir(&root).unwrap();
            for layer in crate::layout::read(&layout.path("")).unwrap().layers {
                crate::layer::apply(&layer, &root).unwrap();
            }
            assert_eq!(tree(&root).join(" "), *expected, "{upper:?}");
        }
    }
}

#[test]
fn times_and_modes_are_kept_and_the_user_can_write_to_all_directories() {
    let layers = [archive(&[("d", "/"), ("d/a", "1"), ("d/h", "=>d/a")])];
    let layout = Layout::new().with_image(&layers, &layers);
    let root = layout.unpack().unwrap();
    let [directory, file] = ["d", "d/a"].map(|path| fs::metadata(root.join(path)).unwrap());
    assert_eq!((directory.mode() & 0o777, directory.mtime()), (0o755, 1000));
    assert_eq!((file.mode() & 0o777, file.mtime(), file.nlink()), (0o555, 1000, 2));
}

#[test]
fn no_path_and_no_link_leads_out_of_the_root() {
    let outside = tempfile::tempdir().unwrap();
    fs::write(outside.path().join("mine"), "mine").unwrap();
    let link = format!("->{}", outside.path().display());
    let layers = [
        archive(&[("out", &link), ("up", "->../../../.."), ("file", &format!("{link}/mine"))]),
        archive(&[("out/.wh.mine", ""), ("out/new", "x"), ("up/a", "x"), ("../../b", "x"), ("file", "x")]),
        archive(&[("out/.wh..wh..opq", ""), ("up/.wh...", "")]),
    ];
    let layout = Layout::new().with_image(&layers, &layers);
    let root = layout.unpack().unwrap();
    assert!(root.join("a").exists() && root.join("b").exists());
    let stealing = [archive(&[("out", &link), ("stolen", "=>out/mine")])];
    Layout::new().with_image(&stealing, &stealing).is_refused("stolen");
    assert_eq!(tree(outside.path()), ["mine=mine"]);
}

#[test]
fn all_frames_and_members_of_a_compressed_layer_are_read() {
    let whole = archive(&[("a", "1"), ("b", "2")]);
    let skippable = [0x5a, 0x2a, 0x4d, 0x18, 2, 0, 0, 0, 7, 7].to_vec();
    for cut in [1024, 513] {
        let (first, second) = whole.split_at(cut);
        for blob in [
            [zstd(first), zstd(second)].concat(),
            [skippable.clone(), zstd(first), skippable.clone(), zstd(&[]), zstd(second), skippable.clone()]
                .concat(),
            [gzip(first), gzip(&[]), gzip(second), vec![0; 20]].concat(),
        ] {
            let layout = Layout::new().with_image(std::slice::from_ref(&whole), &[blob]);
            assert_eq!(tree(&layout.unpack().unwrap()), ["a=1", "b=2"]);
        }
    }
}

#[test]
fn a_layer_may_lack_its_padding_but_not_its_content() {
    let whole = archive(&[("a", "12345")]);
    let [unpadded, cut] = [517, 516].map(|length| [whole[..length].to_vec()]);
    let layout = Layout::new().with_image(&unpadded, &unpadded);
    assert_eq!(tree(&layout.unpack().unwrap()), ["a=12345"]);
    Layout::new().with_image(&cut, &cut).is_refused("it ends in \"a\"");
}

#[test]
fn damage_to_any_blob_is_found() {
    let layers = [archive(&[("a", "1")]), archive(&[("b", "2")])];
    for hash in [("sha256", &SHA256), ("sha512", &SHA512)] {
        let layout = Layout { hash, ..Layout::new() }.with_image(&layers, &layers);
        for blob in fs::read_dir(layout.path("blobs").join(hash.0)).unwrap().map(Result::unwrap) {
            let name = blob.file_name().into_string().unwrap();
            let intact = fs::read(blob.path()).unwrap();
            let mut flipped = intact.clone();
            flipped[intact.len() - 5] ^= 1;
            for damaged in [flipped, intact[1..].to_vec()] {
                fs::write(blob.path(), damaged).unwrap();
                layout.is_refused(&name);
            }
            fs::remove_file(blob.path()).unwrap();
            layout.is_refused(&name);
            fs::write(blob.path(), intact).unwrap();
        }
        assert!(layout.unpack().is_ok());
    }
    let mut wrong_checksum = gzip(&layers[0]);
    let at = wrong_checksum.len() - 8;
    wrong_checksum[at] ^= 1;
    Layout::new().with_image(&layers[..1], &[wrong_checksum]).is_refused("checksum");
    Layout::new().with_image(&layers[..1], &layers[1..]).is_refused("layer 1");
    Layout::new().with_image(&layers, &layers[..1]).is_refused("it lists 2 layers");
}

#[test]
fn what_docker_saves_is_verified_too() {
    let layout = Layout::new();
    let layer = archive(&[("a", "1")]);
    let config = layout.config(&host(), std::slice::from_ref(&layer));
    let name = format!("{}.json", &layout.digest(config.as_bytes())["sha256:".len()..]);
    layout.write(&name, &config);
    layout.write("id/layer.tar", &layer);
    layout.write("manifest.json", json!([{ "Config": name, "Layers": ["id/layer.tar"] }]).to_string());
    let mut saved = tar::Builder::new(Vec::new());
    saved.append_dir_all(".", layout.path("")).unwrap();
    let saved = gzip(&saved.into_inner().unwrap());
    let file = layout.scratch.path().join("saved.tgz");
    fs::write(&file, &saved).unwrap();
    assert_eq!(tree(&layout.unpack_file(&file).unwrap()), ["a=1"]);
    fs::write(&file, &saved[..saved.len() - 3]).unwrap();
    assert!(layout.unpack_file(&file).unwrap_err().is_bad_input());

    layout.write("id/layer.tar", archive(&[("a", "2")]));
    layout.is_refused("layer 1 (id/layer.tar)");
    layout.write(&name, config + " ");
    layout.is_refused("the configuration");
}

#[test]
fn the_image_for_this_host_is_chosen() {
    let layout = Layout::new();
    let image = |architecture: &str, text: &str| {
        let layers = [archive(&[("is", text)])];
        layout.manifest(architecture, &layers, &layers)
    };
    let on = |mut entry: Value, platform: Value| {
        entry["platform"] = platform;
        entry
    };
    let artifact = json!({ "schemaVersion": 2, "config": layout.blob("other", "{}"), "layers": [] });
    let others = [
        image("s390x", "foreign"),
        on(image(&host(), "attestation"), json!({ "os": "unknown", "architecture": "unknown" })),
        layout.blob("manifest.v1+json", artifact.to_string()),
        layout.blob("list-of-the-future", "?"),
    ];
    let newer =
        on(image(&host(), "newer"), json!({ "os": "linux", "architecture": host(), "variant": "v9" }));
    let inner = index(&[&others[..], &[newer, image(&host(), "right"), image(&host(), "second")]].concat());
    let outer = layout.blob("index.v1+json", index(&[layout.blob("index.v1+json", inner)]));
    layout.write("index.json", index(&[&others[..], &[outer.clone(), outer]].concat()));
    assert_eq!(tree(&layout.unpack().unwrap()), ["is=right"]);

    layout.write("index.json", index(&[image(&host(), "one"), image(&host(), "two")]));
    layout.is_refused("it has 2 images");
    layout.write("index.json", index(&others));
    assert!(
        matches!(layout.unpack(), Err(UnpackError::OtherPlatform(platform)) if platform == "linux/s390x")
    );
}

#[test]
fn the_cache_serves_no_stale_and_no_partial_tree() {
    let layers = [archive(&[("a", "1")])];
    let layout = Layout::new().with_image(&layers, &layers);
    let left = layout.scratch.path().join("cache/partial/image/root/left");
    fs::create_dir_all(&left).unwrap();
    assert_eq!(tree(&layout.unpack().unwrap()), ["a=1"]);

    let before = crate::place(&layout.path("")).unwrap();
    let blob = layout.path(&layout.name(&layers[0]));
    assert_eq!(crate::place(&layout.path("")).unwrap(), before);
    let old = fs::metadata(&blob).unwrap();
    // The clock of a file system is coarse.
    while fs::metadata(&blob).unwrap().ctime_nsec() == old.ctime_nsec()
        && fs::metadata(&blob).unwrap().ctime() == old.ctime()
    {
        fs::write(&blob, archive(&[("a", "2")])).unwrap();
    }
    fs::File::open(&blob).unwrap().set_modified(old.modified().unwrap()).unwrap();
    assert_ne!(crate::place(&layout.path("")).unwrap(), before);
}
