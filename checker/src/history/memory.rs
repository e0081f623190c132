//! How much memory the parts of a history hold.
//!
//! Invariant: about right and never more than held: text and lists are counted as long as they are, without what an
//! allocator or a half-filled table adds. The text of a key is shared and not counted.

use super::{Op, Outcome, Reply, Value};

/// A part of a history that may own memory on the heap.
pub(super) trait HeapBytes {
    fn heap_bytes(&self) -> usize;
}

impl HeapBytes for Value {
    #[inline]
    fn heap_bytes(&self) -> usize {
        // This test can be inlined, and the recursion cannot.
        if matches!(self, Value::Nil | Value::Int(_)) { 0 } else { owned_bytes(self) }
    }
}

fn owned_bytes(value: &Value) -> usize {
    match value {
        Value::Nil | Value::Int(_) => 0,
        Value::Text(text) | Value::Word(text) => text.len(),
        Value::List(items) => {
            size_of_val::<[Value]>(items) + items.iter().map(Value::heap_bytes).sum::<usize>()
        }
        Value::Set(items) => {
            size_of_val::<[Value]>(items) + items.iter().map(Value::heap_bytes).sum::<usize>()
        }
        Value::Map(entries) => {
            let held = |(key, value): &(Value, Value)| key.heap_bytes() + value.heap_bytes();
            size_of_val::<[(Value, Value)]>(entries) + entries.iter().map(held).sum::<usize>()
        }
    }
}

impl HeapBytes for Op {
    #[inline]
    fn heap_bytes(&self) -> usize {
        match self {
            Op::Read { .. } | Op::Delete { .. } | Op::Members { .. } => 0,
            Op::Write { value, .. } | Op::Append { value, .. } | Op::Add { value, .. } => value.heap_bytes(),
            Op::Cas { expected, new, .. } => expected.heap_bytes() + new.heap_bytes(),
            Op::Other { argument, .. } => argument.heap_bytes(),
        }
    }
}

impl HeapBytes for Outcome {
    #[inline]
    fn heap_bytes(&self) -> usize {
        match self {
            Outcome::Ok(Reply::Value(value) | Reply::Mismatch(Some(value))) => value.heap_bytes(),
            Outcome::Ok(Reply::Done | Reply::Mismatch(None)) => 0,
            Outcome::Failed(why) | Outcome::Unknown(why) => why.len(),
        }
    }
}
