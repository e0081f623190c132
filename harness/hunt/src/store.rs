//! The store of a suite, as another suite file can name it.

use std::fs;
use std::path::{Path, PathBuf};

use suite::{Colour, Suite, SystemUse, Vocabulary};

/// A store, with the words to read suites about it.
#[derive(Clone)]
pub struct Store {
    /// Its name, or the absolute path of its file.
    pub word: String,
    pub vocabulary: Vocabulary,
}

impl Store {
    /// The store of a system. A described store stays as it was recorded, even if its file has changed since.
    pub fn of(system: &SystemUse) -> Self {
        let vocabulary = suite::vocabulary();
        let shipped = vocabulary.system(&system.system).and_then(|known| known.description);
        let Some(description) = system
            .described
            .as_deref()
            .filter(|own| shipped.is_none_or(|shipped| shipped.folder != own.folder))
        else {
            return Self { word: system.system.clone(), vocabulary };
        };
        let folder = &description.folder;
        let files = fs::read_dir(folder)
            .into_iter()
            .flatten()
            .flatten()
            .map(|entry| entry.path())
            .filter(|path| suite::is_suite(path));
        let stores = files
            .filter_map(|path| Some((suite::read_store("", &fs::read(&path).ok()?, folder).ok()?, path)));
        let best = stores
            .filter(|(store, _)| store.name == description.name)
            .max_by_key(|(store, _)| store == description);
        let word = best
            .map_or_else(|| folder.join(format!("{}.yaml", description.name)), |(_, path)| path)
            .display()
            .to_string();
        Self { vocabulary: suite::with_store(vocabulary, &word, description.clone()), word }
    }

    /// Reads a suite about it. A warning is an error here: it says that a violation may be no bug of the store.
    pub fn read(&self, text: &str) -> Result<Suite, String> {
        let mut file = suite::read_file("the drawn suite", text.as_bytes(), &[], &self.vocabulary)
            .map_err(|problems| problems.render(Colour::Plain))?;
        if let Some(warnings) = file.warnings {
            return Err(warnings.render(Colour::Plain));
        }
        let mut suite = file.suites.swap_remove(0);
        // No person has asked for these checks, so a run may give them nothing to judge.
        suite.checks.iter_mut().for_each(|check| check.named = false);
        Ok(suite)
    }

    /// The word after `use:` for a suite in this folder. A relative path survives a commit and a clone.
    pub fn word_in(&self, folder: &Path) -> String {
        let file = Path::new(&self.word);
        let Some(folder) = folder.canonicalize().ok().filter(|_| file.is_absolute()) else {
            return self.word.clone();
        };
        let common =
            folder.components().zip(file.components()).take_while(|(one, other)| one == other).count();
        let up: PathBuf = folder.components().skip(common).map(|_| "..").collect();
        up.join(file.components().skip(common).collect::<PathBuf>()).display().to_string()
    }
}
