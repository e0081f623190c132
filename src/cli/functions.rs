//! `raftcheck list functions PROGRAM`: the names that `stall-thread` takes.

use std::path::Path;

use checker::history::visible;
use cluster::code::Program;
use util::exit::Failure;

/// One line for each function of the store in this program. A name without a slash may also be that of a program on the `PATH`.
pub(super) fn list(program: Option<&str>) -> Result<String, Failure> {
    let name =
        program.ok_or_else(|| Failure::usage("name the program: raftcheck list functions ./server"))?;
    let folders = std::env::var_os("PATH")
        .filter(|_| !name.contains('/') && !Path::new(name).is_file())
        .unwrap_or_default();
    let on_path = std::env::split_paths(&folders).map(|folder| folder.join(name)).find(|file| file.is_file());
    let program = Program::read(&on_path.unwrap_or_else(|| name.into())).map_err(|why| {
        let other = "Without functions, `stall-thread` holds threads at system calls";
        Failure::usage(format!("`{}` {why}. {other}", visible(name)))
    })?;
    Ok(program.own_functions().map(|function| visible(function.name()).into_owned() + "\n").collect())
}
