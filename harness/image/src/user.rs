//! The user that the program of an image runs as.
//!
//! Reference: the OCI Image Format Specification, `Config.User` in "Conversion to OCI Runtime Configuration"; user_namespaces(7).

use std::{fs, io};

use nix::sched::{CloneFlags, unshare};
use nix::unistd::{getegid, geteuid};

use crate::enter::failed;

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct User {
    uid: u32,
    gid: u32,
    pub(crate) home: String,
}

impl User {
    /// Looks up `user` or `user:group`, each a name or a number, in the texts of `/etc/passwd` and `/etc/group`.
    pub(crate) fn find(name: &str, passwd: &str, groups: &str) -> io::Result<Self> {
        let (user, group) = name.split_once(':').unwrap_or((name, ""));
        let uid = if user.is_empty() { 0 } else { id_of(user, passwd, "/etc/passwd")? };
        // Several names may share an id.
        let entry = entries(passwd)
            .find(|fields| fields[0] == user && fields[2].parse() == Ok(uid))
            .or_else(|| entries(passwd).find(|fields| fields[2].parse() == Ok(uid)))
            .unwrap_or_default();
        let gid = if group.is_empty() {
            entry.get(3).and_then(|gid| gid.parse().ok()).unwrap_or(0)
        } else {
            id_of(group, groups, "/etc/group")?
        };
        let home = match entry.get(5) {
            None | Some(&"") => "/",
            Some(home) => home,
        };
        Ok(Self { uid, gid, home: home.to_owned() })
    }

    /// Takes the ids of this user. The one id that the sandbox has is then that user, who owns all files.
    pub(crate) fn switch_to(&self) -> io::Result<()> {
        if self.uid == 0 && self.gid == 0 {
            return Ok(());
        }
        let maps = [
            ("setgroups", "deny".to_owned()),
            ("uid_map", format!("{} {} 1", self.uid, geteuid())),
            ("gid_map", format!("{} {} 1", self.gid, getegid())),
        ];
        unshare(CloneFlags::CLONE_NEWUSER).map_err(failed("become the user of the image"))?;
        maps.iter().try_for_each(|(file, text)| fs::write(format!("/proc/self/{file}"), text))
    }
}

/// The lines that have at least a name and an id, split into their fields.
fn entries(text: &str) -> impl Iterator<Item = Vec<&str>> {
    text.lines().map(|line| line.trim().split(':').collect::<Vec<_>>()).filter(|fields| fields.len() > 2)
}

fn id_of(name: &str, text: &str, file: &str) -> io::Result<u32> {
    let listed = || entries(text).find(|fields| fields[0] == name)?[2].parse().ok();
    match name.parse().ok().or_else(listed) {
        Some(id) => Ok(id),
        None if name == "root" => Ok(0),
        None => Err(io::Error::other(format!(
            "{file} of the image has no `{name}`: name another user with `image: {{ file: ..., user: ... }}`"
        ))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_form_of_user_is_resolved() {
        let passwd = "root:x:0:0::/root:/bin/sh\nold:x:70:9::/old:\ndb:x:70:71::/var/db:\n5:x:6:6::/six:\n";
        let find = |name| User::find(name, passwd, "staff:x:50:\n");
        for (name, uid, gid, home) in [
            ("", 0, 0, "/root"),
            ("root:staff", 0, 50, "/root"),
            ("db", 70, 71, "/var/db"),
            ("db:", 70, 71, "/var/db"),
            ("db:8", 70, 8, "/var/db"),
            ("70:staff", 70, 50, "/old"),
            ("5", 5, 0, "/"),
        ] {
            assert_eq!(find(name).unwrap(), User { uid, gid, home: home.to_owned() }, "{name}");
        }
        assert!(find("nobody").is_err() && find("db:wheel").is_err());
        assert_eq!(User::find("root", "", "").unwrap().uid, 0);
    }
}
