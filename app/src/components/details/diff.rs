//! The changed fields of an object.

use crate::{
    components::details::{field::plain, figures::collapsed},
    view,
};
use leptos::prelude::*;
use opsdeck_api::approval::{DiffLine, LineChange};

/// Empty if there are no lines.
pub(crate) fn diff_view(lines: &[DiffLine]) -> Option<AnyView> {
    let views = lines.iter().enumerate().map(|(index, line)| {
        let other = |at: usize, change| lines.get(at).filter(|it| it.change == change);
        match line.change {
            LineChange::Unchanged => view! { <span>"  " {line.text.clone()}</span> },
            LineChange::Removed => view! { <del>"- " {marked(&line.text, other(index + 1, LineChange::Added))}</del> },
            LineChange::Added => {
                view! { <ins>"+ " {marked(&line.text, other(index.saturating_sub(1), LineChange::Removed))}</ins> }
            }
        }
    });
    (!lines.is_empty()).then(|| view! { <pre class="diff">{views.collect_view()}</pre> })
}

/// Folds the unchanged lines before the first change into the path of its field.
pub(crate) fn short_diff(lines: &[DiffLine]) -> Option<AnyView> {
    let first = lines.iter().position(|line| line.change != LineChange::Unchanged);
    let Some((context, rest)) = first.filter(|first| *first > 2).map(|first| lines.split_at(first)) else {
        return diff_view(lines);
    };
    let indent = |line: &DiffLine| line.text.bytes().take_while(|byte| *byte == b' ').count();
    let (mut depth, mut path) = (indent(rest.first()?), Vec::new());
    for line in context.iter().rev() {
        if indent(line) < depth {
            depth = indent(line);
            path.insert(0, line.text.trim().trim_end_matches(':'));
        }
    }
    let (margin, mut rest) = (rest.iter().map(indent).min()?, rest.to_vec());
    rest.iter_mut().for_each(|line| line.text.replace_range(..margin, ""));
    let path = if path.is_empty() { "…".into() } else { path.join(".") };
    let context = collapsed(&path, diff_view(context)?);
    Some(view! { <div class="short-diff">{context} {diff_view(&rest)}</div> })
}

/// Marks the characters in which a line differs from the other value of its field.
fn marked(text: &str, other: Option<&DiffLine>) -> AnyView {
    let other = other.filter(|it| it.text.split(':').next() == text.split(':').next());
    let other = other.map_or(text, |it| &it.text);
    let (start, rest) = text.split_at(common_bytes(text.chars().zip(other.chars())));
    let ends = rest.chars().rev().zip(other[start.len()..].chars().rev());
    let (changed, end) = rest.split_at(rest.len() - common_bytes(ends));
    view! { {plain(start)} {plain(changed).map(|it| view! { <mark>{it}</mark> })} {plain(end)} }
}

fn common_bytes(pairs: impl Iterator<Item = (char, char)>) -> usize {
    pairs.take_while(|(a, b)| a == b).map(|(a, _)| a.len_utf8()).sum()
}

/// Renders each changed value in one line. Only an unchanged start of a value is left out.
pub(crate) fn changed_values(lines: &[DiffLine]) -> AnyView {
    let rows = changes(lines).into_iter().map(|(field, old, new)| {
        let [old, new] = [old, new].map(plain);
        let arrow = (old.is_some() && new.is_some()).then_some(" → ");
        view! { <p class="value">{field} {old.map(|it| view! { <del>{it}</del> })} {arrow} {new.map(|it| view! { <ins>{it}</ins> })}</p> }
    });
    rows.collect_view().into_any()
}

/// Returns all changed values in one line.
pub(crate) fn change_summary(lines: &[DiffLine]) -> String {
    let texts = changes(lines).into_iter().map(|change| match change {
        (field, "", new) => format!("+ {field}{new}"),
        (field, old, "") => format!("− {field}{old}"),
        (field, old, new) => format!("{field}{old} → {new}"),
    });
    Vec::from_iter(texts).join(", ")
}

/// Returns the field, the old value and the new value of each change. A missing value is empty.
fn changes(lines: &[DiffLine]) -> Vec<(String, &str, &str)> {
    let indent = |line: &DiffLine| line.text.bytes().take_while(|byte| *byte == b' ').count();
    let rows = lines.iter().enumerate().filter_map(|(index, line)| {
        let neighbor = |at: usize, change| {
            let other = lines.get(at).filter(|it| it.change == change && same_field(it, line))?;
            Some(other.text.trim())
        };
        let text = line.text.trim();
        let (old, new) = match line.change {
            LineChange::Removed => (text, neighbor(index + 1, LineChange::Added).unwrap_or_default()),
            LineChange::Added if neighbor(index.saturating_sub(1), LineChange::Removed).is_none() => ("", text),
            _ => return None,
        };
        let common = &old[..common_bytes(old.chars().zip(new.chars()))];
        let start = &common[..common.rfind([':', '/', ' ']).map_or(0, |at| at + 1)];
        let short = match (start.split_once(' '), start.rfind('/')) {
            (Some((field, _)), Some(at)) => format!("{field} …{}", &start[at..]),
            _ => start.to_owned(),
        };
        let mut parents = lines[..index].iter().rev().filter(|it| indent(it) < indent(line));
        let parent = parents.next().filter(|_| !text.contains("image: "));
        let parent = parent.map(|it| {
            format!(
                "{} ",
                it.text.trim().trim_start_matches("- name: ").trim_end_matches(':')
            )
        });
        Some((
            parent.unwrap_or_default() + &short,
            &old[start.len()..],
            &new[start.len()..],
        ))
    });
    rows.collect()
}

fn same_field(line: &DiffLine, other: &DiffLine) -> bool {
    line.text.split(':').next() == other.text.split(':').next()
}
