//! The findings of a hunt: their ids, accepting them, and what becomes of them after a fix.
