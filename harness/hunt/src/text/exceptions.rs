//! The exceptions of a hunt, in words.

use checker::history::visible;
use judge::LoggedException;
use report::terminal::shorten;
use suite::{Language, localized};

use crate::exceptions::SurvivedException;
use crate::summary::Summary;

/// The columns for the message of an exception.
const MESSAGE_COLUMNS: usize = 100;

impl Summary {
    /// One line for each kind of exception, with a run to look at.
    pub fn exception_lines(&self, language: Language) -> Vec<String> {
        self.exceptions.iter().map(|exception| visible(&exception.line(language)).into_owned()).collect()
    }
}

impl SurvivedException {
    fn line(&self, language: Language) -> String {
        let LoggedException { kind, count, message, node, at, is_fatal } = &self.logged;
        let (name, frame, run, seconds) = (&kind.type_name, &kind.frame, &self.directory, *at as f64 / 1e9);
        let colon = if message.is_empty() { String::new() } else { localized!(language, "：", ": ") };
        let message = shorten(message, MESSAGE_COLUMNS);
        let fatal = if *is_fatal {
            localized!(language, "；节点因这个缺陷而退出", "; the node died of this defect")
        } else {
            String::new()
        };
        localized!(
            language,
            "{count} x {frame} 中的 {name}{colon}{message}{fatal}（见 {run} 中 {seconds:.1} 秒时的 {node}）",
            "{count} x {name} in {frame}{colon}{message}{fatal} (see {node} at {seconds:.1} s in {run})"
        )
    }
}
