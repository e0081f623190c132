//! The faults on a model of a cluster: no processes, no network, every state deterministic.

mod aim;
mod clocks;
mod crash;
mod examples;
mod faults;
mod limits;
mod model;
mod node_faults;
mod overlap;
mod params;
mod points;
mod schedule;
mod shapes;
mod traits;
