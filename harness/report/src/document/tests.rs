use super::{Document, Text};
use crate::Style;

fn example() -> Document {
    let mut document = Document::default();
    document.heading(2, "Faults");
    document.paragraph(Text::Joined(vec![Text::strong("2"), " of `kill`".into()]));
    document.numbered_list([Text::link("a run", "./a(1)")]);
    let lines = Text::Lines(vec!["n1".into(), Text::small(""), Text::small("leader")]);
    document.table(vec!["fault".into(), "node".into()], vec![vec!["partition".into(), lines]]);
    document.titled_list("Nothing", &[]);
    let mut log = Document::default();
    log.output("one\ntwo\n");
    document.folded("Log", log);
    document
}

#[test]
fn one_document_has_three_forms() {
    assert_eq!(
        example().terminal(Style::Plain),
        "Faults\n2 of `kill`\n\n  1. a run (./a(1))\n\n  fault      node\n  partition  n1, leader\n\nLog\n  one\n  two\n"
    );
    assert_eq!(
        example().markdown(),
        "## Faults\n\n**2** of `kill`\n\n1. [a run](./a%281%29)\n\n| fault | node |\n|---|---|\n\
         | partition | n1<br><sub>leader</sub> |\n\n<details><summary>Log</summary>\n\n    one\n    two\n\n</details>\n"
    );
    assert_eq!(
        example().html(),
        "<section><h2>Faults</h2><p><b>2</b> of <code>kill</code></p>\
         <ol><li><a href=\"./a(1)\" rel=\"noreferrer\">a run</a></li></ol>\
         <table><thead><tr><th>fault</th><th>node</th></tr></thead>\
         <tbody><tr><td>partition</td><td>n1<br><small>leader</small></td></tr></tbody></table>\
         <details><summary>Log</summary><pre>one\ntwo\n</pre></details></section>\n"
    );
}

#[test]
fn texts_stay_text() {
    let mut document = Document::default();
    document.paragraph(Text::Quoted("<b> [a](b) @all\n# x".to_owned()));
    document.code("text", "<a\n````\n\x1b");
    assert_eq!(
        document.markdown(),
        "\\<b> \\[a\\](b) @&#8203;all\\\\n\\# x\n\n`````text\n<a\n````\n\\u{1b}\n`````\n"
    );
    assert_eq!(document.html(), "<p>&lt;b&gt; [a](b) @all\n# x</p><pre>&lt;a\n````\n\u{fffd}</pre>");
    assert_eq!(document.terminal(Style::Plain), "<b> [a](b) @all\\n# x\n\n  <a\n  ````\n  \\u{1b}\n");
}
