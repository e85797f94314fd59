//! The pages and the settings that the search finds, also those without a link in the navigation.

use super::wording::in_language;
use crate::{Language, pages::settings::SECTIONS, tr};
use opsdeck_api::{
    incident::{INCIDENTS, unresolved},
    kinds::KINDS,
    search::{ResultDisplay, SearchResult},
};

/// The path and the title of each page that is not the list of a kind.
const PAGES: &[(&str, &str)] = &[
    ("/", "Overview"),
    ("/workloads", "Workloads"),
    ("/changes", "Changes"),
    ("/silences", "Silences"),
    ("/analytics", "Analytics"),
    ("/analytics/reports", "Reports"),
    ("/settings", "Settings"),
    ("/policies", "Policies"),
    ("/drills", "Drills"),
    ("/declare", "Declare an incident"),
    ("/silences/new", "New silence"),
];
/// The pages that the router does not know.
const SERVER_PAGES: &[(&str, &str)] = &[
    ("/runbooks/new", "New runbook"),
    ("/wallboard", "Wallboard"),
    ("/docs/api", "REST API"),
];
/// Further titles for sections of the settings.
const TASKS: &[(&str, &str)] = &[
    ("fixes", "Freeze fixes"),
    ("fixes", "End freeze"),
    ("access", "Single sign-on"),
];
/// Further words by which people look for sections of the settings.
const KEYWORDS: &[(&str, &str)] = &[
    ("notifications", "Slack, Teams, PagerDuty, Opsgenie"),
    ("alerts", "Alertmanager, Grafana"),
    ("doctor", "doctor"),
    ("metrics", "Prometheus"),
    ("links", "GitHub, GitLab, Gitea, Grafana, Argo CD"),
    ("model", "LLM"),
    ("agents", "MCP"),
    ("access", "SSO, OIDC"),
    ("cluster", "RBAC"),
];

/// The pages that match a search.
#[derive(Debug, Default)]
pub struct FoundPages {
    /// Pages whose title starts with the text. They rank above an object that contains it.
    pub before_objects: Vec<SearchResult>,
    /// Has all settings, because a word such as "api" is also a common name of workloads.
    pub after_objects: Vec<SearchResult>,
}

/// Returns the pages with all words of a text, in `language` or in English. A blank text finds all
/// pages, but no settings.
pub fn find_pages(text: &str, language: Language) -> FoundPages {
    let text = normalize(text.trim());
    let mut found = FoundPages::default();
    let matches = |title: &str, keywords: &str| {
        let known = normalize(&format!("{} {title} {keywords}", tr(title)));
        text.split_whitespace().all(|word| known.contains(word))
    };
    in_language(language, || {
        for (path, title, external) in pages().filter(|(_, title, _)| matches(title, "")) {
            let list = if normalize(tr(title)).starts_with(&text) {
                &mut found.before_objects
            } else {
                &mut found.after_objects
            };
            list.push(result(path, [title, "", "Page"], external));
        }
        let sections = SECTIONS.iter().map(|&(id, title, _)| (id, title));
        for (id, title) in sections.chain(TASKS.iter().copied()) {
            let keywords = KEYWORDS.iter().find(|(section, _)| *section == id);
            let keywords = keywords.map_or("", |(_, words)| words);
            if !text.is_empty() && matches(title, keywords) {
                // Only the browser opens the section of a fragment.
                let section = result(format!("/settings#{id}"), [title, keywords, "Settings"], true);
                found.after_objects.push(section);
            }
        }
    });
    found
}

/// Returns the path and the title of each page, and whether it is unknown to the router.
fn pages() -> impl Iterator<Item = (String, &'static str, bool)> {
    let listed = |pages: &'static [(&'static str, &'static str)], external: bool| {
        pages
            .iter()
            .map(move |&(path, title)| (path.to_owned(), title, external))
    };
    let lists = KINDS.iter().map(|kind| {
        let path = if kind.kind == INCIDENTS.kind {
            unresolved().on(kind.page)
        } else {
            [kind.page, kind.page_query].concat()
        };
        (path, kind.label, false)
    });
    listed(PAGES, false).chain(lists).chain(listed(SERVER_PAGES, true))
}

fn result(href: String, [title, detail, category]: [&str; 3], external: bool) -> SearchResult {
    SearchResult {
        kind: "Page".into(),
        name: title.into(),
        title: tr(title).into(),
        href,
        display: Some(ResultDisplay {
            label: tr(title).into(),
            detail: detail.into(),
            category: tr(category).into(),
            external,
        }),
        ..SearchResult::default()
    }
}

/// Removes the case, and the accents of Portuguese.
pub(super) fn normalize(text: &str) -> String {
    let plain = |letter| match letter {
        'á' | 'à' | 'â' | 'ã' => 'a',
        'ç' => 'c',
        'é' | 'ê' => 'e',
        'í' => 'i',
        'ó' | 'ô' | 'õ' => 'o',
        'ú' => 'u',
        letter => letter,
    };
    text.to_lowercase().chars().map(plain).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_route_without_parameters_is_found() {
        let routes = include_str!("../../routes.rs").split("path!(\"").skip(1);
        for path in routes.filter_map(|code| code.split('"').next()) {
            let is_found = pages().any(|(known, ..)| known.split('?').next() == Some(path));
            assert!(
                is_found || path.contains(':') || path == "/search",
                "add {path} to PAGES"
            );
        }
    }

    #[test]
    fn tasks_and_keywords_name_sections() {
        for (id, _) in TASKS.iter().chain(KEYWORDS) {
            assert!(SECTIONS.iter().any(|(known, ..)| known == id), "{id}");
        }
    }

    #[test]
    fn portuguese_title_is_found_without_accents() {
        let found = find_pages("Relatorios", Language::Portuguese).before_objects;
        assert_eq!(
            (&*found[0].title, &*found[0].href),
            ("Relatórios", "/analytics/reports")
        );
    }
}
