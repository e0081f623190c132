//! A search in bytes that allocates nothing, and is fast in an unoptimised build too, because the C library does it.

pub(crate) fn contains(text: &[u8], part: &[u8]) -> bool {
    // SAFETY: both slices are as long as is said.
    !unsafe { libc::memmem(text.as_ptr().cast(), text.len(), part.as_ptr().cast(), part.len()) }.is_null()
}
