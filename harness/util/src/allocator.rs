//! The allocator of the program: that of the system, with two additions that a process has to ask for.
//!
//! * After [`explain`], a process says why it exits when it gets no memory. The bundled node does not ask for that: its behaviour without
//!   memory is part of the test. A judgement plans for less memory than there is (see `judge::limits`), so this is the last resort.
//! * After [`reuse_small_blocks`], a thread keeps a few freed blocks for its next allocations. An event loop frees dozens of blocks
//!   of one size at once, and glibc keeps only seven of them at hand.
//!
//! Invariant: the system gets the same [`padded`] layout for a block from every thread. So any thread can free or keep any block.
//! Left out on purpose: mimalloc. It needs a C compiler, and `run partition` takes 1.1 times the processor time with it. With glibc's
//! allocator alone, that is 1.2 times.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;
use std::ptr::null_mut;
use std::sync::OnceLock;

/// The allocator; the crate `allocator` makes it the global one.
pub struct Allocator;

/// The message and the exit code of a process that gets no memory.
static OUT_OF_MEMORY_MESSAGE: OnceLock<(String, u8)> = OnceLock::new();

/// Sets the message and the exit code with which the process exits, instead of aborting, when an allocation
/// fails. Only the first call has an effect.
pub fn explain(message: String, code: u8) {
    // The first one is as good as any other.
    let _ = OUT_OF_MEMORY_MESSAGE.set((message, code));
}

fn checked(place: *mut u8) -> *mut u8 {
    if place.is_null()
        && let Some((message, code)) = OUT_OF_MEMORY_MESSAGE.get()
    {
        // SAFETY: the pointer and the length are those of one string; `_exit` runs nothing that could need memory.
        unsafe {
            libc::write(libc::STDERR_FILENO, message.as_ptr().cast(), message.len());
            libc::_exit((*code).into());
        }
    }
    place
}

/// Small blocks have this alignment, and their sizes are this far apart, in bytes.
const STEP: usize = 16;
/// The smallest block of glibc, in bytes. With the steps above, padding takes no more memory than glibc takes by itself.
const SMALLEST: usize = 24;
/// The number of sizes of small blocks. The largest has about 1 KiB.
const SMALL_CLASSES: usize = 64;
/// One more size is kept, in bytes: hyper takes a new buffer of this size for each message.
const HTTP_BUFFER: usize = 8192;
/// A thread keeps at most this many blocks of each size. That is about 3 MiB in all.
const KEPT: u32 = 80;

/// The freed blocks of one size. Each block begins with the address of the next one.
struct FreeList {
    first: Cell<*mut u8>,
    /// How many more blocks it takes.
    room: Cell<u32>,
}

thread_local! {
    static FREE: [FreeList; SMALL_CLASSES + 1] =
        const { [const { FreeList { first: Cell::new(null_mut()), room: Cell::new(0) } }; SMALL_CLASSES + 1] };
}

/// Lets the calling thread keep freed blocks. They are lost when it exits, so it must live as long as the process.
pub fn reuse_small_blocks() {
    FREE.with(|lists| lists.iter().for_each(|list| list.room.set(KEPT)));
}

/// The number of the list for such a block, if it has one, and the layout that the system gets.
#[inline]
fn padded(layout: Layout) -> (Option<usize>, Layout) {
    let steps = layout.size().saturating_sub(SMALLEST).div_ceil(STEP);
    let (class, size) = match layout.size() {
        _ if layout.align() > STEP => return (None, layout),
        _ if steps < SMALL_CLASSES => (steps, SMALLEST + steps * STEP),
        HTTP_BUFFER => (SMALL_CLASSES, HTTP_BUFFER),
        _ => return (None, layout),
    };
    // SAFETY: the alignment is a power of two, and the size is small.
    (Some(class), unsafe { Layout::from_size_align_unchecked(size, STEP) })
}

impl FreeList {
    #[inline]
    fn take(&self) -> Option<*mut u8> {
        let block = Some(self.first.get()).filter(|block| !block.is_null())?;
        // SAFETY: `keep` wrote an address there, and the block has belonged to this list since then.
        self.first.set(unsafe { block.cast::<*mut u8>().read() });
        self.room.set(self.room.get() + 1);
        Some(block)
    }

    /// Keeps a block if there is room, and says whether it did.
    ///
    /// # Safety
    /// The block has the padded layout of this list, and nobody uses it any more.
    #[inline]
    unsafe fn keep(&self, block: *mut u8) -> bool {
        let Some(room) = self.room.get().checked_sub(1) else { return false };
        // SAFETY: every padded layout has the size and the alignment for an address.
        unsafe { block.cast::<*mut u8>().write(self.first.replace(block)) };
        self.room.set(room);
        true
    }
}

// SAFETY: every block comes from the system with its padded layout, which is at least as large and as aligned as the one asked for.
// It goes back with the same layout. A kept block is only handed out for a layout with the same padding.
unsafe impl GlobalAlloc for Allocator {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let (class, layout) = padded(layout);
        let kept = class.and_then(|class| FREE.with(|lists| lists[class].take()));
        // SAFETY: the caller asks for more than 0 bytes.
        kept.unwrap_or_else(|| checked(unsafe { System.alloc(layout) }))
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: as above.
        checked(unsafe { System.alloc_zeroed(padded(layout).1) })
    }

    unsafe fn realloc(&self, place: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        // SAFETY: the caller promises that the size fits the alignment.
        let wanted = unsafe { Layout::from_size_align_unchecked(size, layout.align()) };
        match (padded(layout).0, padded(wanted).0) {
            // SAFETY: neither layout is padded, so the contract is the caller's.
            (None, None) => checked(unsafe { System.realloc(place, layout, size) }),
            (old, new) if old == new => place,
            // SAFETY: the two blocks are distinct, and both have at least the bytes that are copied.
            _ => unsafe {
                let moved = self.alloc(wanted);
                if !moved.is_null() {
                    moved.copy_from_nonoverlapping(place, layout.size().min(size));
                    self.dealloc(place, layout);
                }
                moved
            },
        }
    }

    #[inline]
    unsafe fn dealloc(&self, place: *mut u8, layout: Layout) {
        let (class, layout) = padded(layout);
        // SAFETY: the caller gives up a block of this allocator, which has the padded layout.
        unsafe {
            if !class.is_some_and(|class| FREE.with(|lists| lists[class].keep(place))) {
                System.dealloc(place, layout);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use rand::{RngExt, SeedableRng};

    use super::*;

    #[test]
    fn padding_never_makes_a_block_smaller_or_less_aligned() {
        for (size, align) in (1..9000).flat_map(|size| [1, 8, 16, 64].map(|align| (size, align))) {
            let (class, layout) = padded(Layout::from_size_align(size, align).unwrap());
            assert!(layout.size() >= size && layout.align() >= align, "{size} {align}");
            assert_eq!(padded(layout), (class, layout));
        }
    }

    #[test]
    fn a_thread_keeps_blocks_only_after_it_has_asked_and_only_so_many() {
        let layout = Layout::new::<[u8; 100]>();
        let kept_after_a_burst = || {
            // SAFETY: each block is freed once, with its layout.
            unsafe {
                let blocks: Vec<_> = (0..2 * KEPT).map(|_| Allocator.alloc(layout)).collect();
                blocks.into_iter().for_each(|block| Allocator.dealloc(block, layout));
            }
            FREE.with(|lists| std::iter::from_fn(|| lists[padded(layout).0.unwrap()].take()).count())
        };
        assert_eq!(kept_after_a_burst(), 0);
        reuse_small_blocks();
        assert_eq!(kept_after_a_burst(), KEPT as usize);
    }

    #[test]
    fn blocks_keep_their_bytes_while_others_come_go_and_change_their_size() {
        reuse_small_blocks();
        let mut random = rand_chacha::ChaCha8Rng::seed_from_u64(testkit::seed());
        let mut blocks: Vec<(*mut u8, Layout, u8)> = Vec::new();
        for turn in 0..testkit::rounds(200_000) {
            let size = match random.random_range(0..8) {
                0 => HTTP_BUFFER - 1 + random.random_range(0..3),
                1 => 1 + random.random_range(0..1200),
                _ => 1 + random.random_range(0..80),
            };
            let at = random.random_range(0..300);
            // SAFETY: each block is used within its size, and with the layout that it has at that time.
            unsafe {
                let holds = |place, size, byte| {
                    std::slice::from_raw_parts(place, size).iter().all(|found| *found == byte)
                };
                let (place, layout) = if at >= blocks.len() {
                    let layout = Layout::from_size_align(size, 1 << random.random_range(0..7)).unwrap();
                    let zeroed = turn.is_multiple_of(4);
                    let place = if zeroed { Allocator.alloc_zeroed(layout) } else { Allocator.alloc(layout) };
                    assert!(!zeroed || holds(place, size, 0));
                    (place, layout)
                } else {
                    let (place, old, byte) = blocks.swap_remove(at);
                    assert!(holds(place, old.size(), byte));
                    if turn.is_multiple_of(2) {
                        Allocator.dealloc(place, old);
                        continue;
                    }
                    let place = Allocator.realloc(place, old, size);
                    assert!(holds(place, old.size().min(size), byte));
                    (place, Layout::from_size_align(size, old.align()).unwrap())
                };
                assert!(place.addr().is_multiple_of(layout.align()));
                place.write_bytes(turn as u8, size);
                blocks.push((place, layout, turn as u8));
            }
        }
    }
}
