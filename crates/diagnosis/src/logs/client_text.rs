//! Removes the text that a client chooses from a line of an access log.

use std::{cell::LazyCell, sync::LazyLock};

use aho_corasick::AhoCorasick;

use super::{
    requests::{METHODS, is_separator, scale_of},
    vocabulary::TEXTS,
};

const MAX_NESTING: usize = 2;

/// Returns the line without headers and unnamed quoted texts. Each path or value becomes one word.
pub(crate) fn remove(line: &str) -> String {
    let mut kept = String::with_capacity(line.len());
    let is_label = |(name, _): (&str, &str)| name.chars().all(is_of_name);
    // LTSV has tabs between its fields, and a colon after their names.
    if line.contains('\t')
        && line
            .split('\t')
            .all(|field| field.split_once(':').is_some_and(is_label))
    {
        for (name, value) in line.split('\t').filter_map(|field| field.split_once(':')) {
            add_word(&mut kept, name);
            if is_of_client(name) {
                add_word(&mut kept, "-");
            } else {
                add_value(&mut kept, name, value, 0);
            }
        }
    } else {
        add_line(&mut kept, line, 0);
    }
    kept
}

fn add_line(kept: &mut String, line: &str, depth: usize) {
    // The common log format has the client's login in front of the time.
    let head = line.split_once('"').map(|(head, _)| head);
    let time = head.filter(|head| head.ends_with("] ") && head.contains(" - "));
    let mut rest = &line[time.and_then(|head| head.rfind('[')).unwrap_or(0)..];
    let (mut last, mut name) = ("", "");
    while let Some(first) = rest.chars().next() {
        let is_clients = LazyCell::new(move || is_of_client(name));
        let length = match first {
            '"' => quoted_length(rest),
            '{' | '[' if *is_clients => nested_length(rest),
            _ if first == ':' || is_separator(first) => {
                name = match first {
                    ':' | '=' => last,
                    // An empty value of logfmt ends at the space.
                    ' ' if rest[1..].starts_with(['"', '{', '[']) => name,
                    _ => "",
                };
                rest = &rest[first.len_utf8()..];
                continue;
            }
            _ if is_path(rest) || *is_clients => {
                let word = rest.split(char::is_whitespace).next().unwrap_or(rest);
                // JSON has no space after a number.
                word.find(",\"").filter(|_| !is_path(rest)).unwrap_or(word.len())
            }
            _ => rest.find(is_separator).unwrap_or(rest.len()),
        };
        let (token, following) = rest.split_at(length);
        let quoted = token.strip_prefix('"').map(|it| it.strip_suffix('"').unwrap_or(it));
        match quoted {
            _ if *is_clients => add_word(kept, "-"),
            Some(text) if !following.starts_with(':') => add_value(kept, name, text, depth),
            _ => add_word(kept, quoted.unwrap_or(token)),
        }
        (last, name) = (quoted.unwrap_or(token), token.strip_suffix(':').unwrap_or_default());
        rest = following;
    }
}

fn add_value(kept: &mut String, name: &str, value: &str, depth: usize) {
    let (first, rest) = value.split_once(' ').unwrap_or((value, ""));
    if depth < MAX_NESTING
        && TEXTS
            .message_fields
            .iter()
            .any(|field| name.eq_ignore_ascii_case(field))
    {
        let unescaped = serde_json::from_str::<String>(&format!("\"{value}\""));
        add_line(kept, unescaped.as_deref().unwrap_or(value), depth + 1);
    } else if METHODS.contains(&first) && !rest.is_empty() {
        let path = rest.split(' ').next().filter(|path| is_path(path));
        add_word(kept, first);
        add_word(kept, path.unwrap_or("/"));
        kept.push_str(if rest.contains(" HTTP/") { "HTTP/ " } else { "" });
    } else if name.is_empty() && !is_path(value) && !METHODS.contains(&value) {
        add_word(kept, "-");
    } else if scale_of(rest).is_some() {
        add_word(kept, &format!("{first}{rest}"));
    } else {
        // Go prints a status as "200 OK".
        add_word(kept, if name.ends_with("status") { first } else { value });
    }
}

fn add_word(kept: &mut String, text: &str) {
    let text = text.trim_end_matches(is_separator);
    for part in text.split(is_separator) {
        kept.push_str(part);
        kept.push('_');
    }
    kept.pop();
    kept.push(' ');
}

fn is_of_name(c: char) -> bool {
    c.is_ascii_alphanumeric() || "_-.".contains(c)
}

fn is_of_client(name: &str) -> bool {
    // Each field of each sampled line is checked.
    static FIELDS: LazyLock<AhoCorasick> = LazyLock::new(|| {
        let mut builder = AhoCorasick::builder();
        let searcher = builder.ascii_case_insensitive(true).build(TEXTS.client_fields.iter());
        searcher.expect("the vocabulary has a few short names")
    });
    !name.is_empty() && (name.eq_ignore_ascii_case("ua") || FIELDS.is_match(name))
}

fn is_path(text: &str) -> bool {
    text.starts_with('/') || text.starts_with("http://") || text.starts_with("https://")
}

/// Returns the bytes of the quoted text at the start, with its quotes.
fn quoted_length(text: &str) -> usize {
    // Some servers do not escape the quotes in a path.
    let path = METHODS
        .iter()
        .find_map(|method| text[1..].strip_prefix(method)?.strip_prefix(' '));
    let protocol = path.and_then(|path| path.split_once(' ')?.1.strip_prefix("HTTP/"));
    let start = protocol.map_or(1, |rest| text.len() - rest.len());
    let mut is_escaped = false;
    let end = text.bytes().skip(start).position(|byte| {
        let is_end = byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
        is_end
    });
    end.map_or(text.len(), |end| start + end + 1)
}

/// Returns the bytes of the object or the list at the start.
fn nested_length(text: &str) -> usize {
    let (mut position, mut depth) = (0, 0);
    while let Some(byte) = text.as_bytes().get(position) {
        depth += i32::from(b"{[".contains(byte)) - i32::from(b"}]".contains(byte));
        position += if *byte == b'"' {
            quoted_length(&text[position..])
        } else {
            1
        };
        if depth == 0 {
            break;
        }
    }
    position
}
