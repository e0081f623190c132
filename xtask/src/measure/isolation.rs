//! The isolation levels of SQL databases, as the question `isolation-levels` measures them.

use serde_json::Value as Json;
use util::exit::{Exit, Failure};

use super::figures::Figure;
use super::plan::{Cost, Measurement, Sample};
use super::session::{Session, parse};
use super::stores::with_version;

const NAME: &str = "isolation";
pub(super) const MEASUREMENT: Measurement = Measurement { name: NAME, part: "tables", costs, run };

const LEVELS: [&str; 3] = ["read-committed", "repeatable-read", "serializable"];

struct Database {
    title: &'static str,
    /// Installs it, and returns the arguments of `raftcheck ask` that choose it. `None` if it cannot be installed.
    install: fn(&mut Session) -> Result<Option<Vec<String>>, Failure>,
    cells: &'static [&'static str],
}

const DATABASES: [Database; 4] = [
    Database { title: "MySQL", install: mysql, cells: &LEVELS },
    Database { title: "MariaDB", install: |session| mariadb(session, "OFF"), cells: &LEVELS },
    Database {
        title: "MariaDB with `snapshot-isolation=ON`",
        install: |session| mariadb(session, "ON"),
        cells: &["repeatable-read"],
    },
    Database { title: "PostgreSQL", install: postgres, cells: &["replicas"] },
];

fn mysql(session: &mut Session) -> Result<Option<Vec<String>>, Failure> {
    let prefix = session.work.join("programs/mysql-8.0.33");
    let mut install = session.command("micromamba");
    install.args(["create", "-y", "--override-channels", "-c", "conda-forge", "mysql-server=8.0.33", "-p"]);
    if !session.install("mysql-8.0.33", install.arg(&prefix))? {
        return Ok(None);
    }
    session.output(session.raftcheck().args(["init", "mysql", "--from", "mysql"]), &[0])?;
    Ok(Some(vec!["--store=mysql.yaml".to_owned(), format!("--set=mysqld={}/bin/mysqld", prefix.display())]))
}

fn mariadb(session: &mut Session, snapshots: &str) -> Result<Option<Vec<String>>, Failure> {
    let arguments = vec!["--store=mariadb".to_owned(), format!("--set=snapshot-isolation={snapshots}")];
    Ok(session.install_packages("mariadb", &["mariadb-server"])?.then_some(arguments))
}

fn postgres(session: &mut Session) -> Result<Option<Vec<String>>, Failure> {
    let programs = format!("--set=postgres={}/programs/postgres-18.6/bin", session.work.display());
    Ok(session.install_subject("postgres-18.6")?.then_some(vec!["--store=postgres".to_owned(), programs]))
}

fn costs(sample: Sample) -> Vec<Cost> {
    let databases = sample.first(&DATABASES);
    let cells = databases.iter().map(|database| database.cells.len()).sum();
    vec![
        Cost::installs(databases.len()),
        Cost::new(databases.len(), "calibration", 25),
        Cost::new(cells, "row", 20),
    ]
}

fn run(session: &mut Session) -> Result<Vec<Figure>, Failure> {
    let mut rows = Vec::new();
    for database in session.sample.first(&DATABASES) {
        let Some(arguments) = (database.install)(session)? else { continue };
        let mut command = session.raftcheck();
        command.args(["ask", "isolation-levels", "--format", "json", "--lang", "en"]).args(arguments);
        command.args(database.cells.iter().map(|cell| format!("--cell={cell}")));
        let answer: Json = parse(&session.output(&mut command, &[0, 1])?)?;
        for cell in database.cells {
            let undecided = format!("the cell `{cell}` of {} has no verdict", database.title);
            rows.push(row(database.title, cell, &answer).ok_or(Failure::new(Exit::Inconclusive, undecided))?);
        }
    }
    if rows.is_empty() {
        return Err(session.nothing_installed());
    }
    let head = ["database", "asked for", "strongest that held", "anomalies"];
    Ok(vec![Figure::new(NAME, "one run of 10 s for each row").with_table(&head, &rows)])
}

fn row(title: &str, cell: &str, answer: &Json) -> Option<Vec<String>> {
    let rows = answer["questions"][0]["measured"]["rows"].as_array()?;
    let isolation = &rows.iter().find(|row| row["cell"] == cell && row["not_tested"].is_null())?["isolation"];
    let mut asked = isolation["asked"].as_str()?.replace('-', " ").to_uppercase();
    if isolation["reads_at_replicas"] == true {
        asked += ", with reads at replicas";
    }
    let anomalies = isolation["anomalies"].as_array()?.iter().map(|anomaly| anomaly["name"]["en"].as_str());
    let anomalies: Vec<&str> = anomalies.collect::<Option<_>>()?;
    Some(vec![
        with_version(title, answer["calibration"]["store"]["version"].as_str()?),
        asked,
        isolation["held"].as_str().map_or("none".to_owned(), |level| format!("`{level}`")),
        if anomalies.is_empty() { "none".to_owned() } else { anomalies.join(", ") },
    ])
}
