//! Which node a client turns to.
//!
//! Invariant: a call visits each node at most once without a hint, and follows a bounded number of hints, so that it
//! ends.

use std::net::IpAddr;
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::ids::NodeId;

/// How many hints one call follows.
const HINTS_MAX: u32 = 4;

/// The members that a client knows, and the member that it tries first.
#[derive(Debug)]
pub(crate) struct Route {
    members: Vec<(NodeId, String)>,
    home: usize,
    first: AtomicUsize,
}

/// The progress of one call through the members.
#[derive(Debug)]
pub(crate) struct CallRoute<'a> {
    route: &'a Route,
    at: usize,
    visited: Vec<bool>,
    hints_left: u32,
    /// Whether the call has no say in where the next one begins.
    is_detour: bool,
}

impl Route {
    /// Begins at `home`. The base of a node's URLs ends without a slash.
    pub(crate) fn new(members: &[(NodeId, IpAddr)], home: NodeId, port: u16) -> Self {
        let base = |address: &IpAddr| format!("http://{}", std::net::SocketAddr::new(*address, port));
        let position = members.iter().position(|(id, _)| *id == home).unwrap_or(0);
        let members = members.iter().map(|(id, address)| (*id, base(address))).collect();
        Self { members, home: position, first: AtomicUsize::new(position) }
    }

    /// The way of a new call, from where the last one was answered.
    pub(crate) fn call_route(&self) -> CallRoute<'_> {
        self.route_from(self.first.load(Ordering::Relaxed))
    }

    /// The way of a new call that begins at home, no matter which node answered the last one.
    pub(crate) fn route_from_home(&self) -> CallRoute<'_> {
        self.route_from(self.home)
    }

    /// Like [`Self::route_from_home`], but the next call begins where it would have begun without this one.
    pub(crate) fn detour_from_home(&self) -> CallRoute<'_> {
        CallRoute { is_detour: true, ..self.route_from_home() }
    }

    fn route_from(&self, at: usize) -> CallRoute<'_> {
        let mut visited = vec![false; self.members.len()];
        if let Some(visited) = visited.get_mut(at) {
            *visited = true;
        }
        CallRoute { route: self, at, visited, hints_left: HINTS_MAX, is_detour: false }
    }
}

impl CallRoute<'_> {
    /// Where the call is now.
    pub(crate) fn node(&self) -> NodeId {
        self.route.members[self.at].0
    }

    /// The base URL of the current node.
    pub(crate) fn base(&self) -> &str {
        &self.route.members[self.at].1
    }

    /// The node here answered: the next call begins here.
    pub(crate) fn succeeded(&self) {
        self.begin_next_at(self.at);
    }

    /// The node here gave no answer: the next call begins at home again.
    pub(crate) fn failed(&self) {
        self.begin_next_at(self.route.home);
    }

    /// The node here has used up the time of the call: the next call begins at the next node.
    pub(crate) fn leave(&self) {
        self.begin_next_at((self.at + 1) % self.visited.len());
    }

    fn begin_next_at(&self, position: usize) {
        if !self.is_detour {
            self.route.first.store(position, Ordering::Relaxed);
        }
    }

    /// Goes to this node; false if the call has followed enough hints, or the hint leads nowhere new.
    pub(crate) fn follow(&mut self, hint: NodeId) -> bool {
        let Some(to) = self.route.members.iter().position(|(id, _)| *id == hint) else { return false };
        if to == self.at || self.hints_left == 0 {
            return false;
        }
        self.hints_left -= 1;
        self.at = to;
        self.visited[to] = true;
        true
    }

    /// Goes to the next node that the call has not been to; false if there is none.
    pub(crate) fn go_on(&mut self) -> bool {
        let count = self.visited.len();
        let next = (1..count).map(|step| (self.at + step) % count).find(|position| !self.visited[*position]);
        if let Some(next) = next {
            self.at = next;
            self.visited[next] = true;
        }
        next.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn route(home: u16) -> Route {
        let members: Vec<_> = (1..=3).map(|n| (NodeId(n), IpAddr::from([10, 77, 0, n as u8]))).collect();
        Route::new(&members, NodeId(home), 7001)
    }

    #[test]
    fn a_tour_begins_at_home_and_visits_everybody_once() {
        let route = route(2);
        let mut call_route = route.call_route();
        assert_eq!((call_route.node(), call_route.base()), (NodeId(2), "http://10.77.0.2:7001"));
        assert!(call_route.go_on());
        assert_eq!(call_route.node(), NodeId(3));
        assert!(call_route.go_on());
        assert_eq!(call_route.node(), NodeId(1));
        assert!(!call_route.go_on());
    }

    #[test]
    fn the_leader_is_remembered_until_it_fails() {
        let route = route(1);
        let mut call_route = route.call_route();
        assert!(call_route.follow(NodeId(3)));
        call_route.succeeded();
        assert_eq!(route.call_route().node(), NodeId(3));
        route.call_route().failed();
        assert_eq!(route.call_route().node(), NodeId(1));
    }

    #[test]
    fn hints_in_a_circle_end() {
        let route = route(1);
        let mut call_route = route.call_route();
        let hints =
            (0..100).take_while(|i| call_route.follow(NodeId(if i % 2 == 0 { 2 } else { 1 }))).count();
        assert_eq!(hints, HINTS_MAX as usize);
        assert!(!route.call_route().follow(NodeId(9)));
        assert!(!route.call_route().follow(NodeId(1)));
    }
}
