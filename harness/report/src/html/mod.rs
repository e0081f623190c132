//! One self-contained HTML page: what was found, why, and a picture of the operations around it.
//!
//! Invariants: the page loads nothing, from the network or from elsewhere; whatever was recorded is untrusted text and
//! reaches the page only escaped; the size is bounded whatever the size of the history, because only a window of it is
//! drawn and the rest is counted. Without scripts the page still shows the verdicts, the sketch and the table of each
//! counterexample. There is no server, and no way to load more. The picture of operations as bars follows Porcupine's
//! visualisation (<https://github.com/anishathalye/porcupine>).

mod document;
pub(crate) mod escape;
mod figures;
mod frame;
pub mod grid;
mod heat;
mod items;
mod keys;
mod lanes;
mod messages;
pub mod overview;
mod page;
mod question;
mod run;
mod sequence;
mod sketch;
mod steps;
mod timeline;
mod transactions;

#[cfg(test)]
mod tests;

use std::io;
use std::path::Path;

use document::render;
pub use keys::draw as draw_operations;
pub use page::{Band, Chart, Mark, Page, Tab, Table, Tone, VerdictCard};
pub use run::{call, material as material_of_run, page as page_of_run};
pub use timeline::{CallEnd, HistoryTimeline, TimedCall};
pub use transactions::picture as picture_of_transactions;

/// The name of the page in a run directory.
pub const FILE: &str = "report.html";

/// Writes a page in one piece. The error names the file.
pub fn write(path: &Path, page: &Page) -> io::Result<()> {
    write_text(path, &render(page))
}

/// Replaces the heading of a page that [`write`] has written. A hunt knows the title of a finding only at its
/// end, and has no time left to judge the run again for a new page.
pub fn replace_heading(path: &Path, heading: &str) -> io::Result<()> {
    let page = std::fs::read_to_string(path)?;
    // Recorded texts are escaped, so none of them contains these tags.
    let (Some((before, _)), Some((_, after))) = (page.split_once("<h1>"), page.split_once("</h1>")) else {
        return Err(io::ErrorKind::InvalidData.into());
    };
    write_text(path, &format!("{before}<h1>{}</h1>{after}", escape::prose(heading)))
}

fn write_text(path: &Path, text: &str) -> io::Result<()> {
    let named = |error| util::files::named(path, error);
    // A pipe or a device cannot be replaced.
    if path.symlink_metadata().is_ok_and(|found| !found.is_file()) {
        return std::fs::write(path, text).map_err(named);
    }
    let mut temporary = path.as_os_str().to_owned();
    // Two commands may write one overview at the same time.
    temporary.push(format!(".{}.tmp", std::process::id()));
    let written = std::fs::write(&temporary, text).and_then(|()| std::fs::rename(&temporary, path));
    written.map_err(|error| {
        // Half a page helps nobody, and on a full disk its place does.
        let _ = std::fs::remove_file(&temporary);
        named(error)
    })
}
