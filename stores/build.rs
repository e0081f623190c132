//! Lists the files in `files/`, so that a new store needs no line of Rust.

use std::path::Path;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=files");
    let mut lines = Vec::new();
    for entry in fs::read_dir("files")? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        if [".yaml", ".py", ".go"].iter().any(|ending| name.ends_with(ending)) {
            lines.push(format!(
                r#"({name:?}, include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/files/", {name:?})))"#
            ));
        }
    }
    lines.sort();
    fs::write(
        Path::new(&env::var_os("OUT_DIR").unwrap_or_default()).join("files.rs"),
        format!("&[{}]", lines.join(",\n")),
    )
}
