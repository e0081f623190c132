//! Headless Chromium, driven through the pipe of the DevTools protocol: open a file, click, type, and ask the page.
//!
//! Invariant: each wait is for a message of the browser, and has a deadline. An error of a script fails the test.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};

use serde_json::{Value, json};

use crate::support::{DEADLINE, Place, until};

pub(super) const PROGRAM: &str = "chromium";
/// Chromium reads from descriptor 3, and writes to 4. Its own sandbox refuses to start for root.
const START: &str = "exec \"$0\" --headless --no-sandbox --disable-gpu --disable-dev-shm-usage --no-first-run \
                     --disable-background-networking --disable-component-update --no-proxy-server \
                     --host-resolver-rules='MAP * ~NOTFOUND' --remote-debugging-pipe --user-data-dir=\"$1\" about:blank \
                     3<&0 4>&1 >/dev/null 2>&1";
/// The figures are drawn in the frame after a change.
const DRAWN: &str = "new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))";

pub(super) struct Browser {
    child: Child,
    messages: Receiver<Value>,
    /// The tab.
    session: Value,
    calls: u64,
    has_loaded: bool,
    _profile: Place,
}

impl Browser {
    pub(super) fn start() -> Self {
        let profile = Place::new();
        let mut command = Command::new("sh");
        command.args(["-c", START, PROGRAM]).arg(profile.path()).env("HOME", profile.path());
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("a shell");
        let output = BufReader::new(child.stdout.take().expect("piped"));
        let (sender, messages) = channel();
        std::thread::spawn(move || {
            let mut all = output.split(0).map_while(Result::ok);
            all.try_for_each(|bytes| sender.send(serde_json::from_slice(&bytes).unwrap_or_default()))
        });
        let mut browser =
            Self { child, messages, session: Value::Null, calls: 0, has_loaded: false, _profile: profile };
        let tab = browser.call("Target.createTarget", json!({ "url": "about:blank" }));
        let attached =
            browser.call("Target.attachToTarget", json!({ "targetId": tab["targetId"], "flatten": true }));
        browser.session = attached["sessionId"].clone();
        browser.call("Page.enable", json!({}));
        browser.call("Runtime.enable", json!({}));
        browser
    }

    /// Opens a file whose path needs no escapes.
    pub(super) fn open(&mut self, page: &Path) {
        self.leave(|browser| {
            drop(browser.call("Page.navigate", json!({ "url": format!("file://{}", page.display()) })))
        });
    }

    /// Clicks a link, and waits for its page.
    pub(super) fn follow(&mut self, selector: &str) {
        self.leave(|browser| browser.press(selector));
    }

    pub(super) fn resize(&mut self, width: u32) {
        let size = json!({ "width": width, "height": 900, "deviceScaleFactor": 1, "mobile": false });
        self.call("Emulation.setDeviceMetricsOverride", size);
        self.ask(DRAWN);
    }

    /// Clicks with the mouse, so an element that is hidden or covered gets no click.
    pub(super) fn click(&mut self, selector: &str) {
        self.press(selector);
        self.ask(DRAWN);
    }

    /// Replaces the text of a field.
    pub(super) fn fill(&mut self, selector: &str, text: &str) {
        self.click(selector);
        self.ask("document.activeElement.select()");
        self.call("Input.insertText", json!({ "text": text }));
        self.ask(DRAWN);
    }

    /// The texts of all elements that fit.
    pub(super) fn texts(&mut self, selector: &str) -> Vec<String> {
        let texts = self.ask(&format!(
            "[...document.querySelectorAll({})].map((node) => node.textContent)",
            json!(selector)
        ));
        serde_json::from_value(texts).expect("texts")
    }

    /// The value of an expression.
    pub(super) fn ask(&mut self, expression: &str) -> Value {
        let question = json!({ "expression": expression, "awaitPromise": true, "returnByValue": true });
        let answer = self.call("Runtime.evaluate", question);
        assert!(answer["exceptionDetails"].is_null(), "{expression}: {answer:#}");
        answer["result"]["value"].clone()
    }

    fn press(&mut self, selector: &str) {
        let node = format!("document.querySelector({})", json!(selector));
        self.ask(&format!("{node}.scrollIntoView({{ block: 'center' }}); {DRAWN}"));
        let place = self.ask(&format!(
            "(({{ x, y, width, height }}) => [x + width / 2, y + height / 2])({node}.getBoundingClientRect())"
        ));
        for kind in ["mousePressed", "mouseReleased"] {
            let event =
                json!({ "type": kind, "x": place[0], "y": place[1], "button": "left", "clickCount": 1 });
            self.call("Input.dispatchMouseEvent", event);
        }
    }

    fn leave(&mut self, go: impl FnOnce(&mut Self)) {
        // The first, empty page may still be loading.
        self.ask("document.readyState === 'complete' || new Promise((done) => addEventListener('load', () => setTimeout(done)))");
        self.has_loaded = false;
        go(self);
        while !self.has_loaded {
            self.next();
        }
        self.ask(DRAWN);
    }

    fn send(&mut self, message: &Value) -> std::io::Result<()> {
        self.child.stdin.as_mut().expect("piped").write_all(format!("{message}\0").as_bytes())
    }

    fn call(&mut self, method: &str, parameters: Value) -> Value {
        self.calls += 1;
        let mut message = json!({ "id": self.calls, "method": method });
        message["params"] = parameters;
        if !self.session.is_null() {
            message["sessionId"] = self.session.clone();
        }
        self.send(&message).expect("Chromium runs");
        loop {
            let answer = self.next();
            if answer["id"] == self.calls {
                assert!(answer["error"].is_null(), "{message}: {answer}");
                return answer["result"].clone();
            }
        }
    }

    fn next(&mut self) -> Value {
        let message = self.messages.recv_timeout(DEADLINE).expect("Chromium answers");
        let method = message["method"].as_str().unwrap_or_default();
        assert!(!matches!(method, "Runtime.exceptionThrown" | "Page.javascriptDialogOpening"), "{message:#}");
        self.has_loaded |= method == "Page.loadEventFired";
        message
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        let _ = self.send(&json!({ "id": 0, "method": "Browser.close" }));
        if until(DEADLINE, || self.child.try_wait().ok().flatten()).is_none() {
            let _ = self.child.kill();
            let _ = self.child.wait();
        }
    }
}
