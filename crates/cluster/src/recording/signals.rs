//! The file `signals.csv`, which has one point of a time series in each row.

use super::split;
use csv::Writer;
use opsdeck_diagnosis::{Cluster, MetricsSource, Point, ResourceRef, Signal, Signals};
use std::{
    collections::BTreeMap,
    io::{self, BufRead as _, Read},
};

pub(super) const FILE: &str = "signals.csv";
const NO_ROWS: &str = "it has no rows, so it adds no signals";
const COLUMNS: [&str; 6] = ["time", "kind", "namespace", "name", "signal", "value"];
/// Spreadsheets choose the delimiter by the language of their user.
const DELIMITERS: [u8; 3] = *b",;\t";
/// Bytes in which the header is searched. A file with a title above it must not pass as a log.
const START_SIZE: u64 = 512;

/// Returns the delimiter if a text begins with a header that has most of the columns.
pub(super) fn delimiter(start: &[u8]) -> Option<u8> {
    let lines = split::read_lines(&mut start.take(START_SIZE)).ok()?;
    DELIMITERS.into_iter().find(|delimiter| {
        lines.iter().any(|line| {
            let cells = line.split(char::from(*delimiter));
            let names = cells.map(|cell| cell.trim_matches([' ', '"']).to_ascii_lowercase());
            names.filter(|name| COLUMNS.contains(&name.as_str())).count() > COLUMNS.len() / 2
        })
    })
}

/// Adds the points of a file. Returns a warning if rows were skipped, or if there are none
/// without `may_be_empty`.
pub(super) fn read(input: &mut dyn Read, signals: &mut Signals, may_be_empty: bool) -> io::Result<Option<String>> {
    let mut start = Vec::new();
    (&mut *input).take(START_SIZE).read_to_end(&mut start)?;
    let mut input = start.as_slice().chain(input);
    let delimiter = char::from(delimiter(&start).unwrap_or(b','));
    // The header is row 1, as in a spreadsheet.
    let rows = split::decoded(&mut input).split(b'\n').zip(1_usize..);
    let mut rows = rows
        .filter(|(line, _)| !line.as_ref().is_ok_and(|line| is_filler(line)))
        .peekable();
    let Some(header) = rows.next().map(|(line, _)| line).transpose()? else {
        return Ok((!may_be_empty).then(|| NO_ROWS.to_owned()));
    };
    let header = split::decode(&header);
    if header.trim().contains('\r') {
        return Ok(Some(
            "not read: its lines end with CR. Save it with LF or CRLF".to_owned(),
        ));
    }
    let header = split_row(&header, delimiter);
    let mut positions = [0; COLUMNS.len()];
    for (position, column) in positions.iter_mut().zip(COLUMNS) {
        let is_column = |cell: &&str| cell.eq_ignore_ascii_case(column);
        let Some(found) = header.iter().position(is_column) else {
            let expected = COLUMNS.join(",");
            return Ok(Some(format!(
                "not read: the column {column} is missing. The first row must be {expected}"
            )));
        };
        *position = found;
    }
    if rows.peek().is_none() {
        return Ok((!may_be_empty).then(|| NO_ROWS.to_owned()));
    }
    let (mut skipped, mut first_error) = (0_usize, None);
    for (line, number) in rows {
        let line = line?;
        let line = split::decode(&line);
        let row = split_row(&line, delimiter);
        let mut cells = positions.map(|position| row.get(position).copied().unwrap_or_default());
        let value = cells[5].replace(',', if delimiter == ',' { "," } else { "." });
        cells[5] = &value;
        if cells != [""; 6]
            && let Err(reason) = add_row(cells, signals)
        {
            skipped += 1;
            first_error.get_or_insert((number, reason));
        }
    }
    Ok(first_error.map(|(row, reason)| format!("skipped rows: {skipped}. The first is row {row}: {reason}")))
}

/// Recognizes empty lines, Markdown fences, and the line with which Excel names the delimiter.
fn is_filler(line: &[u8]) -> bool {
    line.trim_ascii().is_empty() || line.starts_with(b"```") || line.starts_with(b"sep=")
}

/// Returns the cells of one line. No cell has a line break, so a stray quote damages only its row.
fn split_row(line: &str, delimiter: char) -> Vec<&str> {
    let mut is_quoted = false;
    let cells = line.split(|character: char| {
        is_quoted ^= character == '"';
        character == delimiter && !is_quoted
    });
    let cells = cells.map(|cell| cell.trim().trim_matches('"').trim().trim_start_matches('\''));
    cells.collect()
}

fn add_row([time, kind, namespace, name, signal, value]: [&str; 6], signals: &mut Signals) -> Result<(), String> {
    let time = time
        .parse()
        .map_err(|_| "the time is invalid. Example: 2026-09-23T12:00:00Z")?;
    let signal = Signal::named(signal).ok_or_else(|| format!("the signal \"{signal}\" is unknown"))?;
    if kind.is_empty() || name.is_empty() {
        return Err("the kind or the name is missing".to_owned());
    }
    // An empty value is a gap in the series.
    if !value.is_empty() {
        let value = value.parse().map_err(|_| "the value is not a number. Example: 0.97")?;
        let (kind, group) = kind.split_once('.').unwrap_or((kind, ""));
        let mut resource = ResourceRef::new(kind, namespace, name);
        group.clone_into(&mut resource.group);
        signals.add(&resource, signal, Point { time, value });
        signals.sources.insert(MetricsSource::Recording);
    }
    Ok(())
}

/// Removes the series of objects that the recording lacks. Returns a warning if these are most.
pub(super) fn keep_recorded(cluster: &mut Cluster) -> Option<String> {
    let key = |it: &ResourceRef| ResourceRef::new(&it.kind.to_lowercase(), &it.namespace, &it.name);
    let known: BTreeMap<_, _> = cluster.measurable_objects().map(|it| (key(&it), it)).collect();
    // Pods name their nodes and claims, so these series are of use without the objects.
    let nodes = (!cluster.nodes.is_known()).then_some("Node");
    let claims = (!cluster.persistent_volume_claims.is_known()).then_some("PersistentVolumeClaim");
    let (mut kept, mut unknown) = (Signals::default(), Vec::new());
    for (resource, signal, series) in cluster.signals.iter() {
        let is_kind = |kind: &&str| kind.eq_ignore_ascii_case(&resource.kind);
        let unlisted = nodes.into_iter().chain(claims).find(is_kind);
        let unlisted = unlisted.map(|kind| ResourceRef::new(kind, &resource.namespace, &resource.name));
        match known.get(&key(resource)).or(unlisted.as_ref()) {
            Some(found) => series.iter().for_each(|point| kept.add(found, signal, *point)),
            None => unknown.push(resource.to_string()),
        }
    }
    kept.sources.clone_from(&cluster.signals.sources);
    cluster.signals = kept;
    let count = unknown.len();
    let first = unknown.first().filter(|_| count > cluster.signals.iter().count())?;
    Some(format!("skipped series: {count}. The recording lacks {first}"))
}

/// Returns the file. The kind of a custom resource is followed by a dot and its API group.
pub(super) fn write(signals: &Signals) -> io::Result<Vec<u8>> {
    let mut writer = Writer::from_writer(Vec::new());
    writer.write_record(COLUMNS)?;
    for (resource, signal, series) in signals.iter() {
        let kind = format!("{}.{}", resource.kind, resource.group);
        let [kind, namespace, name] = [kind.trim_end_matches('.'), &resource.namespace, &resource.name].map(text_cell);
        for point in series.iter() {
            let (time, value) = (point.time.to_string(), point.value.to_string());
            writer.write_record([time.as_str(), &kind, &namespace, &name, signal.name(), &value])?;
        }
    }
    writer.into_inner().map_err(csv::IntoInnerError::into_error)
}

/// Keeps a spreadsheet from reading a text as a formula.
fn text_cell(text: &str) -> String {
    let is_formula = text.starts_with(['=', '+', '-', '@', '\t', '\r']);
    format!("{}{text}", if is_formula { "'" } else { "" })
}
