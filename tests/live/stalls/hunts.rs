//! Hunts of a native store: the place of a race, and the functions that were reached.

use serde_json::Value;

use super::place;
use crate::support::{Done, Place, json};

fn hunt(place: &Place, mode: &str, options: &str) -> (Done, Value) {
    let done = place.typed(&format!("hunt cell.yaml {options} --set mode={mode} --seed 1 --out runs"));
    (done, json(&place.path().join("runs/hunt-1-of-1.json")))
}

#[test]
#[ignore = "slow: a hunt must finish enough episodes in its time"]
fn a_hunt_lists_the_functions_that_no_episode_has_reached() {
    let Some(place) = place("-g") else { return };
    let (done, result) = hunt(&place, "forks", "--for 100s");
    done.exits(0).prints("functions reached");
    assert_eq!(result["findings"], Value::Array(Vec::new()));
    let has = |list: &str, name: &str| {
        result["functions"]["cell.c"][list].as_array().unwrap().contains(&name.into())
    };
    assert!(
        has("reached", "swap") && has("reached", "serve") && has("unreached", "unused"),
        "{}",
        result["functions"]
    );
    assert!(std::fs::read_to_string(place.path().join("runs/index.html")).unwrap().contains("unused"));
}

#[test]
#[ignore = "slow: a hunt must finish enough episodes in its time"]
fn a_store_that_checks_its_own_code_is_hunted_without_breakpoints() {
    let Some(place) = place("-g") else { return };
    let (done, result) = hunt(&place, "checks-itself", "--for 100s");
    assert_eq!(result["findings"], Value::Array(Vec::new()));
    done.exits(0).prints("the nodes fail with breakpoints");
}

#[test]
#[ignore = "slow: a hunt must draw the place of the race"]
fn a_hunt_names_the_function_of_a_race() {
    let Some(place) = place("-g") else { return };
    let (done, result) = hunt(&place, "race", "--for 4m --with stall-thread --speed 1x");
    done.exits(1).prints("when a thread stalled in `swap`");
    assert_eq!(result["findings"][0]["cause"]["id"], "wrong-value+stall-thread");
    let page = std::fs::read_to_string(place.path().join("runs/index.html")).unwrap();
    // The table counts the stalls of episodes, and a list names those that only reruns had.
    let cell = page.split("<td>stall-thread</td><td>").nth(1).and_then(|rest| rest.split('<').next());
    let is_counted = cell.is_some_and(|cell| cell.ends_with(" time") || cell.ends_with(" times"));
    assert!(is_counted || page.contains("stall-thread ("), "the stalls are not listed as tested");
}
