//! Each node is a host of its own: its name, its `/dev/shm`, its output and its clocks.
