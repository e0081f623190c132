//! The possible leaks of a hunt, with the evidence for each.

use checker::history::visible;
use episodes::leaks::FoundLeak;
use suite::{Language, localized};

use super::count::{Noun, count};
use crate::summary::Summary;

impl Summary {
    /// One line for each leak.
    pub fn leak_lines(&self, language: Language) -> Vec<String> {
        let line = |FoundLeak { leak, directory, episodes, is_unconfirmed }: &FoundLeak| {
            let checked = self.leaks.checked.get(&leak.resource).unwrap_or(episodes);
            let checked = count(*checked, Noun::Episodes, language);
            let doubt = if *is_unconfirmed {
                localized!(
                    language,
                    "还没有长时间的测试确认这一点，所以也可能是尚未填满的缓存或资源池。",
                    "No long episode has confirmed it, so it may be a cache or a pool that is still filling. "
                )
            } else {
                String::new()
            };
            let resource = super::scope::resource(leak.resource, language);
            let (growth, run) = (leak.sentence(), visible(directory));
            localized!(
                language,
                "{resource}持续增长：{growth}。{doubt}重复注入故障的 {checked}中有 {episodes} 轮如此，例如 {run}",
                "{growth}. {doubt}Seen in {episodes} of {checked} with repeated faults, such as {run}"
            )
        };
        self.leaks.found.iter().map(line).collect()
    }
}
