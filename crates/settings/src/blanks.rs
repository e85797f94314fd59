//! Names the invisible character for which a text is refused.
//!
//! A text that is copied from a chat or a web page can have no-break spaces, and editors insert
//! tabs. Both look like spaces, so the position in a parser's error shows nothing wrong.

/// Each suspected line costs one more run of the parser.
const MAX_SUSPECTS: usize = 20;

/// Parses a text. The error names a tab or an unusual space that has caused it.
pub fn parse<T>(text: &str, parser: impl Fn(&str) -> Result<T, String>) -> Result<T, String> {
    parser(text).map_err(|error| match refused_blank(text, |text| parser(text).err()) {
        Some(advice) => format!("{}. {advice}", error.trim_end_matches('.')),
        None => error,
    })
}

/// Describes the first tab or unusual space that makes a difference to the `faults` of a text. Such
/// a character is valid in a comment or in quotes, where it is not reported.
pub fn refused_blank<F: PartialEq>(text: &str, faults: impl Fn(&str) -> F) -> Option<String> {
    let lines = Vec::from_iter(text.split_inclusive('\n'));
    let plain = Vec::from_iter(lines.iter().map(|line| with_spaces(line)));
    let mut suspects = lines
        .iter()
        .enumerate()
        .filter(|(index, line)| **line != plain[*index])
        .peekable();
    suspects.peek()?;
    let of_plain = faults(&plain.concat());
    if of_plain == faults(text) {
        return None;
    }
    let (index, line) = suspects.take(MAX_SUSPECTS).find(|(index, line)| {
        let mut others = plain.clone();
        others[*index] = (**line).to_owned();
        faults(&others.concat()) != of_plain
    })?;
    let (column, name) = (1..)
        .zip(line.chars())
        .find_map(|(column, c)| Some((column, name_of(c)?)))?;
    Some(format!(
        "Line {}, column {column} has {name}. Replace each with ordinary spaces",
        index + 1
    ))
}

/// A tab at the start stands for one level of indentation.
fn with_spaces(line: &str) -> String {
    let rest = line.trim_start_matches('\t');
    "  ".repeat(line.len() - rest.len()) + &rest.replace(|c| name_of(c).is_some(), " ")
}

fn name_of(character: char) -> Option<String> {
    let code = u32::from(character);
    match character {
        '\t' => Some("a tab".into()),
        '\u{a0}' | '\u{2007}' | '\u{202f}' => Some(format!("a no-break space (U+{code:04X})")),
        _ if character.is_whitespace() && !character.is_ascii() => Some(format!("an unusual space (U+{code:04X})")),
        _ => None,
    }
}
