//! Whatever a store prints or answers, raftcheck does not panic. The readers of single protocols have such tests beside their code.

mod answers;
mod runs;
