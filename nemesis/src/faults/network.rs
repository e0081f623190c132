//! Degrades links. Without settings, it delays frames by 50 ms, with a jitter of 20 ms.
//!
//! ```yaml
//! - network: { target: leader, delay: 40ms, jitter: 20ms, loss: 5%, reorder: 2%, for: 2s..6s }
//! ```
//!
//! TCP repairs everything but `corrupt`, so the other settings only cost time.
//!
//! You see how many frames were changed in each way. If nobody used the links, the fault had no effect.

// A frame has up to 64 KiB. Delayed frames keep their order, and waiting frames arrive at once when the fault ends.

use cluster::control::{Connections, Shaping};
use rand::Rng;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, TargetChoice};
use crate::link_scope::LinkScope;
use crate::link_selector::LinkSelector;
use crate::settings::{self, FOR, TARGET};
use crate::snapshot::ClusterSnapshot;

const SHARE: SettingType = SettingType::Ratio;

const fn share(name: &'static str, doc: &'static str) -> Setting {
    Setting { name, kind: SHARE, default: Some("0%"), doc }
}

pub(crate) const KIND: FaultKind = FaultKind {
    name: "network",
    summary: "Makes links bad: delay, jitter, loss, duplicates, reordering, corruption, a low rate.",
    source: include_str!("network.rs"),
    settings: &[
        TARGET,
        FOR,
        LinkScope::SETTING,
        LinkSelector::PEER,
        LinkSelector::DIRECTION,
        Setting {
            name: "delay",
            kind: SettingType::Duration,
            default: Some("0ms"),
            doc: "How much later frames arrive, at most 1m.",
        },
        Setting {
            name: "jitter",
            kind: SettingType::Duration,
            default: Some("0ms"),
            doc: "How far the delay varies, at most 1m.",
        },
        share("loss", "The share of frames that are lost."),
        Setting {
            name: "burst",
            kind: SettingType::Count { min: 1, max: 10_000 },
            default: Some("1"),
            doc: "The average number of frames that are lost in a row.",
        },
        share("duplicate", "The share of frames that arrive twice."),
        share("reorder", "The share of frames that arrive up to 10 ms late, after later ones."),
        share("corrupt", "The share of frames with a flipped bit that network checksums miss."),
        Setting {
            name: "rate-kbit",
            kind: SettingType::Count { min: 0, max: 4_000_000 },
            default: Some("0"),
            doc: "The rate in kilobits a second, or 0 for no limit. A frame that would wait over 500 ms is lost.",
        },
    ],
    needs: LinkSelector::needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::NETWORK),
        can_end_process: false,
        silences_target: None,
        acts_on_links: true,
        is_drawn_by_hunts: true,
        overrides: Overrides::NONE,
    },
};

/// The default shaping, used if the settings name no defect of the line.
const LATE: Shaping = Shaping {
    delay_us: 50_000,
    jitter_us: 20_000,
    loss_ppm: 0,
    burst_frames: 1,
    duplicate_ppm: 0,
    reorder_ppm: 0,
    corrupt_ppm: 0,
    rate_kbit: 0,
    down_ms: 0,
    up_ms: 0,
    connections: Connections::Pass,
    holds: false,
};

struct Network {
    links: LinkSelector,
    shape: Shaping,
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let asked = read_shape(params)?;
    let is_perfect = asked == Shaping { burst_frames: asked.burst_frames, ..Shaping::default() };
    let shape = if is_perfect { Shaping { burst_frames: asked.burst_frames, ..LATE } } else { asked };
    if shape.burst_frames > 1 && shape.loss_ppm == 0 {
        return Err("`burst` is about lost frames, and `loss` is 0%".to_owned());
    }
    Ok(Box::new(Network { links: LinkSelector::read(params, nodes)?, shape }))
}

fn read_shape(params: &Params) -> Result<Shaping, String> {
    let micros = |name: &str| {
        let micros = settings::duration(params, name)?.as_micros();
        u32::try_from(micros)
            .ok()
            .filter(|micros| *micros <= 60_000_000)
            .ok_or_else(|| format!("`{name}` is at most 1m"))
    };
    let ppm = |name: &str| settings::ppm(params, name);
    let count = |name: &str| {
        u32::try_from(settings::count(params, name)?).map_err(|_| format!("`{name}` is too large"))
    };
    Ok(Shaping {
        delay_us: micros("delay")?,
        jitter_us: micros("jitter")?,
        loss_ppm: ppm("loss")?,
        burst_frames: count("burst")?,
        duplicate_ppm: ppm("duplicate")?,
        reorder_ppm: ppm("reorder")?,
        corrupt_ppm: ppm("corrupt")?,
        rate_kbit: count("rate-kbit")?,
        ..Shaping::default()
    })
}

/// "40 ms delay ±20 ms, 5% loss".
fn in_words(shape: &Shaping) -> String {
    let millis = |micros: u32| f64::from(micros) / 1e3;
    let percent = |ppm: u32| f64::from(ppm) / 1e4;
    let mut words = Vec::new();
    if shape.delay_us > 0 || shape.jitter_us > 0 {
        let jitter =
            if shape.jitter_us > 0 { format!(" ±{} ms", millis(shape.jitter_us)) } else { String::new() };
        words.push(format!("{} ms delay{jitter}", millis(shape.delay_us)));
    }
    if shape.loss_ppm > 0 {
        let rows = if shape.burst_frames > 1 {
            format!(" in rows of {}", shape.burst_frames)
        } else {
            String::new()
        };
        words.push(format!("{}% loss{rows}", percent(shape.loss_ppm)));
    }
    let shares = [
        (shape.duplicate_ppm, "duplicates"),
        (shape.reorder_ppm, "reordered"),
        (shape.corrupt_ppm, "corrupted"),
    ];
    words.extend(
        shares.iter().filter(|(ppm, _)| *ppm > 0).map(|(ppm, word)| format!("{}% {word}", percent(*ppm))),
    );
    if shape.rate_kbit > 0 {
        words.push(format!("{} kbit/s", shape.rate_kbit));
    }
    words.join(", ")
}

impl Fault for Network {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        self.links.choose(self.shape, &in_words(&self.shape), snapshot, rng)
    }
}
