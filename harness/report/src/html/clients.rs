//! Names for the processes of a scenario that have large numbers only to stay clear of the others.

use checker::history::ProcessId;
use checker::verdict::Caller;

use super::page::Page;

/// The first process of each such kind, as the director numbers them, and its name.
const KINDS: [(u64, &str); 2] = [(1_000_000_000, "step client"), (1_000_000, "last client")];

/// Puts these names wherever a page says who made a call.
pub(super) fn name(page: &mut Page) {
    for explanation in page.findings.iter_mut().map(|card| &mut card.explanation) {
        let actors = explanation.actors.iter_mut().map(|actor| &mut actor.who);
        actors.chain(&mut explanation.sketch.rows).chain([&mut explanation.sentence]).for_each(rename);
    }
    for tab in &mut page.picture.tabs {
        let items = tab.items.iter_mut().map(|item| &mut item.who);
        items.chain(&mut tab.lanes).chain([&mut tab.reason]).for_each(rename);
    }
}

fn rename(text: &mut String) {
    *text = Caller::rename_in(text, |ProcessId(number)| {
        let &(first, name) = KINDS.iter().find(|(first, _)| number >= *first)?;
        Some(if number == first { name.to_owned() } else { format!("{name} {}", number - first + 1) })
    });
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_the_large_numbers_get_names() {
        let mut text = "process 7, process 1000000 via n1, process 1000000002 and process x".to_owned();
        super::rename(&mut text);
        assert_eq!(text, "process 7, last client via n1, step client 3 and process x");
    }
}
