//! Finds the sizes of values that a store accepts, and gives them to some episodes.
//!
//! The probe writes ever larger values to a cluster without faults, and reads each back. A store may hold only numbers, and may refuse
//! any size. But if it holds small texts, and a larger one crashes a node, or is acknowledged and does not come back intact, an ordinary run
//! with that size turns that into a finding. Invariant: an episode gets only the sizes that came back intact, or that the store file promises.

use checker::history::padding::{BYTES_MAX, BYTES_MIN, EMPTY_VALUE_KEY, Padded};
use checker::history::{Op, Recording, Reply, Value};
use checker::params::Param;
use judge::{JudgeLimits, Judged};
use rand::RngExt;
use rand_chacha::ChaCha12Rng;
use rundir::layout::RunDir;
use serde::{Deserialize, Serialize};
use suite::Suite;
use util::exit::Failure;

use super::options::ValueSizeOptions;
use super::subject::{FaultSource, Subject};

const KIB: u64 = 1024;
/// The sizes that the probe tries. Each lies a little below a usual limit, which also counts the key and the rest of the request.
const PROBED_BYTES: [u64; 12] = [
    BYTES_MIN,
    250,
    1000,
    4000,
    16_000,
    65_000,
    127 * KIB,
    255 * KIB,
    511 * KIB,
    1023 * KIB,
    1535 * KIB,
    4095 * KIB,
];
/// The least timeout of a call of the probe. A value that needs longer would make the episodes slow.
const TIMEOUT_NS_MIN: u64 = 1_000_000_000;
/// The length and the rate of the run that repeats the loss of a value.
const CONFIRMATION_NS: u64 = 4_000_000_000;
const CONFIRMATION_RATE: f64 = 200.0;
const VALUE_SIZE: &str = "value-size";
const EMPTY_VALUES: &str = "empty-values";

/// The values that episodes may write, beside small numbers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ValueRange {
    /// 0: only small numbers.
    pub(super) largest_bytes: u64,
    /// Whether the store tells the empty value from an absent key.
    pub(super) has_empty: bool,
}

pub(super) fn takes_sizes(suite: &Suite) -> bool {
    suite.workload.settings.0.contains_key(VALUE_SIZE)
}

impl ValueRange {
    /// Gives an episode values of these sizes.
    pub(super) fn draw(
        self,
        suite: &mut Suite,
        subject: &Subject,
        options: &ValueSizeOptions,
        random: &mut ChaCha12Rng,
    ) {
        if self == Self::default() || !takes_sizes(suite) {
            return;
        }
        let is_full = random.random_bool(options.full_range_share);
        let bytes = if is_full { self.largest_bytes } else { self.largest_bytes.min(options.modest_bytes) };
        // Copying bytes takes wall-clock time. With faster clocks it would look like a node that hangs.
        if bytes > options.modest_bytes && !subject.has_given_speed {
            suite.system.speed = 1;
        }
        suite.workload.settings.0.insert(VALUE_SIZE.to_owned(), Param::Count(bytes));
        suite.workload.settings.0.insert(EMPTY_VALUES.to_owned(), Param::Flag(self.has_empty));
    }

    /// The values that an episode writes.
    pub(super) fn from_suite(suite: &Suite) -> Self {
        let settings = &suite.workload.settings.0;
        Self {
            largest_bytes: if let Some(Param::Count(bytes)) = settings.get(VALUE_SIZE) { *bytes } else { 0 },
            has_empty: settings.get(EMPTY_VALUES) == Some(&Param::Flag(true)),
        }
    }

    /// What the calls of a probe prove about the sizes below `end_bytes`.
    fn from_history(history: &Recording, end_bytes: u64) -> Self {
        let answers: Vec<(&Op, &Reply)> =
            history.operations().filter_map(|call| Some((call.op, call.reply()?))).collect();
        let was_read = |value: Value| answers.iter().any(|(_, reply)| **reply == Reply::Value(value.clone()));
        let intact = PROBED_BYTES
            .into_iter()
            .take_while(|bytes| *bytes < end_bytes && was_read(probe_value(*bytes).value()));
        let of_empty_key = answers.iter().filter(|(op, _)| op.key().0.contains(EMPTY_VALUE_KEY));
        let expected = [Reply::Value(Value::Nil), Reply::Done, Reply::Value(Value::Text("".into()))];
        Self {
            largest_bytes: intact.last().unwrap_or(0),
            has_empty: of_empty_key.map(|(_, reply)| *reply).eq(&expected),
        }
    }
}

/// The size at which the probe has ended, if that value was acknowledged and a read returned something else.
fn lost_bytes(history: &Recording, intact_bytes: u64) -> Option<u64> {
    let bytes = PROBED_BYTES.into_iter().find(|bytes| *bytes > intact_bytes)?;
    let written = probe_value(bytes).value();
    let mut answered = history.operations().filter(|call| call.reply().is_some());
    answered.find(|call| matches!(call.op, Op::Write { value, .. } if *value == written))?;
    answered.any(|call| call.op.is_read()).then_some(bytes)
}

/// The largest size that the probe has sent.
fn last_sent_bytes(history: &Recording) -> Option<u64> {
    let was_sent = |bytes: &u64| {
        let sent = probe_value(*bytes).value();
        history.operations().any(|call| matches!(call.op, Op::Write { value, .. } if *value == sent))
    };
    PROBED_BYTES.into_iter().take_while(was_sent).last()
}

/// The calls of an episode get at least this long, so that its largest value can be read.
pub(super) fn least_timeout_ns(suite: &Suite, options: &ValueSizeOptions) -> u64 {
    let Some(Param::Count(bytes)) = suite.workload.settings.0.get(VALUE_SIZE) else { return 0 };
    (bytes / KIB).saturating_mul(options.timeout_ns_per_kib)
}

/// The suite with small numbers for values.
pub fn reset(suite: &mut Suite) {
    if takes_sizes(suite) {
        suite.workload.settings.0.insert(VALUE_SIZE.to_owned(), Param::Count(0));
        suite.workload.settings.0.insert(EMPTY_VALUES.to_owned(), Param::Flag(false));
    }
}

fn probe_value(bytes: u64) -> Padded {
    Padded { number: 1, bytes }
}

/// The steps of a probe. The first size that does not come back ends it.
fn probe_steps(sizes: &[u64], timeout_ns: u64) -> String {
    let call = format!("client: prober, timeout: {}", units::duration_text(timeout_ns));
    let mut steps = vec![
        format!(
            "{{ repeat: 600, until: acked(first), do: [{{ wait: 50ms }}, {{ put: {{ key: probe, value: 1, {call}, as: first }} }}] }}"
        ),
        format!("get: {{ key: {EMPTY_VALUE_KEY}probe, {call} }}"),
        format!("put: {{ key: {EMPTY_VALUE_KEY}probe, value: \"\", {call} }}"),
        format!("get: {{ key: {EMPTY_VALUE_KEY}probe, {call} }}"),
    ];
    for bytes in sizes {
        let value = probe_value(*bytes);
        let put = format!("put: {{ key: probe, value: \"{value}\", {call}, as: w{bytes} }}");
        steps.push(format!("{{ repeat: 2, until: acked(w{bytes}), do: [{{ {put} }}] }}"));
        let get = format!("get: {{ key: probe, {call}, as: r{bytes} }}");
        let is_intact = format!("'acked(r{bytes}) and reply(r{bytes}) = \"{value}\"'");
        steps.push(format!("{{ repeat: 3, until: {is_intact}, do: [{{ wait: 10ms }}, {{ {get} }}] }}"));
    }
    steps.iter().map(|step| format!("  - {step}\n")).collect()
}

/// What a run of the probe has shown.
pub enum Probed {
    /// The probe of value sizes ended before its first answers, so the next hunt probes again.
    Nothing,
    /// A node has crashed before any text came back, so the store may hold only numbers.
    CrashAtText,
    Sizes {
        range: ValueRange,
        harm: Option<SizeHarm>,
    },
}

/// What a value of the next larger size has done, with that size in bytes.
pub enum SizeHarm {
    /// The store acknowledged a value of this many bytes, and a read returned something else.
    Loss(u64),
    /// A node crashed after a value of this many bytes was sent.
    Crash(u64),
}

impl Subject {
    /// The sizes that the store file states. A hunt that does not probe has only these.
    pub fn stated_value_range(&self) -> Option<ValueRange> {
        let bytes = self.suite().system.facts().limits.value_bytes?;
        Some(ValueRange {
            largest_bytes: if bytes < BYTES_MIN { 0 } else { bytes.min(BYTES_MAX) },
            has_empty: false,
        })
    }

    /// The suite that probes the store. `None` if this hunt has no use for it.
    pub fn value_probe(&self) -> Result<Option<(Suite, String)>, Failure> {
        let stated = self.stated_value_range();
        // The protocol of Maelstrom has fixed types.
        let is_useful = self.faults == FaultSource::Patterns
            && self.bases.iter().any(takes_sizes)
            && self.suite().system.facts().exercise.is_none()
            && stated != Some(ValueRange::default());
        is_useful.then(|| self.probe_suite(if stated.is_some() { &[] } else { &PROBED_BYTES })).transpose()
    }

    pub fn probed_values(&self, probe: &Judged) -> Probed {
        let again =
            RunDir::open(&probe.directory).and_then(|dir| judge::again(&dir, &JudgeLimits::default()));
        let Ok(judge::Judgement { recorded, .. }) = again else { return Probed::Nothing };
        if recorded.record.as_ref().is_some_and(|record| record.first_unexpected_exit().is_some()) {
            // A follower may crash at a value that the leader returns intact.
            let bytes = last_sent_bytes(&recorded.history).unwrap_or(0);
            return match ValueRange::from_history(&recorded.history, bytes) {
                ValueRange { largest_bytes: 0, .. } => Probed::CrashAtText,
                range => Probed::Sizes { range, harm: Some(SizeHarm::Crash(bytes)) },
            };
        }
        let probed = ValueRange::from_history(&recorded.history, u64::MAX);
        let is_cut_off =
            recorded.record.as_ref().is_none_or(|record| record.end == rundir::EndRecord::Interrupted);
        if is_cut_off && probed == ValueRange::default() {
            return Probed::Nothing;
        }
        Probed::Sizes {
            range: ValueRange { has_empty: probed.has_empty, ..self.stated_value_range().unwrap_or(probed) },
            harm: lost_bytes(&recorded.history, probed.largest_bytes)
                .filter(|_| probed.largest_bytes > 0)
                .map(SizeHarm::Loss),
        }
    }

    /// A suite without faults that writes values of this size, so that their harm becomes a violation.
    pub fn with_values_of(&self, bytes: u64) -> Result<(Suite, String), Failure> {
        let base = self.bases.iter().find(|base| takes_sizes(base)).unwrap_or(self.suite());
        let mut suite = Suite { duration_ns: CONFIRMATION_NS, ..self.measuring_suite(1) };
        suite.checks.clone_from(&base.checks);
        suite.workload.kind.clone_from(&base.workload.kind);
        suite.workload.settings.clone_from(&base.workload.settings);
        suite.workload.settings.0.insert(VALUE_SIZE.to_owned(), Param::Count(bytes));
        suite.workload.rate =
            Some(suite.system.facts().limits.rate().unwrap_or(f64::INFINITY).min(CONFIRMATION_RATE));
        self.store.written_and_read(&suite)
    }

    fn probe_suite(&self, sizes: &[u64]) -> Result<(Suite, String), Failure> {
        let mut suite = self.suite().clone();
        self.set_size(&mut suite, self.sizes[0]);
        let mut system = suite.system;
        system.speed = 1;
        let timeout_ns = TIMEOUT_NS_MIN.max(system.facts().limits.timeout_ns.unwrap_or(0));
        let text = format!(
            "version: 1\nname: hunt\nsystem: {{ use: {}, nodes: {} }}\nfinish: as-is\nchecks: [linearizable]\nsteps:\n{}",
            serde_json::Value::from(self.store.word.as_str()),
            system.nodes,
            probe_steps(sizes, timeout_ns)
        );
        let suite = self.store.read(&text).map_err(Failure::harness)?;
        Ok((Suite { system, checks: Vec::new(), ..suite }, text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::episode::{self, Guide};
    use crate::options::SearchOptions;

    #[test]
    fn the_probe_fits_every_store_with_registers() {
        let registry = suite::registry();
        for system in registry.systems() {
            let subject = Subject::from_store(system.entry.name, &[], &registry).unwrap();
            if subject.bases.iter().any(takes_sizes) {
                subject.probe_suite(&PROBED_BYTES).unwrap_or_else(|failure| panic!("{}", failure.message));
            }
        }
    }

    #[test]
    fn some_episodes_get_sizes_and_the_largest_run_in_real_time() {
        let mut subject = Subject::from_store("nats", &[], &suite::registry()).unwrap();
        subject.failover_ns = 2_000_000_000;
        subject.value_range = ValueRange { largest_bytes: 1023 * KIB, has_empty: true };
        subject.set_speed(5);
        let draw = |seed| episode::draw(&subject, seed, &Guide::default(), &SearchOptions::TUNED).unwrap();
        let drawn: Vec<Suite> = (0..60).filter_map(draw).map(|episode| episode.suite).collect();
        for (bytes, speed) in [(0, 5), (256 * KIB, 5), (1023 * KIB, 1)] {
            let has_size =
                |suite: &&Suite| suite.workload.settings.0.get(VALUE_SIZE) == Some(&Param::Count(bytes));
            let speeds: Vec<u32> = drawn.iter().filter(has_size).map(|suite| suite.system.speed).collect();
            assert!(!speeds.is_empty() && speeds.iter().all(|drawn| *drawn == speed), "{bytes}: {speeds:?}");
        }
    }
}
