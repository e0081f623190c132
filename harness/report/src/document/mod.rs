//! A result as headings, paragraphs, lists and tables. A command builds it once, and one renderer each writes it for the terminal, as
//! Markdown and as HTML.
//!
//! Invariant: a caller never writes markup. Each renderer escapes every text, so that a store's words stay text.

mod html;
mod markdown;
mod terminal;
#[cfg(test)]
mod tests;

#[derive(Clone, Debug, Default)]
pub struct Document {
    blocks: Vec<Block>,
}

#[derive(Clone, Debug)]
enum Block {
    /// Level 1 is the title.
    Heading(usize, Text),
    Paragraph(Text),
    List {
        is_numbered: bool,
        items: Vec<Text>,
    },
    /// The header may be empty.
    Table {
        header: Vec<Text>,
        rows: Vec<Vec<Text>>,
    },
    /// Lines that are shown as they are, with the name of their language if they have one.
    Code(Option<&'static str>, String),
    /// A part that stays closed until the reader clicks its title.
    Folded(String, Document),
}

/// The words of a heading, a paragraph, an item or a cell. A string converts to [`Text::Prose`].
#[derive(Clone, Debug)]
pub enum Text {
    /// raftcheck's own words. What stands between two backticks is code.
    Prose(String),
    /// The words of a store or of its user. No sign in them has a meaning, and `@` mentions nobody.
    Quoted(String),
    Strong(Box<Text>),
    Small(Box<Text>),
    /// A text and its address.
    Link(Box<Text>, String),
    /// Texts that follow one another in a line.
    Joined(Vec<Text>),
    /// Texts with a line each. Empty ones are left out.
    Lines(Vec<Text>),
}

impl<S: AsRef<str>> From<S> for Text {
    fn from(words: S) -> Self {
        Self::Prose(words.as_ref().to_owned())
    }
}

impl Text {
    pub fn strong(text: impl Into<Text>) -> Self {
        Self::Strong(Box::new(text.into()))
    }

    pub fn small(text: impl Into<Text>) -> Self {
        Self::Small(Box::new(text.into()))
    }

    pub fn link(text: impl Into<Text>, address: impl Into<String>) -> Self {
        Self::Link(Box::new(text.into()), address.into())
    }

    fn is_empty(&self) -> bool {
        match self {
            Self::Prose(words) | Self::Quoted(words) => words.is_empty(),
            Self::Strong(text) | Self::Small(text) | Self::Link(text, _) => text.is_empty(),
            Self::Joined(texts) | Self::Lines(texts) => texts.iter().all(Self::is_empty),
        }
    }
}

/// Renders the texts that are not empty, with `separator` between them.
fn join(texts: &[Text], separator: &str, render: impl Fn(&Text) -> String) -> String {
    texts.iter().filter(|text| !text.is_empty()).map(render).collect::<Vec<_>>().join(separator)
}

/// An empty paragraph, list or block of code adds nothing.
impl Document {
    pub fn is_empty(&self) -> bool {
        self.blocks.is_empty()
    }

    pub fn heading(&mut self, level: usize, text: impl Into<Text>) {
        self.blocks.push(Block::Heading(level, text.into()));
    }

    pub fn paragraph(&mut self, text: impl Into<Text>) {
        let text = text.into();
        if !text.is_empty() {
            self.blocks.push(Block::Paragraph(text));
        }
    }

    pub fn list(&mut self, items: impl IntoIterator<Item = impl Into<Text>>) {
        self.add_list(false, items.into_iter().map(Into::into).collect());
    }

    pub fn numbered_list(&mut self, items: impl IntoIterator<Item = Text>) {
        self.add_list(true, items.into_iter().collect());
    }

    fn add_list(&mut self, is_numbered: bool, items: Vec<Text>) {
        if !items.is_empty() {
            self.blocks.push(Block::List { is_numbered, items });
        }
    }

    /// A heading of level 2 with a list. Without items, the heading is left out too.
    pub fn titled_list(&mut self, title: &str, items: &[String]) {
        if !items.is_empty() {
            self.heading(2, title);
            self.list(items);
        }
    }

    pub fn table(&mut self, header: Vec<Text>, rows: Vec<Vec<Text>>) {
        self.blocks.push(Block::Table { header, rows });
    }

    /// The output of a command, or any other recorded text of several lines.
    pub fn output(&mut self, text: &str) {
        if !text.is_empty() {
            self.blocks.push(Block::Code(None, text.to_owned()));
        }
    }

    pub fn code(&mut self, language: &'static str, text: &str) {
        if !text.is_empty() {
            self.blocks.push(Block::Code(Some(language), text.to_owned()));
        }
    }

    pub fn folded(&mut self, title: &str, part: Document) {
        if !part.is_empty() {
            self.blocks.push(Block::Folded(title.to_owned(), part));
        }
    }
}
