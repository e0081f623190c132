//! The stack traces of Python, Go, Rust, Java, JavaScript, .NET and C, and which of their frames are the store's own code.
//!
//! Invariant: this is only for people. The id of a finding is made from `crash_message`, which does not use this file.

use std::fmt;

/// A trace begins within this many lines after its crash message.
const GAP_MAX: usize = 12;
/// Besides the first frame of the store's own code, this many of the innermost frames are shown.
const SHOWN_MAX: usize = 3;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame {
    /// Empty if the trace does not name it.
    function: String,
    /// The file and the line. Empty if the trace does not name them.
    place: String,
    /// The line of source code, which Python prints.
    code: Option<String>,
    pub owner: Owner,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    Store,
    Library,
    /// The standard library, a logger, or the code that reports the crash.
    Runtime,
}

impl fmt::Display for Frame {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&*self.function, &*self.place) {
            (only, "") | ("", only) => f.write_str(only)?,
            (function, place) => write!(f, "{function} ({place})")?,
        }
        if let Some(code) = &self.code {
            write!(f, ": {code}")?;
        }
        Ok(())
    }
}

/// The frames that are worth showing for the crash message at this position, innermost first. The first frame of the store's own
/// code is among them, if the trace has one.
pub fn of_crash(lines: &[&str], message: usize) -> Vec<Frame> {
    let mut frames = all_frames(lines, message);
    frames.retain(|frame| frame.owner != Owner::Runtime);
    // Rust names the place of a panic, and then again in the backtrace.
    frames.dedup_by(|next, frame| {
        let is_same = frame.function.is_empty() && frame.place == next.place;
        if is_same {
            frame.function = std::mem::take(&mut next.function);
        }
        is_same
    });
    let own = frames.iter().position(|frame| frame.owner == Owner::Store);
    let shown = frames.into_iter().enumerate().filter(|(at, _)| *at < SHOWN_MAX || Some(*at) == own);
    shown.map(|(_, frame)| frame).collect()
}

/// The innermost function of the trace of this message, or its file if the trace names no function. A frame of the standard library
/// counts only if there is no other.
pub fn top_function(lines: &[&str], message: usize) -> Option<String> {
    let top = of_crash(lines, message)
        .into_iter()
        .next()
        .or_else(|| all_frames(lines, message).into_iter().next())?;
    let file = top.place.split(':').next().unwrap_or_default().to_owned();
    Some(if top.function.is_empty() { file } else { top.function })
}

/// The frames for the message at this position, innermost first.
fn all_frames(lines: &[&str], message: usize) -> Vec<Frame> {
    if message >= lines.len() {
        return Vec::new();
    }
    let mut frames = python_trace(&lines[..message]);
    if frames.is_empty() {
        frames = trace_after(&lines[message..]);
    }
    // Java leaves out the frames that a cause shares with the exception around it.
    let mut inner = message;
    while lines[inner].starts_with("Caused by: ") && frames.iter().all(|frame| frame.owner != Owner::Store) {
        let Some(outer) = lines[..inner].iter().rposition(|line| !line.starts_with('\t')) else { break };
        frames.extend(trace_after(&lines[outer..inner]));
        inner = outer;
    }
    frames
}

/// Python prints its trace before the message, with the innermost frame last.
fn python_trace(before: &[&str]) -> Vec<Frame> {
    let length = before.iter().rev().take_while(|line| line.starts_with(' ')).count();
    let trace = &before[before.len() - length..];
    (0..trace.len()).rev().filter_map(|at| python(trace[at], trace.get(at + 1).copied())).collect()
}

/// The first trace in these lines, which begin with the crash message.
fn trace_after(lines: &[&str]) -> Vec<Frame> {
    let frame_at = |at: usize| {
        let line = lines[at];
        let next = lines.get(at + 1).copied().unwrap_or_default();
        java(line)
            .or_else(|| javascript(line))
            .or_else(|| dotnet(line))
            .or_else(|| go(line, next))
            .or_else(|| rust(line, next))
            .or_else(|| c(line))
    };
    let mut frames = Vec::new();
    let mut last = 0;
    for (at, line) in lines.iter().enumerate() {
        let begins_another = line.starts_with("Caused by: ") || line.starts_with("goroutine ");
        if at - last > GAP_MAX || begins_another && !frames.is_empty() {
            break;
        }
        if let Some(frame) = frame_at(at) {
            frames.push(frame);
            last = at;
        }
    }
    frames
}

/// `file:line`. An absolute path keeps only the name of its file.
fn place(path: &str) -> String {
    let short = if path.starts_with('/') { path.rsplit('/').next() } else { path.strip_prefix("./") };
    short.unwrap_or(path).split(':').take(2).collect::<Vec<_>>().join(":")
}

fn frame(function: &str, path: &str, owner: Owner) -> Frame {
    Frame { function: function.to_owned(), place: place(path), code: None, owner }
}

fn starts_with_any(text: &str, starts: &str) -> bool {
    starts.split(' ').any(|start| text.starts_with(start))
}

fn contains_any(text: &str, parts: &str) -> bool {
    parts.split(' ').any(|part| text.contains(part))
}

/// `  File "/a/node.py", line 9, in load`
fn python(line: &str, next: Option<&str>) -> Option<Frame> {
    let (path, rest) = line.trim_start().strip_prefix("File \"")?.split_once("\", line ")?;
    let (number, function) = rest.split_once(", in ").unwrap_or((rest, ""));
    let owner = match path {
        _ if contains_any(path, "/site-packages/ /dist-packages/") => Owner::Library,
        _ if path.starts_with('<') || contains_any(path, "/lib/python /lib64/python /lib/pypy") => {
            Owner::Runtime
        }
        _ => Owner::Store,
    };
    let code = next.filter(|next| next.starts_with("    ")).map(|code| code.trim().to_owned());
    Some(Frame { code, ..frame(function, &format!("{path}:{number}"), owner) })
}

/// `\tat org.a.Log.open(Log.java:7)`
fn java(line: &str) -> Option<Frame> {
    const RUNTIME: &str = "java. javax. jdk. sun. com.sun. scala. kotlin. clojure.";
    const LIBRARIES: &str = "com.fasterxml. com.google. io.netty. io.grpc. org.apache.commons. org.apache.logging. org.slf4j. \
                             org.springframework. org.eclipse.jetty. org.rocksdb. ch.qos.";
    let (method, rest) = line.strip_prefix("\tat ")?.split_once('(')?;
    // The name of a module or a class loader may come first.
    let method = method.rsplit('/').next()?;
    let owner = match method {
        _ if starts_with_any(method, RUNTIME) => Owner::Runtime,
        _ if starts_with_any(method, LIBRARIES) => Owner::Library,
        _ => Owner::Store,
    };
    Some(frame(without_package(method), rest.split(')').next()?, owner))
}

/// The class and the name of a method.
fn without_package(method: &str) -> &str {
    method.rmatch_indices('.').nth(1).map_or(method, |(at, _)| &method[at + 1..])
}

/// `   at Kv.Log.Open(String path) in /a/Log.cs:line 9`
fn dotnet(line: &str) -> Option<Frame> {
    let (method, rest) = line.strip_prefix("   at ")?.split_once('(')?;
    let path = rest.split_once(") in ").map(|(_, path)| path.replace(":line ", ":")).unwrap_or_default();
    let owner = if starts_with_any(method, "System. Microsoft.") { Owner::Runtime } else { Owner::Store };
    Some(frame(without_package(method), &path, owner))
}

/// `    at load (/a/node.js:9:3)`
fn javascript(line: &str) -> Option<Frame> {
    let rest = line.strip_prefix("    at ")?;
    let (function, path) = rest.split_once(" (").unwrap_or(("", rest));
    let path = path.trim_end_matches(')').trim_start_matches("file://");
    let owner = match path {
        _ if starts_with_any(path, "node: <") => Owner::Runtime,
        _ if path.contains("/node_modules/") => Owner::Library,
        _ => Owner::Store,
    };
    Some(frame(function, path, owner))
}

/// `main.(*log).open(0x1)`, and `\t/a/log.go:9 +0x1d` below it.
fn go(line: &str, next: &str) -> Option<Frame> {
    const STANDARD: &str = "runtime panic log encoding os io net sync bufio bytes strings strconv fmt reflect sort syscall time \
                            internal database container context errors slices maps crypto math compress hash";
    const LOGGERS: &str = "go.uber.org/zap /logrus /zerolog /klog /glog /capnslog /go-hclog";
    let path = next.strip_prefix('\t').filter(|path| path.contains(".go:"))?.split(" +0x").next()?;
    let function = line.strip_suffix(')')?.rsplit_once('(')?.0;
    let package = function.split(['/', '.']).next()?;
    let is_domain = function.split_once('/').is_some_and(|(first, _)| first.contains('.'));
    let owner = match package {
        _ if !is_domain && STANDARD.split(' ').any(|standard| standard == package) => Owner::Runtime,
        _ if contains_any(function, LOGGERS) => Owner::Runtime,
        _ if contains_any(path, "/pkg/mod/ /vendor/ @v") => Owner::Library,
        _ => Owner::Store,
    };
    Some(frame(function.rsplit('/').next()?, path, owner))
}

/// `thread 'main' panicked at src/log.rs:9:5:`, or `   3: kv::log::open` with `at ./src/log.rs:9:5` below it.
fn rust(line: &str, next: &str) -> Option<Frame> {
    const RUNTIME: &str = "std:: core:: alloc:: rust_begin_unwind _ start_thread clone";
    let (function, path) = match line.split_once("panicked at ") {
        Some((_, path)) => ("", path.strip_suffix(':')?),
        None => {
            let (number, function) = line.strip_prefix(' ')?.trim_start().split_once(": ")?;
            number.parse::<u32>().ok()?;
            // With `RUST_BACKTRACE=full`, the address comes first.
            let function = function.rsplit(" - ").next()?;
            (function, next.trim_start().strip_prefix("at ").unwrap_or_default())
        }
    };
    let owner = match function {
        "main" | "<unknown>" => Owner::Runtime,
        _ if starts_with_any(function.trim_start_matches('<'), RUNTIME) => Owner::Runtime,
        _ if starts_with_any(path, "/rustc/ library/") || path.contains("/rustlib/") => Owner::Runtime,
        _ if contains_any(path, "/registry/src/ /git/checkouts/") => Owner::Library,
        _ => Owner::Store,
    };
    Some(frame(function, path, owner))
}

/// A failed `assert`, `#1 0x4f in load src/log.c:9` of a sanitizer, or `./kv(load+0x17d)[0x55f9]` of `backtrace_symbols`.
fn c(line: &str) -> Option<Frame> {
    const SYSTEM: &str = "/libc. /libc- /libpthread /libstdc++ /libasan /libgcc linux-vdso /sysdeps/ /libsanitizer/ /compiler-rt/";
    const REPORTERS: &str =
        "panic assert backtrace stacktrace crashreport sighandler signalhandler signal_handler";
    let (function, path) = if let Some((head, _)) = line.split_once(": Assertion `") {
        let (before, function) = head.rsplit_once(": ")?;
        (function, before.rsplit(": ").next()?)
    } else if let Some(numbered) = line.trim_start().strip_prefix('#') {
        let (_, rest) = numbered.split_once(" 0x")?.1.split_once(" in ")?;
        let (function, path) = rest.rsplit_once(' ').unwrap_or((rest, ""));
        (function.trim_end_matches(" at"), if path.starts_with('(') { "" } else { path })
    } else {
        let (symbol, _) = line.strip_suffix(']')?.rsplit_once("+0x")?;
        (symbol.rsplit_once('(')?.1, "")
    };
    let is_runtime = function.is_empty()
        || starts_with_any(function, "__ _start")
        || contains_any(line, SYSTEM)
        || contains_any(&function.to_lowercase(), REPORTERS);
    Some(frame(function, path, if is_runtime { Owner::Runtime } else { Owner::Store }))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The frames for the line that begins with `>`.
    fn shown(log: &str) -> Vec<String> {
        let message = log.lines().position(|line| line.starts_with('>')).unwrap();
        let lines: Vec<&str> = log.lines().map(|line| line.trim_start_matches('>')).collect();
        of_crash(&lines, message).iter().map(Frame::to_string).collect()
    }

    #[test]
    fn python_frames_of_the_standard_library_are_skipped() {
        let log = r#"Traceback (most recent call last):
  File "/home/ann/kv/node.py", line 80, in <module>
    main()
  File "/home/ann/kv/node.py", line 42, in load
    state = json.load(file)
            ^^^^^^^^^^^^^^^
  File "/usr/lib/python3.11/json/__init__.py", line 293, in load
    return loads(fp.read(),
>json.decoder.JSONDecodeError: Expecting value"#;
        assert_eq!(
            shown(log),
            ["load (node.py:42): state = json.load(file)", "<module> (node.py:80): main()"]
        );
    }

    #[test]
    fn the_own_frame_is_shown_below_any_number_of_library_frames() {
        let library = "  File \"/v/lib/python3.11/site-packages/db/log.py\", line 1, in open\n".repeat(9);
        let frames = shown(&format!("  File \"node.py\", line 5, in main\n{library}>OSError"));
        assert_eq!((frames.len(), &*frames[SHOWN_MAX]), (SHOWN_MAX + 1, "main (node.py:5)"));
    }

    #[test]
    fn go_has_only_the_goroutine_that_panicked() {
        let log = ">panic: no log\ngoroutine 1 [running]:\npanic({0x1, 0x2})\n\t/usr/lib/go/src/runtime/panic.go:770 +0x132\n\
                   go.uber.org/zap.(*Logger).Panic(0x1)\n\t/go/pkg/mod/go.uber.org/zap@v1/logger.go:9 +0x5\n\
                   kv/wal.(*Log).open(0x1, {0x2})\n\t/src/kv/wal/log.go:31 +0x1d\ngoroutine 2 [select]:\nmain.tick()\n\t/src/kv/main.go:3";
        assert_eq!(shown(log), ["wal.(*Log).open (log.go:31)"]);
    }

    #[test]
    fn rust_has_the_place_of_its_panic_with_or_without_a_backtrace() {
        let panic = ">thread 'main' panicked at src/log.rs:9:5:\nno log\n";
        assert_eq!(shown(panic), ["src/log.rs:9"]);
        let trace = "stack backtrace:\n   0: rust_begin_unwind\n             at /rustc/1f/library/std/src/panicking.rs:6:5\n   \
                     1: kv::log::open\n             at ./src/log.rs:9:5\n";
        assert_eq!(shown(&format!("{panic}{trace}")), ["kv::log::open (src/log.rs:9)"]);
        let in_std = ">thread 'main' panicked at /rustc/1f/library/core/src/str/mod.rs:6:1:\nbad index\n";
        assert_eq!(shown(&format!("{in_std}{trace}")), ["kv::log::open (src/log.rs:9)"]);
    }

    #[test]
    fn a_java_cause_without_own_frames_takes_those_of_the_exception_around_it() {
        let log = "java.lang.RuntimeException: no start\n\tat com.acme.kv.Log.open(Log.java:7)\n\
                   >Caused by: java.io.EOFException\n\tat java.base/java.io.DataInputStream.readInt(DataInputStream.java:3)";
        assert_eq!(shown(log), ["Log.open (Log.java:7)"]);
    }

    #[test]
    fn javascript_skips_the_frames_of_node() {
        let log = ">SyntaxError: no JSON\n    at JSON.parse (<anonymous>)\n    at load (/a/kv.js:9:3)\n    at run (node:internal/main:1:2)";
        assert_eq!(shown(log), ["load (kv.js:9)"]);
    }

    #[test]
    fn c_has_three_forms() {
        assert_eq!(shown(">kv: log.c:12: load: Assertion `size > 0' failed."), ["load (log.c:12)"]);
        let sanitizer = ">ERROR: AddressSanitizer: SEGV\n    #0 0x7f in __interceptor_memcpy a.inc:8\n    #1 0x4f in load /a/log.c:9:3";
        assert_eq!(shown(sanitizer), ["load (log.c:9)"]);
        let symbols = ">crashed\n/lib/libc.so.6(abort+0xd3)[0x7f]\n./kv(kvPanic+0x1)[0x55]\n./kv(+0x9c)[0x55]\n./kv(load+0x17d)[0x55]";
        assert_eq!(shown(symbols), ["load"]);
    }

    #[test]
    fn a_process_that_has_printed_nothing_has_no_frame() {
        assert_eq!((of_crash(&[], 0), top_function(&[], 0)), (Vec::new(), None));
    }

    #[test]
    fn a_trace_that_the_process_has_survived_is_not_taken() {
        assert_eq!(shown("  File \"a.py\", line 1, in f\nKeyError\nserving\n>fatal: no disk"), [""; 0]);
    }
}
