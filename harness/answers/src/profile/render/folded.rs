//! The columns of the Markdown and of the page. A wide table has one for each store, with all its configurations.
//!
//! Invariant: a further configuration is left out of a cell only if its result is that of the first, and its notes never are.

use suite::localized;

use super::{Table, TableCell, TableRow, code, words};

/// A page has room for this many columns.
const COLUMNS_MAX: usize = 5;

/// One column of the page.
pub(super) struct PageColumn {
    pub(super) title: String,
    /// The deciding settings. They have code in backticks.
    pub(super) lines: Vec<String>,
    /// The positions of its columns in the profile.
    members: Vec<usize>,
}

/// The result of one configuration in a cell of the page.
pub(super) struct Entry<'a> {
    /// The name of the configuration, if the cell has several entries.
    pub(super) label: Option<&'a str>,
    pub(super) cell: &'a TableCell,
    /// The further configurations with this result.
    pub(super) alike: Vec<(&'a str, &'a TableCell)>,
}

impl Entry<'_> {
    pub(super) fn footnotes(&self) -> Vec<usize> {
        let cells = self.alike.iter().map(|(_, cell)| *cell).chain([self.cell]);
        let mut numbers: Vec<usize> = cells.flat_map(|cell| cell.footnotes.clone()).collect();
        numbers.sort_unstable();
        numbers.dedup();
        numbers
    }
}

impl Table {
    pub(super) fn page_columns(&self) -> Vec<PageColumn> {
        let is_folded = self.is_folded();
        let owner =
            |position: usize| if is_folded { self.headings[position].first_of_store } else { position };
        let all = || 0..self.headings.len();
        let firsts = all().filter(|position| owner(*position) == *position);
        firsts
            .map(|first| self.page_column(all().filter(|column| owner(*column) == first).collect()))
            .collect()
    }

    /// The legend, with the sentence that explains a column of several configurations.
    pub(super) fn page_legend(&self) -> Vec<String> {
        let folding = localized!(
            self.language,
            "每个存储占一列，表头列出各配置之间不同的设置，完整的设置见“存储”一节。只有结果不同时，单元格才分别列出各个配置；否则给出的是第一个配置的数字。",
            "Each store has one column, whose header has the settings in which its configurations differ. \"Stores\" has all settings. \
             A cell names the configurations only if their results differ. Otherwise it has the numbers of the first one."
        );
        self.is_folded().then_some(folding).into_iter().chain(self.legend.clone()).collect()
    }

    pub(super) fn entries<'a>(&'a self, row: &'a TableRow, column: &PageColumn) -> Vec<Entry<'a>> {
        let named =
            |position: &usize| (self.headings[*position].configuration.as_str(), &row.cells[*position]);
        let mut members = column.members.iter().map(named);
        if column.members[1..].iter().all(|position| row.cells[*position].is_like_first_of_store) {
            let first = members.next();
            return Vec::from_iter(first.map(|(_, cell)| Entry {
                label: None,
                cell,
                alike: members.collect(),
            }));
        }
        members.map(|(label, cell)| Entry { label: Some(label), cell, alike: Vec::new() }).collect()
    }

    /// Whether the page has too many columns, and so shows the configurations of each store in one column.
    /// The values of `--vary` on one store stay side by side, however many they are.
    fn is_folded(&self) -> bool {
        let is_first = |(position, heading): &(usize, &super::Heading)| heading.first_of_store == *position;
        let stores = self.headings.iter().enumerate().filter(is_first).count();
        self.headings.len() > COLUMNS_MAX && (2..self.headings.len()).contains(&stores)
    }

    fn page_column(&self, members: Vec<usize>) -> PageColumn {
        let first = &self.headings[members[0]];
        if members.len() == 1 {
            let lines = first.further_settings().map(|setting| code(setting)).collect();
            return PageColumn { title: first.title.clone(), lines, members };
        }
        // The list of the stores has all settings once. This header is repeated above each section, so it stays short.
        let is_shared =
            |setting: &String| members.iter().all(|member| self.headings[*member].settings.contains(setting));
        let line = |position: &usize| {
            let heading = &self.headings[*position];
            let settings: Vec<String> = heading
                .further_settings()
                .filter(|setting| !is_shared(setting))
                .map(|setting| code(setting))
                .collect();
            let (name, settings) = (&heading.configuration, words::list(&settings, self.language));
            if settings.is_empty() {
                name.clone()
            } else {
                localized!(self.language, "{name}：{settings}", "{name}: {settings}")
            }
        };
        PageColumn { title: first.product.clone(), lines: members.iter().map(line).collect(), members }
    }
}
