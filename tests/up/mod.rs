//! Tests of up.
