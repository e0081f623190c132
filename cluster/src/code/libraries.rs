//! Decides which of the files that a process has loaded have the code of the store. It reads none of them.
//!
//! A server may load dozens of the system's libraries, whose functions would bury its own.

use super::origin::names_consensus;

/// The libraries that installations outside the system's folders commonly bring along, by the beginnings of their names.
const COMMON: &str = "absl asan atomic brotli bz2 c++ cares com_err crypt curl edit event expat ffi gcc gflags glog gomp grpc gssapi \
    iconv icu jemalloc k5crypto keyutils krb5 lber ldap lua lz4 lzma mimalloc ncurses nghttp numa pcre protobuf pthread re2 readline \
    resolv sasl snappy sqlite ssl stdc++ systemd tcmalloc tinfo tsan unwind uring util uuid xml xslt yaml zstd";
/// The common libraries whose names are so short that they must match as a whole.
const COMMON_SHORT: [&str; 6] = ["c", "dl", "m", "rt", "uv", "z"];
const SYSTEM_FOLDERS: [&str; 3] = ["/usr/lib/", "/usr/lib64/", "-linux-gnu/"];
/// A shorter name would be in that of some program by chance.
const SHARED_LETTERS_MIN: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FileRole {
    Program,
    /// A library that is a part of the store.
    Library,
    Loader,
    Other,
}

/// The role of a file with code, in a process that has loaded `all` these.
pub(crate) fn role_of(path: &str, all: &[&str]) -> FileRole {
    let name = file_name(path);
    if name.starts_with("ld-") && is_library(name) {
        return FileRole::Loader;
    }
    if !is_library(name) {
        return FileRole::Program;
    }
    let stem = name.strip_prefix("lib").unwrap_or(name).split(['.', '-']).next().unwrap_or_default();
    let mut programs = all.iter().map(|path| file_name(path)).filter(|name| !is_library(name));
    let is_named_alike = stem.len() >= SHARED_LETTERS_MIN && programs.any(|program| program.contains(stem));
    let is_common = COMMON_SHORT.contains(&stem) || COMMON.split(' ').any(|common| stem.starts_with(common));
    let is_of_system = path.starts_with("/lib") || SYSTEM_FOLDERS.iter().any(|folder| path.contains(folder));
    if is_named_alike || names_consensus(stem) || !(is_common || is_of_system) {
        FileRole::Library
    } else {
        FileRole::Other
    }
}

fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

fn is_library(name: &str) -> bool {
    name.ends_with(".so") || name.contains(".so.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_library_belongs_to_the_store_by_its_name_or_by_its_folder() {
        let files = [
            ("/usr/bin/dqlite-demo", FileRole::Program),
            ("/usr/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2", FileRole::Loader),
            ("/usr/lib/x86_64-linux-gnu/libdqlite.so.0.0.1", FileRole::Library),
            ("/usr/lib/libraft.so.3", FileRole::Library),
            ("/srv/kv/build/libcore.so", FileRole::Library),
            ("/usr/lib/x86_64-linux-gnu/libgmp.so.10", FileRole::Other),
            ("/opt/conda/lib/libssl.so.3", FileRole::Other),
            ("/opt/conda/lib/libc.so.6", FileRole::Other),
        ];
        let all = files.map(|(path, _)| path);
        assert_eq!(all.map(|path| role_of(path, &all)), files.map(|(_, role)| role));
    }
}
