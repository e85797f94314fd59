//! Ranking of search results and the text that they show.

use crate::formats::kind_names::names_kind;
use opsdeck_api::incident::NUMBER_PREFIX;

/// Maximum length of titles and snippets in characters.
const MAX_TEXT_CHARS: usize = 120;
/// Characters that a snippet shows before the matching word.
const CHARS_BEFORE_MATCH: usize = 40;

/// Further words of a query are ignored, to bound the cost of a search.
pub const MAX_WORDS: usize = 16;

/// A search text in lower case.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SearchQuery {
    text: String,
    words: Vec<String>,
}

/// Quality of a match, best first.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Rank {
    ExactName,
    NamePrefix,
    AllWords,
}

/// Collects the best results. Results of equal rank keep their order.
#[derive(Debug)]
pub struct TopResults<T> {
    limit: usize,
    total: usize,
    by_rank: [Vec<T>; 3],
}

// === impl SearchQuery ===

impl SearchQuery {
    /// Returns `None` for a blank text.
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.trim().to_lowercase();
        let words: Vec<_> = text.split_whitespace().take(MAX_WORDS).map(str::to_owned).collect();
        (!words.is_empty()).then_some(Self { text, words })
    }

    /// Ranks an object by its searchable text: lower case, with the name on the first line and the
    /// namespace on the second. A line such as `deployment/checkout` names a subject of the object.
    pub fn rank(&self, text: &str) -> Option<Rank> {
        let has_all = self.words.iter().all(|word| text.contains(word.as_str()));
        let by_words = has_all.then(|| rank_name(text, &self.text).unwrap_or(Rank::AllWords));
        by_words.into_iter().chain(self.rank_path(text)).min()
    }

    /// Returns words that each text with a rank contains, separated by spaces.
    pub fn required_words(&self) -> String {
        match (self.path(), self.serial()) {
            (Some((_, wanted)), _) => wanted.to_owned(),
            (None, Some(serial)) => serial.to_string(),
            (None, None) => self.words.join(" "),
        }
    }

    /// Returns the number of a query such as `7` or `#7`.
    fn serial(&self) -> Option<u32> {
        self.text.trim_start_matches('#').parse().ok()
    }

    /// Ranks a workload, a pod or a node.
    pub fn rank_resource(&self, kind: &str, namespace: &str, name: &str) -> Option<Rank> {
        match self.path() {
            Some((prefix, wanted)) if prefix == namespace || is_kind(prefix, kind) => {
                rank_name(name, wanted).or_else(|| name.contains(wanted).then_some(Rank::AllWords))
            }
            Some(_) => None,
            None => self.rank(&format!("{name}\n{namespace}\n{kind}").to_lowercase()),
        }
    }

    /// Ranks an incident like [`Self::rank`]. Its number counts as its name, also as `7` or `#7`.
    pub fn rank_incident(&self, text: &str) -> Option<Rank> {
        let serial = self.serial();
        let is_wanted = |line: &str| {
            let prefix = line.get(..NUMBER_PREFIX.len()).unwrap_or_default();
            let has_serial = || serial.is_some() && line.rsplit('-').next().and_then(|it| it.parse().ok()) == serial;
            prefix.eq_ignore_ascii_case(NUMBER_PREFIX) && (line == self.text || has_serial())
        };
        let can_be_number = serial.is_some() || self.text.ends_with(|last: char| last.is_ascii_digit());
        if can_be_number && text.lines().any(is_wanted) {
            return Some(Rank::ExactName);
        }
        self.rank(text)
    }

    /// Returns the two parts of a query such as `shop/checkout` or `deploy/checkout`.
    fn path(&self) -> Option<(&str, &str)> {
        let [word] = self.words.as_slice() else { return None };
        word.split_once('/').filter(|(prefix, _)| !prefix.is_empty())
    }

    fn rank_path(&self, text: &str) -> Option<Rank> {
        let (prefix, wanted) = self.path()?;
        if !text.contains(wanted) {
            return None;
        }
        if text.lines().nth(1) == Some(prefix) {
            return rank_name(text, wanted).or(Some(Rank::AllWords));
        }
        let mut subjects = text.lines().filter_map(|line| line.split_once('/'));
        let has_subject = subjects.any(|(kind, name)| name.contains(wanted) && is_kind(prefix, kind));
        has_subject.then_some(Rank::AllWords)
    }

    /// Returns the part of `texts` around the first match, or else the start of the first text.
    pub fn snippet<'a>(&self, texts: impl IntoIterator<Item = &'a str>) -> String {
        let mut first = None;
        for text in texts {
            let text: Vec<char> = one_line(text).chars().collect();
            if text.is_empty() {
                continue;
            }
            if let Some(at) = self.words.iter().filter_map(|word| position(&text, word)).min() {
                return cut(&text, at);
            }
            first.get_or_insert(text);
        }
        cut(&first.unwrap_or_default(), 0)
    }
}

/// Compares the first line of a text with a name.
fn rank_name(text: &str, wanted: &str) -> Option<Rank> {
    match text.split('\n').next()?.strip_prefix(wanted)? {
        "" => Some(Rank::ExactName),
        _ => Some(Rank::NamePrefix),
    }
}

/// Also accepts a kind with its group, as kubectl prints it: `deployment.apps`.
fn is_kind(word: &str, kind: &str) -> bool {
    names_kind(word.split('.').next().unwrap_or(word), kind)
}

/// Shortens `text` to one line of bounded length.
pub fn headline(text: &str) -> String {
    cut(&one_line(text).chars().collect::<Vec<_>>(), 0)
}

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Finds a lower-case word in a text of any case.
fn position(text: &[char], word: &str) -> Option<usize> {
    let lowered: Vec<(char, usize)> = (text.iter().enumerate())
        .flat_map(|(at, c)| c.to_lowercase().map(move |c| (c, at)))
        .collect();
    let word: Vec<char> = word.chars().collect();
    let mut windows = lowered.windows(word.len());
    let found = windows.position(|window| window.iter().map(|(c, _)| c).eq(&word))?;
    lowered.get(found).map(|(_, at)| *at)
}

fn cut(text: &[char], at: usize) -> String {
    let start = if text.len() <= MAX_TEXT_CHARS {
        0
    } else {
        at.saturating_sub(CHARS_BEFORE_MATCH).min(text.len() - MAX_TEXT_CHARS)
    };
    let end = text.len().min(start + MAX_TEXT_CHARS);
    let dots = |cut: bool| if cut { "…" } else { "" };
    let shown: String = text[start..end].iter().collect();
    format!("{}{}{}", dots(start > 0), shown.trim(), dots(end < text.len()))
}

// === impl TopResults ===

impl<T> TopResults<T> {
    pub fn new(limit: usize) -> Self {
        Self {
            limit,
            total: 0,
            by_rank: Default::default(),
        }
    }

    /// Counts a result. `result` is called only if it can be among the results.
    pub fn add(&mut self, rank: Rank, result: impl FnOnce() -> T) {
        self.total += 1;
        let better: usize = self.by_rank[..=rank as usize].iter().map(Vec::len).sum();
        if better < self.limit {
            self.by_rank[rank as usize].push(result());
        }
    }

    /// Returns the number of added results, including those beyond the limit.
    pub fn total(&self) -> usize {
        self.total
    }

    pub fn into_sorted(self) -> impl Iterator<Item = T> {
        self.by_rank.into_iter().flatten().take(self.limit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn rank(query: &str, text: &str) -> Option<Rank> {
        SearchQuery::parse(query).unwrap().rank(text)
    }

    #[test]
    fn ranked_text_has_the_required_words() {
        let text = "web-1\nshop\ndeployment/checkout\ninc-20260923-007\n";
        for typed in [
            "#7",
            "007",
            "shop/web",
            "deploy/check",
            "INC-20260923-007",
            "Checkout  shop",
        ] {
            let query = SearchQuery::parse(typed).unwrap();
            assert!(query.rank_incident(text).is_some(), "{typed}");
            assert!(
                query.required_words().split(' ').all(|word| text.contains(word)),
                "{typed}"
            );
        }
    }

    #[test]
    fn name_matches_rank_above_words() {
        let text = "checkout-oom\nshop\nout of memory\ndeployment/checkout\n";
        for (query, expected) in [
            ("checkout-oom", Some(Rank::ExactName)),
            ("  Checkout-OOM ", Some(Rank::ExactName)),
            ("check", Some(Rank::NamePrefix)),
            ("oom", Some(Rank::AllWords)),
            ("memory shop", Some(Rank::AllWords)),
            ("deployment/checkout", Some(Rank::AllWords)),
            ("deploy/checkout", Some(Rank::AllWords)),
            ("shop/checkout-oom", Some(Rank::ExactName)),
            ("shop/memory", Some(Rank::AllWords)),
            ("sts/checkout", None),
            ("edge/checkout", None),
            ("memory cart", None),
        ] {
            assert_eq!(rank(query, text), expected, "{query}");
        }
        assert_eq!(SearchQuery::parse(" \t"), None);
    }

    #[test]
    fn resource_is_found_as_in_kubectl() {
        for (query, expected) in [
            ("shop/web-api", Some(Rank::ExactName)),
            ("deploy/web-api", Some(Rank::ExactName)),
            ("Deployment.apps/web-api", Some(Rank::ExactName)),
            ("deployments/web", Some(Rank::NamePrefix)),
            ("shop/", Some(Rank::NamePrefix)),
            ("shop/api", Some(Rank::AllWords)),
            ("api shop", Some(Rank::AllWords)),
            ("po/web-api", None),
            ("edge/web-api", None),
            ("/", None),
        ] {
            let query = SearchQuery::parse(query).unwrap();
            assert_eq!(
                query.rank_resource("Deployment", "shop", "web-api"),
                expected,
                "{query:?}"
            );
        }
    }

    #[test]
    fn incident_number_counts_as_name() {
        let rank = |query| {
            SearchQuery::parse(query)
                .unwrap()
                .rank_incident("oom\nshop\ninc-20260923-007\n")
        };
        assert_eq!(["INC-20260923-007", "007", "#7"].map(rank), [Some(Rank::ExactName); 3]);
        assert_eq!(["20260923", "8"].map(rank), [Some(Rank::AllWords), None]);
    }

    #[test]
    fn results_are_sorted_by_rank() {
        let mut results = TopResults::new(3);
        for (rank, found) in [
            (Rank::AllWords, "w1"),
            (Rank::NamePrefix, "p1"),
            (Rank::AllWords, "w2"),
            (Rank::AllWords, "w3"),
            (Rank::AllWords, "w4"),
            (Rank::ExactName, "n1"),
        ] {
            results.add(rank, || found);
        }
        assert_eq!(results.total(), 6);
        assert_eq!(results.into_sorted().collect::<Vec<_>>(), ["n1", "p1", "w1"]);
    }

    #[test]
    fn snippet_shows_matching_word() {
        let query = SearchQuery::parse("heap").unwrap();
        assert_eq!(
            query.snippet(["Deployment/checkout", "The  Heap\nis full"]),
            "The Heap is full"
        );
        assert_eq!(query.snippet(["", "Deployment/checkout", "x"]), "Deployment/checkout");
        assert_eq!(query.snippet([]), "");
        let long = format!("{}the heap is full{}", "before ".repeat(40), " after".repeat(40));
        let shown = query.snippet([&*long]);
        assert!(
            shown.starts_with('…') && shown.ends_with('…') && shown.contains("the heap is full"),
            "{shown}"
        );
        assert_eq!(headline(&"word ".repeat(60)).chars().count(), MAX_TEXT_CHARS);
    }

    proptest! {
        #[test]
        fn limit_drops_lowest_ranks(ranks in prop::collection::vec(0..3_usize, 0..30), limit in 0..12_usize) {
            let of = |limit| {
                let mut results = TopResults::new(limit);
                for (at, rank) in ranks.iter().enumerate() {
                    results.add([Rank::ExactName, Rank::NamePrefix, Rank::AllWords][*rank], || (*rank, at));
                }
                (results.total(), results.into_sorted().collect::<Vec<_>>())
            };
            let (total, all) = of(ranks.len());
            prop_assert!(total == ranks.len() && all.len() == total && all.is_sorted());
            prop_assert_eq!(of(limit), (total, all[..limit.min(total)].to_vec()));
        }

        #[test]
        fn snippet_is_short_for_any_text(before in "\\PC{0,200}", after in "\\PC{0,200}", word in "[a-z]{1,8}") {
            let text = format!("{before} {word} {after}");
            let shown = SearchQuery::parse(&word).unwrap().snippet([&*text]);
            prop_assert!(shown.chars().count() <= MAX_TEXT_CHARS + 2, "{}", shown);
            prop_assert!(shown.to_lowercase().contains(&word), "{}", shown);
        }
    }
}
