//! `#[test]` and `#[cases]` for a test program that uses `testkit::main`.

#![forbid(unsafe_code)]

use proc_macro::{TokenStream, TokenTree};

/// Registers the function below it. As with the built-in attribute, an `#[ignore]` after it leaves the test out by default.
#[proc_macro_attribute]
pub fn test(_: TokenStream, item: TokenStream) -> TokenStream {
    register(item, "Test")
}

/// Registers each `Case` that the function below it returns as a test of its own. An `#[ignore]` applies to all of them.
#[proc_macro_attribute]
pub fn cases(_: TokenStream, item: TokenStream) -> TokenStream {
    register(item, "Cases")
}

fn register(item: TokenStream, body: &str) -> TokenStream {
    let tokens: Vec<TokenTree> = item.into_iter().collect();
    let keyword = tokens.iter().position(|token| token.to_string() == "fn").expect("a function follows");
    let name = &tokens[keyword + 1];
    let is_ignored = tokens[..keyword].iter().any(is_ignore_attribute);
    let registration = format!(
        "::testkit::submit! {{
            ::testkit::Test {{
                module: module_path!(),
                name: \"{name}\",
                is_ignored: {is_ignored},
                body: ::testkit::Body::{body}({name}),
            }}
        }}"
    );
    let mut output: TokenStream = registration.parse().expect("the registration is Rust");
    output.extend(tokens);
    output
}

fn is_ignore_attribute(token: &TokenTree) -> bool {
    let TokenTree::Group(attribute) = token else { return false };
    attribute.stream().into_iter().next().is_some_and(|word| word.to_string() == "ignore")
}
