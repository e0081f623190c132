//! Finds the stack traces of Java, Python, Go, Rust, JavaScript, .NET and Erlang in a log. Pure. `stack` reads their frames.

use rundir::stack;

/// The line with the type of an exception is at most this far above its first frame, because a message may have several lines.
const MESSAGE_LINES_MAX: usize = 6;
/// What begins a frame in Java, in JavaScript and in .NET.
const FRAME_STARTS: [&str; 3] = ["\tat ", "    at ", "   at "];
const CAUSE: &str = "Caused by: ";
pub(super) const PANIC: &str = "panic";

/// One logged exception. Of a chain, it describes the root cause in Java, and the last exception in Python.
#[derive(Debug)]
pub(super) struct Trace {
    /// The position of one of its lines.
    pub(super) line: usize,
    pub(super) type_name: String,
    pub(super) message: String,
    pub(super) frame: String,
    /// The types and the messages of its whole chain, in lower case.
    pub(super) chain: String,
}

impl Trace {
    fn new(line: usize, type_name: &str, message: &str, frame: String) -> Self {
        let (message, chain) = (message.trim(), format!("{type_name}: {message}\n").to_lowercase());
        Self { line, type_name: type_name.to_owned(), message: message.to_owned(), frame, chain }
    }
}

/// The lines of a trace that a structured logger has put into one field. Any other line stays as it is.
pub(super) fn unfolded(line: String) -> Vec<String> {
    if line.starts_with('{')
        && line.contains("\\n")
        && let Ok(serde_json::Value::Object(fields)) = serde_json::from_str(&line)
    {
        let texts = fields.values().filter_map(|value| value.as_str()).filter(|text| text.contains('\n'));
        let lines = texts.flat_map(str::lines).filter(|line| !line.trim().is_empty()).map(str::to_owned);
        return [line].into_iter().chain(lines).collect();
    }
    vec![line]
}

/// `lines` has no empty line.
pub(super) fn find(lines: &[&str]) -> Vec<Trace> {
    let mut traces: Vec<Trace> = Vec::new();
    for (at, line) in lines.iter().enumerate() {
        let before = at.checked_sub(1).map_or("", |before| lines[before]);
        let is_first_frame = FRAME_STARTS.iter().any(|start| line.starts_with(start))
            && !before.trim_start().starts_with("at ")
            && !before.trim_start().starts_with("--- End of");
        let (trace, continues_chain) = if is_first_frame {
            (thrown(lines, at), before.starts_with(CAUSE))
        } else if line.ends_with("Traceback (most recent call last):") {
            (python(lines, at), before.ends_with(':') && before.contains("above exception"))
        } else if line.starts_with("goroutine ") {
            (go(lines, at), false)
        } else if line.contains("panicked at ") {
            (rust(lines, at), false)
        } else {
            (erlang(lines, at), false)
        };
        let Some(mut trace) = trace else { continue };
        // A chain counts as one exception. Its last link describes it, and keeps the words of all links.
        if continues_chain && let Some(earlier) = traces.pop() {
            trace.chain.push_str(&earlier.chain);
        }
        traces.push(trace);
    }
    traces
}

/// The position after the indented lines that begin at `from`.
fn end_of_indented(lines: &[&str], from: usize) -> usize {
    from + lines.iter().skip(from).take_while(|line| line.starts_with([' ', '\t'])).count()
}

/// The exception of Java, JavaScript or .NET whose first frame is at this position.
fn thrown(lines: &[&str], first: usize) -> Option<Trace> {
    let above = (first.saturating_sub(MESSAGE_LINES_MAX)..first).rev();
    let mut above = above.take_while(|at| !lines[*at].trim_start().starts_with("at "));
    let (head, (type_name, message)) = above.find_map(|at| Some((at, type_and_message(lines[at])?)))?;
    let frame = stack::top_function(&lines[..end_of_indented(lines, first)], head)?;
    Some(Trace::new(head, type_name, message, frame))
}

/// Splits a line such as `Exception in thread "a" java.io.IOException: no log`.
fn type_and_message(line: &str) -> Option<(&str, &str)> {
    let mut rest = line.strip_prefix(CAUSE).unwrap_or(line);
    let mut is_first = true;
    while !rest.is_empty() {
        let (word, after) = rest.split_once(' ').unwrap_or((rest, ""));
        let name = word.trim_end_matches(':');
        // Node.js puts a code after the type, and .NET a number.
        let ends_type =
            name != word || after.is_empty() || after.starts_with("[ERR_") || after.starts_with("(0x");
        let is_name = name.chars().all(|sign| sign.is_ascii_alphanumeric() || "._$".contains(sign));
        let is_class = name.rsplit_once('.').is_some_and(|(_, class)| class.starts_with(char::is_uppercase));
        let has_suffix = ["Exception", "Error", "Throwable"].iter().any(|suffix| name.ends_with(suffix));
        if ends_type && is_name && (has_suffix || (is_first && is_class)) {
            return Some((name, after));
        }
        (rest, is_first) = (after, false);
    }
    None
}

fn python(lines: &[&str], start: usize) -> Option<Trace> {
    let head = end_of_indented(lines, start + 1);
    let line = lines.get(head)?;
    let (type_name, message) = line.split_once(": ").unwrap_or((line, ""));
    // Another thread may have printed a line into the trace.
    let is_name = type_name.chars().all(|sign| sign.is_alphanumeric() || "._<>".contains(sign));
    if !is_name {
        return None;
    }
    let frame = stack::top_function(&lines[start..=head], head - start)?;
    Some(Trace::new(head, type_name, message, frame))
}

/// A panic that ends the program, or that a deferred function has recovered and logged. The frames above that of `panic` belong to the handler.
fn go(lines: &[&str], start: usize) -> Option<Trace> {
    // Go prints two lines for each frame: the function, and its file after a tab.
    let calls = lines[start + 1..].as_chunks::<2>().0.iter().take_while(|call| call[1].starts_with('\t'));
    let frames = &lines[start + 1..][..2 * calls.count()];
    let mut above = lines[start.saturating_sub(MESSAGE_LINES_MAX)..start].iter().rev();
    // The runtime indents the panics that came while the first one unwound.
    let mut heading = above.clone().take_while(|line| !line.starts_with("goroutine "));
    let fatal = heading.find(|line| line.starts_with("panic: ")).copied();
    let panic = frames.iter().rposition(|line| line.starts_with("panic(")).or(fatal.map(|_| 0))?;
    let message = fatal
        .or_else(|| above.clone().find_map(|line| Some(&line[line.to_ascii_lowercase().find(PANIC)?..])));
    let message = message.or(above.next().copied()).unwrap_or_default();
    let frame = stack::top_function(&frames[panic..], 0)?;
    Some(Trace::new(start, PANIC, message.trim_start_matches("panic: "), frame))
}

fn rust(lines: &[&str], head: usize) -> Option<Trace> {
    let (_, rest) = lines[head].split_once("panicked at ")?;
    // Before Rust 1.73, the message stood before the place.
    let (message, place) = match rest.strip_suffix(':') {
        Some(place) => (*lines.get(head + 1)?, place),
        None => rest.strip_prefix('\'')?.rsplit_once("', ")?,
    };
    let after =
        lines[head + 1..].iter().take(MESSAGE_LINES_MAX).take_while(|line| !line.contains("panicked at "));
    let backtrace = after.enumerate().find(|(_, line)| **line == "stack backtrace:");
    let end = backtrace.map_or(head + 1, |(at, _)| end_of_indented(lines, head + at + 2));
    let file = || rundir::crash_message::source_location(place.split(':').next().unwrap_or(place));
    Some(Trace::new(head, PANIC, message, stack::top_function(&lines[head..end], 0).unwrap_or_else(file)))
}

/// `exception error: bad argument`, with `in function  kv_log:open/1 (src/kv_log.erl, line 9)` below it.
fn erlang(lines: &[&str], head: usize) -> Option<Trace> {
    let line = lines[head].trim_start_matches([' ', '*']);
    if !line.starts_with("exception ") {
        return None;
    }
    let (type_name, message) = line.split_once(": ")?;
    let mut below = lines[head + 1..].iter().take(MESSAGE_LINES_MAX);
    let function = below.find_map(|line| line.trim_start().strip_prefix("in function "))?;
    Some(Trace::new(head, type_name, message, function.split_whitespace().next()?.to_owned()))
}
