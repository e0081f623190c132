//! A request of a description as HTTP, and its response as an answer.
//!
//! Invariant: an answer says if its body may be cut off or is encoded, and if its status leaves the work open.
//! Reference: RFC 9110, 8.6, 12.5.3 and 15.3; RFC 9112, 6.3.

use std::net::SocketAddr;

use reqwest::Method;
use reqwest::header::{
    ACCEPT_ENCODING, CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue,
    LOCATION, TRANSFER_ENCODING,
};
use serde::de::IgnoredAny;

use super::fill::{Escaping, PlaceholderValues, fill, fill_text, is_json_template};
use super::store_answer::{Body, Caveat, StoreAnswer};
use crate::drivers::http::{HttpError, HttpRequest, HttpResponse};

pub(super) fn request(
    node: SocketAddr,
    method: &str,
    path: &str,
    body: &str,
    headers: &[(String, String)],
    values: &PlaceholderValues,
) -> Result<HttpRequest, HttpError> {
    let method =
        Method::from_bytes(method.as_bytes()).map_err(|error| HttpError::NotSent(error.to_string()))?;
    let url = format!("http://{node}{}", fill(path, values, Escaping::Url));
    let mut fields = HeaderMap::new();
    // Without this field, a server may choose any coding.
    fields.insert(ACCEPT_ENCODING, HeaderValue::from_static("identity"));
    for (name, value) in headers {
        let wrong = |error: &dyn std::error::Error| HttpError::NotSent(format!("the header {name}: {error}"));
        let value =
            HeaderValue::from_str(&fill(value, values, Escaping::Plain)).map_err(|error| wrong(&error))?;
        fields.insert(HeaderName::from_bytes(name.as_bytes()).map_err(|error| wrong(&error))?, value);
    }
    let body = filled_body(body, &fields, values);
    // Many servers take no JSON without being told that it is some.
    if body.trim_start().starts_with(['{', '[', '"']) {
        fields.entry(CONTENT_TYPE).or_insert(HeaderValue::from_static("application/json"));
    }
    if body.is_empty() && [Method::PUT, Method::POST, Method::PATCH].contains(&method) {
        fields.insert(CONTENT_LENGTH, HeaderValue::from(0));
    }
    Ok(HttpRequest { method, url, headers: fields, body: body.into_bytes() })
}

/// The body, with its values spelt as its form or its JSON needs them.
fn filled_body(template: &str, fields: &HeaderMap, values: &PlaceholderValues) -> String {
    if is_json_template(template) {
        return fill_text(template, values);
    }
    let is_form =
        words(fields, CONTENT_TYPE).any(|word| word.starts_with("application/x-www-form-urlencoded"));
    fill(template, values, if is_form { Escaping::Form } else { Escaping::Plain })
}

pub(super) fn answer(response: &HttpResponse) -> StoreAnswer {
    let text = String::from_utf8_lossy(&response.body);
    let text = text.strip_prefix('\u{feff}').unwrap_or(&text);
    let body = body(response, text);
    let text = match &body {
        Body::Encoded(coding) => format!("(a body in the coding {coding})"),
        Body::Whole | Body::UntilClose => text.to_owned(),
    };
    let caveat = match response.status {
        202 => Some(Caveat::Unproven("the request is only accepted, and may never be carried out")),
        206 => Some(Caveat::Unproven("this is only a part of the content")),
        207 => Some(Caveat::Unproven("each part of the request has a status of its own")),
        _ => None,
    };
    let location = response.headers.get(LOCATION).and_then(|value| value.to_str().ok()).map(str::to_owned);
    let good = (200..300).contains(&response.status);
    StoreAnswer { code: response.status.to_string(), good, text, json: None, body, caveat, location }
}

fn body(response: &HttpResponse, text: &str) -> Body {
    let fields = &response.headers;
    let mut codings = words(fields, CONTENT_ENCODING).chain(words(fields, TRANSFER_ENCODING));
    // Some servers name a character set here, which changes no byte.
    let coding =
        codings.find(|word| !["identity", "chunked", "none", "utf-8", "utf8", ""].contains(&word.as_str()));
    if let Some(coding) = coding
        && !text.is_empty()
    {
        return Body::Encoded(coding);
    }
    let has_an_end = match words(fields, TRANSFER_ENCODING).last() {
        _ if matches!(response.status, 204 | 304) => true,
        Some(last) => last == "chunked",
        None => fields.contains_key(CONTENT_LENGTH),
    };
    // An object, a list and a string show their own end. A number does not.
    let shows_its_end = || text.trim_start().starts_with(['{', '[', '"']) && is_json(text);
    if has_an_end || shows_its_end() { Body::Whole } else { Body::UntilClose }
}

/// The items of a field, in lower case.
fn words(fields: &HeaderMap, name: HeaderName) -> impl Iterator<Item = String> {
    let values = fields.get_all(name).into_iter().filter_map(|value| value.to_str().ok());
    values.flat_map(|value| value.split(',')).map(|word| word.trim().to_ascii_lowercase())
}

fn is_json(text: &str) -> bool {
    serde_json::from_str::<IgnoredAny>(text).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sent(body: &str, headers: &[(&str, &str)]) -> HttpRequest {
        let values = [("value", "a \"b\"+"), ("new", "7"), ("all", "[1],[2]")];
        let values = values.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let headers: Vec<_> =
            headers.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        request(([127, 0, 0, 1], 1).into(), "PUT", "/", body, &headers, &values).unwrap()
    }

    #[test]
    fn a_value_is_spelt_as_its_body_needs_it() {
        let body = |template, headers| String::from_utf8(sent(template, headers).body).unwrap();
        assert_eq!(
            body(r#"{"a": "{value}", "b": {value}, "c": {new}}"#, &[]),
            r#"{"a": "a \"b\"+", "b": "a \"b\"+", "c": 7}"#
        );
        assert_eq!(body("{value}", &[]), "a \"b\"+");
        assert_eq!(body("[{all}]", &[]), "[[1],[2]]");
        assert_eq!(
            body("v={value}&n={new}", &[("Content-Type", "application/x-www-form-urlencoded")]),
            "v=a%20%22b%22%2B&n=7"
        );
    }
}
