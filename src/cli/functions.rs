//! `raftcheck list functions PROGRAM`: the names that stalls, crash points and moments take.

use std::path::Path;

use checker::history::visible;
use cluster::code::Program;
use report::terminal::note;
use util::exit::Failure;

/// One line for each function of the store in this program. A name without a slash may also be that of a program on the `PATH`.
pub(super) fn list(program: Option<&str>) -> Result<String, Failure> {
    let name =
        program.ok_or_else(|| Failure::usage("name the program: raftcheck list functions ./server"))?;
    let path = Path::new(name);
    let on_path = suite::find_program(path).filter(|_| !path.is_file());
    let program = Program::read(on_path.as_deref().unwrap_or(path)).map_err(|why| {
        let other = "Without functions, `stall-thread` holds threads at system calls";
        Failure::usage(format!("`{}` {why}. {other}", visible(name)))
    })?;
    if program.is_stripped() {
        note(&format!(
            "note: `{}` is stripped, so these are only the functions that it exports",
            visible(name)
        ));
    }
    if let Some(lack) = program.missing_names() {
        note(&format!("note: `{}` {lack}", visible(name)));
    }
    Ok(program.own_functions().map(|function| visible(function.name()).into_owned() + "\n").collect())
}
