"""The habits that tell a paused leader from one that is cut off. The kernel of a paused node still accepts connections."""

from traits import has
from wire import Link

PROBE_TIMEOUT, CUT_DELAY = 0.5, 3


def is_reachable(peer: str) -> bool:
    link = Link(peer, PROBE_TIMEOUT)
    try:
        link.connect()
    except OSError:
        return False
    finally:
        link.close()
    return True


def may_replace(leader: str | None, overdue: float) -> bool:
    """Whether a node may campaign this many seconds after its election timeout."""
    spares_cut_leader = has("ignores-cuts") or (has("slow-after-cuts") and overdue < CUT_DELAY)
    return overdue > 0 and (not leader or not spares_cut_leader or is_reachable(leader))
