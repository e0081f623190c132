//! What the secrets of a store are: the values of the variables that its files name, and the lines of the private files that they name.
//!
//! Invariant: no other private variable reaches the sandbox, so no store can print it. A text that the store file has too is public.

use std::fs::File;
use std::io::{self, Seek, Write};
use std::process::Command;

use nix::sys::memfd::{MFdFlags, memfd_create};
use report::terminal;
use stores::described::{Description, spellings};
use stores::environment::{self, reference};
use stores::secrets::{BYTES_MIN, Replacements, Secrets};
use suite::SystemUse;

use crate::Runner;
use crate::installed::Carried;

/// What stands for a secret that no variable has.
const WITHHELD: &str = "{withheld}";

impl Runner {
    /// The secrets of a store that is built.
    pub fn secrets(&self, system: &SystemUse) -> Secrets {
        Secrets::new(&self.carried(system).secrets)
    }

    /// Prepares the command of a process that runs a cluster of this store. That process must call [`stores::secrets::receive`].
    pub fn pass_secrets(&self, system: &SystemUse, command: &mut Command) -> io::Result<()> {
        let carried = self.carried(system);
        let named = &carried.withheld.variables;
        let passed = std::env::vars_os().filter(|(name, value)| {
            environment::is_public(name, value) || name.to_str().is_some_and(|name| named.contains(name))
        });
        let mut input = File::from(memfd_create("secrets", MFdFlags::MFD_CLOEXEC)?);
        input.write_all(&serde_json::to_vec(&carried.secrets)?)?;
        input.rewind()?;
        command.env_clear().envs(passed).stdin(input);
        Ok(())
    }

    /// Fails if a setting has a secret that a run would show.
    pub(crate) fn refuse_unmasked(&self, system: &SystemUse) -> Result<(), String> {
        let Some(store) = system.described.as_deref() else { return Ok(()) };
        let (referenced, public) = (system.referenced_variables(), public_text(store));
        for (variable, value) in environment::private_variables().filter(|(_, value)| !value.is_empty()) {
            let obstacle = obstacle_to_masking(&value, &public);
            if let Some(why) = obstacle.as_ref().filter(|_| referenced.contains(&variable)) {
                return Err(format!(
                    "a setting refers to the variable {variable}, whose value cannot be masked, because {why}. Choose another \
                     secret. If the value is no secret, give it to the setting with --set NAME=VALUE"
                ));
            }
            let mut given = store.settings.iter().filter(|setting| setting.is_open && obstacle.is_none());
            let Some(setting) = given.find(|setting| system.chosen(&setting.name) == Some(&value)) else {
                continue;
            };
            let (name, fix) = (&setting.name, format!("--set '{}={}'", setting.name, reference(&variable)));
            if setting.values.iter().any(|default| environment::referenced(default).next().is_some()) {
                return Err(format!(
                    "`{name}` is a secret, and each run would record its value. Write {fix}"
                ));
            }
            if self.is_first_mention(name) {
                terminal::note(&format!(
                    "note: runs record the value of `{name}`. If it is a secret, write {fix}"
                ));
            }
        }
        Ok(())
    }
}

/// The secrets of a store as its files are now. A build may still add to them.
pub(crate) fn of(system: &SystemUse) -> Secrets {
    Secrets::new(&Carried::new(system).secrets)
}

/// The secrets in the values of these variables, and in these texts of private files.
pub(crate) fn find(store: &Description, variables: &[(String, String)], texts: &[&str]) -> Replacements {
    let lines = || texts.iter().flat_map(|text| text.lines());
    let whole = lines().map(|line| (line.trim().to_owned(), WITHHELD.to_owned()));
    let assigned = lines().filter_map(assigned_value).map(|value| (value, WITHHELD.to_owned()));
    let values = assigned.chain(variables.iter().map(|(name, value)| (value.clone(), reference(name))));
    let public = public_text(store);
    let is_secret = |text: &str| obstacle_to_masking(text, &public).is_none() && !environment::is_path(text);
    let mut secrets = Replacements::from_iter(whole.filter(|(line, _)| is_secret(line)));
    // A record is searched as JSON before it is taken apart.
    secrets.extend(secrets.clone().into_iter().map(|(line, name)| (spellings::in_json(&line), name)));
    for (value, name) in values {
        let password = value.split_once("://").and_then(|(_, rest)| rest.rsplit_once('@')?.0.split_once(':'));
        let parts = value.lines().map(str::trim).chain([&*value]).chain(password.map(|(_, text)| text));
        let spelled = parts.filter(|part| is_secret(part)).flat_map(spellings::all);
        secrets.extend(spelled.filter(|text| text.len() >= BYTES_MIN).map(|text| (text, name.clone())));
    }
    secrets
}

/// The value that a shell assigns to a variable in this line.
fn assigned_value(line: &str) -> Option<String> {
    let (name, value) = line.trim().trim_start_matches("export ").split_once('=')?;
    let is_name = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    shlex::Shlex::new(value).next().filter(|_| is_name)
}

fn public_text(store: &Description) -> String {
    serde_json::json!(store).to_string()
}

fn obstacle_to_masking(value: &str, public: &str) -> Option<String> {
    if value.trim().len() < BYTES_MIN {
        return Some(format!("it has fewer than {BYTES_MIN} characters"));
    }
    public.contains(value).then(|| "each run records the store file, which has the same text".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn masked(variables: &[(&str, &str)], file: &str, text: &str) -> String {
        let store = Description { start: vec!["./server".into(), "--election".into()], ..Default::default() };
        let variables =
            Vec::from_iter(variables.iter().map(|(name, value)| (name.to_string(), value.to_string())));
        Secrets::new(&find(&store, &variables, &[file])).mask_text(text).into_owned()
    }

    #[test]
    fn a_variable_is_masked_whole_in_its_parts_and_in_our_encodings() {
        for (value, text, expected) in [
            ("sql://kv:s3same@db", "at sql://kv:s3same@db with s3same", "at * with *"),
            ("line-one\nline-two", r"'line-one\nline-two' or line-two", "'*' or *"),
            ("480913", "PIN 480913", "PIN *"),
            ("open/se+same", "?p=open%2Fse%2Bsame b3Blbi9zZStzYW1l", "?p=* *"),
            // The base64 of `u:open/se+same`, in which the secret begins inside a group of three bytes.
            ("open/se+same", "Basic dTpvcGVuL3NlK3NhbWU=", "Basic dTp*U="),
            ("it's \"mine\"", r#"'it''s "mine"' 'it'\''s "mine"' "it's \"mine\"""#, r#"'*' '*' "*""#),
            ("election", "an election", "an election"),
            ("/dev/null", "to /dev/null", "to /dev/null"),
        ] {
            assert_eq!(masked(&[("V", value)], "", text), expected.replace('*', "{environment:V}"));
        }
    }

    #[test]
    fn each_line_of_a_private_file_is_masked_whatever_its_format() {
        let lines =
            ["requirepass sesame", "  login: a.b.c  # ours", "db:5432:*:kv:sesame", "X=lowercase", "sesame"];
        for line in lines {
            assert_eq!(
                masked(&[], &format!("{{\r\n{line}\r\n}}"), &format!("{{ {}", line.trim())),
                "{ {withheld}"
            );
        }
        let file = "export A='open sesame' # ours\nURL=sql://kv:s3same@db\nPORT=8000\nrole = \"candidate\"";
        let text = "open sesame, s3same, 8000, candidate";
        assert_eq!(masked(&[], file, text), "{withheld}, {withheld}, 8000, candidate");
    }
}
