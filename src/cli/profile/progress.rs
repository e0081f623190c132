//! Shows how far a profile has come: a line for each answer, and a status line with the rows that are running.

use std::time::Instant;

use answers::Answer;
use answers::profile::render::verdict_in_cell;
use report::terminal::{self, Busy};
use suite::Language;
use util::exit::Failure;

pub(super) struct Progress {
    language: Language,
    /// The cells that this command has to ask, with the repetitions that are known so far.
    total: usize,
    done: usize,
    running: Vec<String>,
    begun: Instant,
    status: Busy,
}

impl Progress {
    pub(super) fn new(total: usize, language: Language) -> Self {
        Self {
            language,
            total,
            done: 0,
            running: Vec::new(),
            begun: Instant::now(),
            status: terminal::busy("profiling"),
        }
    }

    pub(super) fn add_repetition(&mut self) {
        self.total += 1;
    }

    pub(super) fn start(&mut self, id: &str) {
        self.running.push(id.to_owned());
        self.show();
    }

    pub(super) fn finish(&mut self, column: &str, id: &str, result: &Result<Answer, Failure>) {
        self.running.retain(|running| running != id);
        self.done += 1;
        let outcome = match result {
            Ok(answer) => {
                format!("{}  {}", verdict_in_cell(answer.verdict, self.language), answer.brief(self.language))
            }
            Err(failure) => format!("error: {failure}"),
        };
        terminal::note(format!("{}  {column}  {id}  {outcome}", self.counter()).trim_end());
        self.show();
    }

    /// "[12/70 03:20]".
    fn counter(&self) -> String {
        let seconds = self.begun.elapsed().as_secs();
        format!("[{}/{} {:02}:{:02}]", self.done, self.total, seconds / 60, seconds % 60)
    }

    fn show(&self) {
        self.status.show(&format!("{}/{}  {}", self.done, self.total, self.running.join(", ")));
    }
}
