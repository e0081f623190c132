//! The likely causes of a symptom, on a terminal and in JSON.
//!
//! Invariant: nothing is run for a symptom, and no cause is said to be the one. Each command tests the store that was asked about.

use std::fmt::Write as _;

use serde_json::{Value, json};
use suite::{Bilingual, Language, localized};

use super::Args;
use super::show::prose;
use catalogue::symptom::{Cause, CauseTest};

/// Stands for the user's store file if no store was named.
pub const PLACEHOLDER: &str = "my-kv.yaml";

pub(super) fn answer(text: &Bilingual, causes: &[Cause], args: &Args, language: Language) -> String {
    let title = localized!(
        language,
        "可能的原因如下，都还没有在你的存储上测试过：",
        "These are the likely causes. Your store was not tested for them yet:"
    );
    let mut answer = format!("\n{}\n{title}\n", prose(text.text(language)));
    let (test, why) =
        (localized!(language, "测试：", "Test it: "), localized!(language, "详见：", "See also: "));
    for (number, cause) in (1..).zip(causes) {
        let _ = writeln!(answer, "\n{number:3}  {}", cause.text.text(language));
        let (tested_by, explained_by) = (command(&cause.test, args), args.command(&cause.question));
        let _ = writeln!(answer, "     {test}{tested_by}");
        if explained_by != tested_by {
            let _ = writeln!(answer, "     {why}{explained_by}");
        }
    }
    if !args.names_store() {
        answer += &localized!(
            language,
            "\n{PLACEHOLDER} 代表你的存储文件，可以用 `raftcheck init` 生成。\n",
            "\n{PLACEHOLDER} stands for your store file, which `raftcheck init` writes.\n"
        );
    }
    answer
}

pub(super) fn json(causes: &[Cause], args: &Args, language: Language) -> Value {
    let cause = |cause: &Cause| {
        let command = command(&cause.test, args);
        json!({ "text": cause.text.text(language), "question": cause.question, "command": command })
    };
    causes.iter().map(cause).collect()
}

/// The command that runs a test on the store that was asked about.
pub(super) fn command(test: &CauseTest, args: &Args) -> String {
    match test {
        _ if !args.names_store() => format!("{} --store {PLACEHOLDER}", test.command()),
        CauseTest::Scenario(name) => args.command(name),
        CauseTest::Rules(_) | CauseTest::Suite(_) => test.command() + &args.store_options(),
    }
}
