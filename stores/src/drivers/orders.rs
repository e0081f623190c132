//! Orders over HTTP, as both systems of this crate take them: where they go, and what an answer means.
//!
//! Invariant: "did nothing" is said only where the node said so, or the request never left.

use crate::error::ControlError;
use crate::order::Order;
use crate::system::NodeSpec;

use super::http::{HttpError, HttpResponse};

/// The root of a node's own HTTP interface at this port.
pub(crate) fn own_url(node: &NodeSpec, port: u16) -> String {
    format!("http://{}:{port}", node.address)
}

/// The outcome of an order.
pub(crate) fn order_outcome(
    order: &Order,
    answer: Result<HttpResponse, HttpError>,
) -> Result<String, ControlError> {
    match answer {
        Ok(answer) if answer.status == 200 => {
            Ok(format!("told to {order}, which it has begun{}", details(&answer)))
        }
        // 403: it takes no orders; 409: it refuses this one; 412: etcd's word for a target that cannot lead.
        Ok(answer) if matches!(answer.status, 400 | 403 | 404 | 409 | 412) => {
            Err(ControlError::Refused(format!("told to {order}, it refused: {}", said(&answer))))
        }
        Ok(answer) => Err(ControlError::Failed(format!(
            "told to {order}, it answered with status {}: {}",
            answer.status,
            said(&answer)
        ))),
        Err(HttpError::NotSent(why)) => {
            Err(ControlError::WrongState(format!("it could not be told to {order}: {why}")))
        }
        Err(HttpError::Unclear(why)) => {
            Err(ControlError::Failed(format!("told to {order}, it gave no answer: {why}")))
        }
    }
}

/// The details of a positive answer.
fn details(answer: &HttpResponse) -> String {
    match serde_json::from_slice(&answer.body) {
        Ok(serde_json::Value::Object(details)) if details.values().any(serde_json::Value::is_number) => {
            let details = details.iter().filter(|(_, value)| value.is_number());
            let details: Vec<String> = details.map(|(name, value)| format!("{name} {value}")).collect();
            format!(" ({})", details.join(", "))
        }
        _ => String::new(),
    }
}

/// The reason in an answer, as far as it gives one.
pub(crate) fn said(answer: &HttpResponse) -> String {
    let body = String::from_utf8_lossy(&answer.body);
    let json = serde_json::from_str(&body).unwrap_or(serde_json::Value::Null);
    reason(&json).map_or_else(|| body.trim().chars().take(200).collect(), str::to_owned)
}

/// The reason in the JSON of an error. Gateways put it under different names, some of them inside an object `error`.
pub(crate) fn reason(json: &serde_json::Value) -> Option<&str> {
    let fields = ["reason", "error", "message"].into_iter().filter_map(|name| json.get(name));
    fields.into_iter().find_map(|field| field.as_str().or_else(|| reason(field)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::system::NodeId;

    fn answer(status: u16, body: &str) -> Result<HttpResponse, HttpError> {
        Ok(HttpResponse { status, headers: Default::default(), body: body.as_bytes().to_vec() })
    }

    #[test]
    fn only_a_refusal_and_a_lost_request_did_nothing() {
        let order = &Order::Transfer { to: Some(NodeId(2)) };
        assert!(order_outcome(order, answer(200, "{}")).unwrap().ends_with("begun"));
        assert!(order_outcome(order, answer(200, r#"{"index":7}"#)).unwrap().ends_with("begun (index 7)"));
        let refused = order_outcome(order, answer(409, r#"{"error":"refused","reason":"n2 lags"}"#));
        assert!(
            matches!(&refused, Err(ControlError::Refused(why)) if why.contains("n2 lags")),
            "{refused:?}"
        );
        assert!(matches!(
            order_outcome(order, Err(HttpError::NotSent("x".into()))),
            Err(ControlError::WrongState(_))
        ));
        assert!(matches!(
            order_outcome(order, Err(HttpError::Unclear("x".into()))),
            Err(ControlError::Failed(_))
        ));
        assert!(matches!(order_outcome(order, answer(504, "timeout")), Err(ControlError::Failed(_))));
    }

    #[test]
    fn a_reason_is_shown_as_text_wherever_it_stands() {
        let bodies = [
            r#"{"error":"n2 lags","code":9}"#,
            r#"{"code":9,"message":"n2 lags","details":[]}"#,
            r#"{"error":{"grpc_code":9,"message":"n2 lags"}}"#,
            "n2 lags\n",
        ];
        for body in bodies {
            assert_eq!(said(&answer(412, body).unwrap()), "n2 lags", "{body}");
        }
    }
}
