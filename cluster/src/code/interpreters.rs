//! Recognises the programs whose functions say nothing about the store that they run.
//!
//! Neither the name nor the contents are enough alone: a native store may be called `node`, and Redis contains all of Lua.

/// The file name of each interpreter, and a string that its builds contain even if they are stripped.
const INTERPRETERS: [(&str, &str); 19] = [
    ("ash", "OPTIND"),
    ("bash", "OPTIND"),
    ("beam.smp", "erts_"),
    ("bun", "BUN_"),
    ("busybox", "BusyBox"),
    ("dash", "OPTIND"),
    ("deno", "DENO_"),
    ("dotnet", "hostfxr"),
    ("java", "JLI_"),
    ("lua", "LUA_"),
    ("luajit", "LUA_"),
    ("node", NODE_START),
    ("nodejs", NODE_START),
    ("perl", "Perl_"),
    ("php", "zend_"),
    ("pypy", "pypy_"),
    ("python", "Py_"),
    ("ruby", "ruby_"),
    ("sh", "OPTIND"),
];

/// The symbol of `node::Start(int, char**)`.
const NODE_START: &str = "_ZN4node5StartEiPPc";

/// Whether a file is an interpreter. A version may follow its name, as in `python3.11`.
pub(super) fn is_interpreter(file_name: &str, contents: &[u8]) -> bool {
    let name = file_name.trim_end_matches(|sign: char| sign.is_ascii_digit() || ".-".contains(sign));
    let known = INTERPRETERS.iter().find(|(known, _)| *known == name);
    known.is_some_and(|(_, marker)| memchr::memmem::find(contents, marker.as_bytes()).is_some())
}
