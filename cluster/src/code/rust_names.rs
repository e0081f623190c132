//! Gives a function of Rust one name in both of its manglings, and for all of its instances.
//!
//! | legacy | v0, the default from Rust 1.97 on | name |
//! |---|---|---|
//! | `kv::Log<T>::append` | `<kv::Log<u8>>::append` | `kv::Log::append` |
//! | `kv::commit::{{closure}}` | `kv::commit::<u8>::{closure#0}` | `kv::commit` |
//! | `kv::disk::<impl kv::Log>::sync` | `<kv::Log>::sync` | `kv::Log::sync` |
//! | `kv::<impl kv::Size for u8>::size` | `<u8 as kv::Size>::size` | `<u8 as kv::Size>::size` |

/// No real name is nested this deeply. The limit keeps the name in a suite from overflowing the stack.
const NESTING_MAX: usize = 32;

pub(super) fn plain(demangled: &str) -> String {
    plain_path(demangled, NESTING_MAX)
}

fn plain_path(path: &str, nesting: usize) -> String {
    let Some(nesting) = nesting.checked_sub(1) else { return path.to_owned() };
    let plain = |path| plain_path(path, nesting);
    let mut parts = Vec::new();
    for part in split(path, "::").into_iter().filter(|part| !part.starts_with('{')) {
        let Some(inner) = part.strip_prefix('<').and_then(|rest| rest.strip_suffix('>')) else {
            parts.extend(part.split('<').next().map(str::to_owned));
            continue;
        };
        let type_and_trait = match inner.strip_prefix("impl ") {
            Some(block) => split(block, " for ").into_iter().rev().collect(),
            None if parts.is_empty() => split(inner, " as "),
            // These are generic arguments.
            None => continue,
        };
        parts = vec![match type_and_trait[..] {
            [of_type, of_trait] => format!("<{} as {}>", plain(of_type), plain(of_trait)),
            _ => plain(type_and_trait[0]),
        }];
    }
    parts.join("::")
}

/// Splits a text at the separators that stand outside of all brackets.
fn split<'a>(text: &'a str, separator: &str) -> Vec<&'a str> {
    let (mut parts, mut start, mut depth) = (Vec::new(), 0, 0u32);
    for (at, sign) in text.char_indices() {
        match sign {
            '<' | '(' | '[' | '{' => depth += 1,
            '>' if text[..at].ends_with('-') => {}
            '>' | ')' | ']' | '}' => depth = depth.saturating_sub(1),
            _ if depth == 0 && at >= start && text[at..].starts_with(separator) => {
                parts.push(&text[start..at]);
                start = at + separator.len();
            }
            _ => {}
        }
    }
    parts.push(&text[start..]);
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_manglings_give_one_name() {
        for (legacy, v0, name) in [
            ("kv::Log<T>::append", "<kv::Log<fn() -> kv::Key>>::append", "kv::Log::append"),
            ("kv::commit::{{closure}}", "kv::commit::<kv::main::{closure#1}>::{closure#0}", "kv::commit"),
            ("kv::disk::<impl kv::Log<T>>::sync", "<kv::Log<[u8; 4]>>::sync", "kv::Log::sync"),
            ("kv::<impl kv::Size<T> for u8>::size", "<u8 as kv::Size<u8>>::size", "<u8 as kv::Size>::size"),
        ] {
            assert_eq!([legacy, v0, name].map(plain), [name; 3]);
        }
    }
}
