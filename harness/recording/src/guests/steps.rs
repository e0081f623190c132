//! The event loop's part in the steps of guests: it queues them, reads them, hands them to the director, and answers.
//!
//! Invariant: steps are played one after another, in the order of their arrival. At the end, the plan and the suite of the run
//! directory hold the steps that succeeded, so they can be run without any guest.

use std::collections::VecDeque;

use cluster::cluster::{ClockSource, FailingDisk};
use director::RunEnd;
use director::player::ScriptEvent;
use director::transcript::{Given, Played, Transcript};
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::{Nanos, Phase, StepFailure, StepRecord};
use script::model::{Script, ScriptStep};
use serde_json::json;

use super::socket::{GuestEvent, Replier};
use super::{GuestArgs, Guests};
use crate::error::Result;
use crate::event_loop::EventLoop;

const SUITE: &str = "suite.yaml";

pub(super) struct LiveSteps {
    transcript: Transcript,
    args: GuestArgs,
    /// The lines that wait. `None` ends the session.
    queue: VecDeque<(Option<String>, Replier)>,
    playing: Option<(Given, Played, Replier)>,
    /// The log lines of the step that is being played.
    said: Vec<String>,
    /// When the last step ended, and when the session did.
    idle_since: Nanos,
    left: Option<Nanos>,
}

impl LiveSteps {
    pub(super) fn new(args: &GuestArgs, plan: &Plan, dir: &RunDir) -> Result<Self> {
        let transcript = Transcript::new(&plan.suite, std::fs::read_to_string(dir.file(SUITE))?);

        Ok(Self {
            transcript,
            args: args.clone(),
            queue: Default::default(),
            playing: Default::default(),
            said: Vec::new(),
            idle_since: Default::default(),
            left: Default::default(),
        })
    }

    /// Refuses a step that needs what a cluster can only get at its start.
    fn fits(&self, step: &ScriptStep, plan: &Plan) -> std::result::Result<(), String> {
        let mut plan = plan.clone();
        plan.suite.script = Some(Script { steps: vec![step.clone()], ..Script::default() });
        let usual = FailingDisk::default();
        let why = match plan.disk() {
            Some(needed) if needed.and(usual) != usual => {
                "this fault needs a disk that only a suite can ask for"
            }
            Some(_) if !self.args.disks => {
                "this step needs disks that can fail: start `raftcheck up` with --disks"
            }
            _ if plan.strikes_at_files() && !plan.demands.crash_points => {
                "this step needs crash points: start `raftcheck up` with --crash-points"
            }
            _ if crate::clocks(&plan.suite) == ClockSource::PerNode && !self.args.clocks => {
                "this step needs a clock for each node: start `raftcheck up` with --clocks"
            }
            _ if plan.stall_means() != Default::default() && !self.args.stalls => {
                "this step needs breakpoints or stalls: start `raftcheck up` with --stalls"
            }
            _ => return Ok(()),
        };
        Err(why.to_owned())
    }
}

impl Guests {
    /// The session so far, as a suite file and as steps.
    pub(super) fn saved(&self, now: Nanos) -> std::result::Result<(String, Script), String> {
        let steps = self.steps.as_ref().ok_or("this run has a suite already")?;
        steps.transcript.suite(steps.left.unwrap_or(now).saturating_sub(steps.idle_since))
    }

    /// Writes the steps of a session into its run directory.
    pub(crate) fn write_steps(&self, now: Nanos, plan: &Plan, dir: &RunDir) -> Result {
        if self.steps.is_none() {
            return Ok(());
        }
        match self.saved(now) {
            Ok((text, script)) => {
                let mut plan = plan.clone();
                plan.suite.script = Some(script);
                dir.write_plan(&plan)?;
                Ok(util::files::replace(&dir.file(SUITE), text.as_bytes())?)
            }
            // A very long session is no suite. Its verdict does not depend on that.
            Err(why) => Ok(std::fs::write(
                dir.file(SUITE),
                format!("# The steps are in steps.jsonl only: {why:?}\n"),
            )?),
        }
    }

    pub(crate) fn note_step(&mut self, line: &StepRecord) {
        if let Some(steps) = &mut self.steps
            && !line.seen.is_empty()
        {
            steps.said.push(line.seen.clone());
        }
    }
}

impl EventLoop {
    pub(super) fn queue_step(
        &mut self,
        now: Nanos,
        line: Option<String>,
        reply: Replier,
    ) -> Result<Option<RunEnd>> {
        match self.guests.as_mut().and_then(|guests| guests.steps.as_mut()) {
            Some(steps) => steps.queue.push_back((line, reply)),
            None => drop(reply.send(Err(
                "the suite decides the faults of this run. Use `raftcheck up` for your own".to_owned(),
            ))),
        }
        self.next_step(now)
    }

    /// Goes on with the queue. No step keeps others waiting when its client has gone, or when somebody wants to leave.
    pub(super) fn next_step(&mut self, now: Nanos) -> Result<Option<RunEnd>> {
        if let Some(end) = self.begin_step(now)? {
            return Ok(Some(end));
        }
        let Some(Guests { steps: Some(steps), .. }) = &self.guests else { return Ok(None) };
        let Some((_, _, reply)) = &steps.playing else { return Ok(None) };
        let somebody_wants_to_leave = steps.queue.iter().any(|(line, _)| line.is_none());
        if reply.is_closed() || somebody_wants_to_leave {
            return self.notify_scenario(now, ScriptEvent::Abandoned);
        }
        Ok(None)
    }

    /// Begins the first step of the queue that can be played, unless one is being played.
    fn begin_step(&mut self, now: Nanos) -> Result<Option<RunEnd>> {
        let leader = self.shown_leader();
        let is_open = self.phase() == Phase::Faults;
        let Some(Guests { steps: Some(steps), record, .. }) = &mut self.guests else { return Ok(None) };
        while steps.playing.is_none()
            && let Some((line, reply)) = steps.queue.pop_front()
        {
            let read = match line {
                _ if !is_open => Err("the session is ending".to_owned()),
                Some(line) => steps.transcript.read(&line).and_then(|given| {
                    steps.fits(&given.step, &self.plan)?;
                    let script = Script { steps: vec![given.step.clone()], ..Script::default() };
                    self.state.entries.watch(&script.moments(), &self.cluster, &self.sender).map(|()| given)
                }),
                None => {
                    (steps.left, record.step_calls) = (Some(now), self.director.calls().ok);
                    let _ = reply.send(Ok(json!({})));
                    steps.queue.clear();
                    return self.notify_scenario(now, ScriptEvent::Closed);
                }
            };
            match read {
                Ok(given) => {
                    let step = Box::new(given.step.clone());
                    let played =
                        Played { pause_ns: now.saturating_sub(steps.idle_since), leader, came_about: true };
                    steps.playing = Some((given, played, reply));
                    return self.notify_scenario(now, ScriptEvent::Given(step));
                }
                Err(why) => {
                    record.failed_steps += u64::from(is_open);
                    let _ = reply.send(Err(why));
                }
            }
        }
        Ok(None)
    }

    /// Answers the step that has ended.
    pub(crate) fn step_settled(&mut self, missed: Option<StepFailure>) {
        let Some(guests) = &mut self.guests else { return };
        guests.listen(&self.sender);
        let Some(steps) = &mut guests.steps else { return };
        let said = std::mem::take(&mut steps.said);
        steps.idle_since = self.clock.now();
        if let Some((given, played, reply)) = steps.playing.take() {
            guests.record.failed_steps += u64::from(missed.is_some());
            steps.transcript.add(given, Played { came_about: missed.is_none(), ..played });
            let answer = match missed {
                Some(missed) => Err(missed.why),
                None => Ok(json!({ "said": said.join("\n") })),
            };
            let _ = reply.send(answer);
        }
        let _ = self.sender.send(GuestEvent::Free.into());
    }
}
