//! A program that links this crate gets [`Allocator`] as its global allocator.
//!
//! The code of an allocator is compiled in the crate that declares it. A release build optimises this crate, and not that of `main`.

use util::allocator::Allocator;

#[global_allocator]
static ALLOCATOR: Allocator = Allocator;
