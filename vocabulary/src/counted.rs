//! Counts with the word for what was counted.

/// Formats a count with its noun: "3 votes", "1 vote", "1 term with a leader". `things` is the plural. For a
/// count of 1, its first noun that ends in s is made singular. A remark after a comma stays as it is.
pub fn counted(count: u64, things: &str) -> String {
    if count != 1 {
        return format!("{count} {things}");
    }
    let mut plural = true;
    let (things, remark) = things.split_at(things.find(',').unwrap_or(things.len()));
    let words = things.split(' ').map(|word| match word.strip_suffix('s') {
        Some(stem) if plural && !word.ends_with("ous") => {
            plural = false;
            let stem = stem.strip_suffix('e').filter(|stem| stem.ends_with("ss")).unwrap_or(stem);
            stem.strip_suffix("ie").map_or_else(|| stem.to_owned(), |stem| format!("{stem}y"))
        }
        _ => word.to_owned(),
    });
    format!("1 {}{remark}", words.collect::<Vec<_>>().join(" "))
}

#[cfg(test)]
mod tests {
    use super::counted;

    #[test]
    fn one_thing_is_no_plural() {
        assert_eq!(counted(0, "votes"), "0 votes");
        assert_eq!(counted(1, "child processes"), "1 child process");
        assert_eq!(counted(2, "applied entries"), "2 applied entries");
        for (things, singular) in [
            ("votes", "1 vote"),
            ("applied entries", "1 applied entry"),
            ("terms with a leader", "1 term with a leader"),
            ("updates by holders of locks", "1 update by holders of locks"),
            ("writes, each within 0.1 s", "1 write, each within 0.1 s"),
            ("suspicious log lines", "1 suspicious log line"),
            ("recovery", "1 recovery"),
        ] {
            assert_eq!(counted(1, things), singular);
        }
    }
}
