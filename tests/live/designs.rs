//! The bundled designs on real processes. The catalogue has the runs of their unsafe switches.

use testkit::Case;

use crate::support::Place;

#[cases]
fn the_default_survives_cuts_pauses_and_kills() -> Vec<Case> {
    let cases = designs::ALL.iter().map(|design| {
        let cas = if design.functions.contains(&"cas") { ", cas: 1" } else { "" };
        let suite = format!(
            "version: 1
name: design
system: {{ use: {}, nodes: 3, data: memory }}
workload: {{ kind: register, clients: 6, rate: 60/s, keys: 3, mix: {{ read: 2, write: 2{cas} }}, op-timeout: 1s }}
warm-up: 0s
duration: 10m
quiesce: 60s
faults:
  within: 60s
  steps:
    - wait: write
    - partition: {{ shape: isolate, target: actor, for: 900ms }}
    - wait: healed
    - wait: write
    - pause: {{ target: actor, for: 900ms }}
    - wait: healed
    - kill: {{ target: all, for: 50ms }}
    - wait: restart
thresholds: {{ faults_installed: [count>=3] }}
",
            design.name
        );
        Case::new(design.name, move || {
            Place::new().run(&suite, &[]).exits(0).prints("ok linearizable").prints("ok lost-commits");
        })
    });
    cases.collect()
}
