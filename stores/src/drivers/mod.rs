//! The common parts of clients: how a request travels, which node it goes to, and what values look
//! like in text.

pub(crate) mod http;
pub(crate) mod orders;
pub(crate) mod route;
pub(crate) mod values;
#[cfg(test)]
pub(crate) mod wire_test;
