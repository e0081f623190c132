//! From the arguments of `profile` to its rows and columns. Nothing is started here.

use answers::profile::gate::Baseline;
use answers::profile::{ColumnPlan, ColumnsFile, Label, Note, Selection, Text};
use answers::{DEFAULT_OUTAGE_LIMIT_MS, Row, Subject};
use report::terminal;
use runs::part::Part;
use util::exit::{Exit, Failure};
use util::stdout;

use super::{Args, Format};

/// What the user has asked for.
pub(super) struct Request {
    pub(super) title: Option<Text>,
    /// `None` if no file of notes was named.
    pub(super) notes: Option<Vec<Note>>,
    pub(super) selection: Selection,
    pub(super) outage_limit_ms: u64,
    pub(super) rows: Vec<Row>,
    pub(super) columns: Vec<TitledSubject>,
}

pub(super) struct TitledSubject {
    pub(super) title: String,
    pub(super) label: Label,
    pub(super) subject: Subject,
}

impl Request {
    pub(super) fn of(args: &Args, baseline: Option<&Baseline>) -> Result<Self, Failure> {
        let mut stores = [args.stores.as_slice(), args.store.as_slice()].concat();
        if stores.is_empty() && args.columns.is_none() {
            stores.push(crate::cli::default_store::required("profile")?);
        }
        let file = match &args.columns {
            Some(file) => ColumnsFile::read(file)?,
            None => ColumnsFile { columns: ColumnPlan::of_stores(&stores), ..ColumnsFile::default() },
        };
        let mut selection = Selection {
            questions: args.question.clone(),
            skipped: args.skip.clone(),
            columns: args.column.clone(),
        };
        let outage_limit_ms = outage_limit_ms(args, &file, baseline);
        let mut rows = answers::rows()?;
        let mut columns = Vec::new();
        for plan in columns_of(args, file.columns)? {
            if selection.has_column(&plan.title) {
                let subject =
                    crate::cli::ask::subject(Some(&plan.store), &plan.sets, plan.nodes.or(args.nodes))?;
                let subject = Subject { outage_limit_ms, ..subject };
                let new = Vec::from_iter(
                    subject
                        .role_rows()?
                        .into_iter()
                        .filter(|row| rows.iter().all(|known| known.id() != row.id())),
                );
                rows.extend(new);
                columns.push(TitledSubject { title: plan.title, label: plan.label, subject });
            }
        }
        rows.sort_by_key(|row| row.topic);
        selection.check(&rows)?;
        if let Some(baseline) = baseline
            && selection.has_all_rows()
        {
            selection = Selection { columns: selection.columns, ..baseline.selection().clone() };
        }
        rows.retain(|row| selection.has_row(&row.id()));
        if rows.is_empty() {
            return Err(Failure::usage("no question is left to ask. Check --question and --skip"));
        }
        let notes = args.notes.as_deref().or(file.notes.as_deref()).map(Note::read_all).transpose()?;
        Ok(Self { title: file.title, notes, selection, outage_limit_ms, rows, columns })
    }
}

fn outage_limit_ms(args: &Args, file: &ColumnsFile, baseline: Option<&Baseline>) -> u64 {
    // The update itself reports a saved profile that cannot be read.
    let of_updated_profile = || answers::profile::file::read(&args.file()).ok()?.outage_limit_ms;
    args.outage_limit
        .or(file.outage_limit_ms)
        .or_else(|| baseline?.outage_limit_ms())
        .or_else(|| args.update.then(of_updated_profile)?)
        .unwrap_or(DEFAULT_OUTAGE_LIMIT_MS)
}

fn columns_of(args: &Args, mut columns: Vec<ColumnPlan>) -> Result<Vec<ColumnPlan>, Failure> {
    for variation in &args.vary {
        columns = ColumnPlan::vary(&columns, variation)?;
    }
    if !args.title.is_empty() && args.title.len() != columns.len() {
        return Err(Failure::usage(format!(
            "give --title once for each column: the number of columns is {}, and that of titles is {}",
            columns.len(),
            args.title.len()
        )));
    }
    for (column, title) in columns.iter_mut().zip(&args.title) {
        column.title.clone_from(title);
    }
    for column in &mut columns {
        column.add_defaults(&args.set);
    }
    let titles: Vec<&str> = columns.iter().map(|column| column.title.as_str()).collect();
    for (position, title) in titles.iter().enumerate() {
        if title.trim().is_empty() || title.contains(char::is_control) {
            return Err(Failure::usage(format!(
                "{title:?} cannot be the title of a column: write one line of text"
            )));
        }
        if titles[..position].contains(title) {
            return Err(Failure::usage(format!(
                "two columns have the title `{title}`. Name each with --title, or with `title` in the file of --columns"
            )));
        }
    }
    if let Some(unknown) = args.column.iter().find(|title| !titles.contains(&title.as_str())) {
        return Err(Failure::usage(format!(
            "there is no column `{unknown}`. The titles are: {}",
            titles.join(", ")
        )));
    }
    Ok(columns)
}

/// Lists the cells of this part, with what the store files lack for them.
pub(super) fn dry_run(args: &Args, request: &Request) -> Result<Exit, Failure> {
    let language = args.language();
    let cells = request.columns.iter().flat_map(|column| request.rows.iter().map(move |row| (column, row)));
    let mut text = String::new();
    let mut listed = Vec::new();
    for (column, row) in args.part.unwrap_or(Part::WHOLE).share_of(cells) {
        let obstacle = column.subject.obstacle(row)?;
        let remark =
            obstacle.as_ref().map(|obstacle| format!(" ({})", obstacle.brief(language))).unwrap_or_default();
        text += &format!("{}  {}  {}{remark}\n", column.title, row.id(), row.situation.text.text(language));
        listed.push(serde_json::json!({ "column": column.title, "row": row.id(), "not_tested": obstacle }));
    }
    if args.format == Format::Json {
        stdout::print(&format!("{:#}\n", serde_json::json!({ "format": 1, "cells": listed })));
    } else {
        terminal::print(&text);
    }
    Ok(Exit::AsExpected)
}
