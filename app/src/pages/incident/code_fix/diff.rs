//! The whole diff of a run. A person approves what this shows, so nothing is cut or folded.

use crate::{components::form::escape_html, tr, view};
use leptos::prelude::*;
use opsdeck_api::code_fix::{FileChange, FileDiff};
use std::fmt::Write as _;

/// A diff can have thousands of lines. As one text, they need no hydration.
pub(super) fn view(files: &[FileDiff]) -> AnyView {
    let mut html = String::new();
    files.iter().for_each(|file| write_file(&mut html, file));
    view! { <div class="files" inner_html=html></div> }
}

fn write_file(html: &mut String, file: &FileDiff) {
    let (folder, name) = file.path.split_at(file.path.rfind('/').map_or(0, |at| at + 1));
    let (folder, name) = (escape_html(folder), escape_html(name));
    let change = match file.change {
        FileChange::Added => tr("new file"),
        FileChange::Edited => "",
        FileChange::Deleted => tr("deleted file"),
    };
    let _ = write!(html, "<h3><span>{folder}<b>{name}</b></span> <em>{change}</em>");
    let (added, removed) = file.counts();
    for (tag, sign, count) in [("ins", '+', added), ("del", '−', removed)] {
        if count > 0 {
            let _ = write!(html, " <{tag}>{sign}{count}</{tag}>");
        }
    }
    html.push_str("</h3>");
    for hunk in &file.hunks {
        html.push_str("<div class=\"diff\">");
        for line in &hunk.lines {
            let (tag, sign) = match (line.old, line.new) {
                (None, _) => ("ins", "+"),
                (_, None) => ("del", "-"),
                _ => ("span", ""),
            };
            let [old, new] = [line.old, line.new].map(|number| number.map_or(String::new(), |it| it.to_string()));
            let text = escape_html(&line.text);
            let _ = write!(
                html,
                "<{tag}><i>{old}</i><i>{new}</i><i>{sign}</i><code>{text}</code></{tag}>"
            );
        }
        html.push_str("</div>");
    }
}
