//! The columns that a user asks for: on the command line, or in the file of `--columns`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use util::exit::Failure;

use super::Text;
use super::file::read_yaml;

/// A column before its store has been looked at.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ColumnPlan {
    pub title: String,
    /// A store file, or the name of a built-in store.
    pub store: PathBuf,
    /// Settings as `NAME=VALUE`.
    pub sets: Vec<String>,
    pub nodes: Option<u16>,
}

impl ColumnPlan {
    /// One column for each store. Its title is the name of the file, or its path if two files have one name.
    pub fn of_stores(stores: &[PathBuf]) -> Vec<Self> {
        let column = |store: &PathBuf| {
            let is_ambiguous = stores.iter().filter(|other| stem(other) == stem(store)).count() > 1;
            let title = if is_ambiguous { store.display().to_string() } else { stem(store) };
            Self { title, store: store.clone(), sets: Vec::new(), nodes: None }
        };
        stores.iter().map(column).collect()
    }

    /// Turns each column into one for each value of `NAME=A,B`.
    pub fn vary(columns: &[Self], variation: &str) -> Result<Vec<Self>, Failure> {
        let Some((name, values)) = variation.split_once('=') else {
            return Err(Failure::usage(format!(
                "--vary {variation}: give a setting with its values, such as --vary serializable=false,true"
            )));
        };
        let mut varied = Vec::new();
        for column in columns {
            for value in values.split(',') {
                let mut column = column.clone();
                column.title += &format!(" {name}={value}");
                column.sets.push(format!("{name}={value}"));
                varied.push(column);
            }
        }
        Ok(varied)
    }

    /// Adds the settings of all columns. A column's own value wins.
    pub fn add_defaults(&mut self, sets: &[String]) {
        let name = |set: &str| set.split('=').next().unwrap_or_default().to_owned();
        let is_open = |set: &&String| self.sets.iter().all(|own| name(own) != name(set));
        let defaults: Vec<String> = sets.iter().filter(is_open).cloned().collect();
        self.sets.splice(..0, defaults);
    }
}

fn stem(store: &Path) -> String {
    store.file_stem().unwrap_or(store.as_os_str()).to_string_lossy().into_owned()
}

/// The file of `--columns`. Its paths have been resolved.
#[derive(Debug, Default)]
pub struct ColumnsFile {
    pub title: Option<Text>,
    pub notes: Option<PathBuf>,
    pub columns: Vec<ColumnPlan>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenFile {
    title: Option<Text>,
    notes: Option<PathBuf>,
    columns: Vec<WrittenColumn>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenColumn {
    store: PathBuf,
    title: Option<String>,
    #[serde(default)]
    set: BTreeMap<String, String>,
    nodes: Option<u16>,
}

impl ColumnsFile {
    pub fn read(file: &Path) -> Result<Self, Failure> {
        let written: WrittenFile = read_yaml(file)?;
        if written.columns.is_empty() {
            return Err(Failure::usage(format!("{}: `columns` is empty", file.display())));
        }
        let folder = file.parent().unwrap_or(file);
        let mut columns = Vec::new();
        for column in written.columns {
            if column.nodes.is_some_and(|nodes| !(1..=suite::NODES_MAX).contains(&u64::from(nodes))) {
                let most = suite::NODES_MAX;
                return Err(Failure::usage(format!("{}: `nodes` must be from 1 to {most}", file.display())));
            }
            let sets: Vec<String> =
                column.set.iter().map(|(name, value)| format!("{name}={value}")).collect();
            let beside = folder.join(&column.store);
            let is_file = beside.is_file() || column.store.extension().is_some();
            columns.push(ColumnPlan {
                title: column
                    .title
                    .unwrap_or_else(|| [vec![stem(&column.store)], sets.clone()].concat().join(" ")),
                store: if is_file { beside } else { column.store },
                sets,
                nodes: column.nodes,
            });
        }
        Ok(Self { title: written.title, notes: written.notes.map(|notes| folder.join(notes)), columns })
    }
}
