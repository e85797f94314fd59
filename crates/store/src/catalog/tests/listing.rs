//! Tests queries against a scan of all rows.

use super::{Thing, apply, at, loaded, namespaces, project, things};
use crate::catalog::{Row, Selection, Sort, SortSource};
use opsdeck_resources::Typed;
use proptest::prelude::*;
use std::{cell::Cell, cmp::Reverse, collections::BTreeMap};

#[derive(Clone, Debug)]
struct TestQuery {
    namespaces: Vec<String>,
    severities: Vec<String>,
    snoozed: Option<bool>,
    from: Option<i64>,
    to: Option<i64>,
    text: &'static str,
    sort: &'static str,
}

const SORTS: [&str; 8] = [
    "",
    "need",
    "riskScore",
    "-riskScore",
    "-severity,name",
    "namespace,-creationTimestamp",
    "-name,riskScore",
    "creationTimestamp",
];

fn query() -> impl Strategy<Value = TestQuery> {
    let severities = prop::sample::subsequence(vec!["critical", "high", "none"], 0..3);
    (
        prop::collection::vec(namespaces(), 0..3),
        severities,
        prop::option::of(any::<bool>()),
        prop::option::of(-1..7i64),
        prop::option::of(-1..7i64),
        prop::sample::select(vec!["", "", "DISK", "thing-1 disk", "ops", "nowhere"]),
        prop::sample::select(SORTS.to_vec()),
    )
        .prop_map(|(namespaces, severities, snoozed, from, to, text, sort)| TestQuery {
            namespaces,
            severities: severities.into_iter().map(str::to_owned).collect(),
            snoozed,
            from,
            to,
            text,
            sort,
        })
}

/// Returns the position of a severity, highest first.
fn severity_rank(severity: &str) -> Option<usize> {
    ["critical", "high", "medium", "low"]
        .iter()
        .position(|known| *known == severity)
}

impl TestQuery {
    fn selection(&self) -> Selection {
        Selection::default()
            .filter("namespace", self.namespaces.clone())
            .filter("severity", self.severities.clone())
            .filter("snoozed", self.snoozed.map(|snoozed| snoozed.to_string()))
            .between(self.from.map(at), self.to.map(at))
            .search(self.text)
            .sorted(Sort::parse(self.sort))
    }

    fn scan(
        &self,
        things: &BTreeMap<(std::sync::Arc<str>, std::sync::Arc<str>), Thing>,
        now: jiff::Timestamp,
    ) -> Vec<Thing> {
        let any = |values: &[String], value: &str| values.is_empty() || values.iter().any(|other| other == value);
        let mut found: Vec<_> = (things.values())
            .filter(|thing| any(&self.namespaces, thing.namespace()) && any(&self.severities, &thing.severity))
            .filter(|thing| self.snoozed.is_none_or(|snoozed| thing.is_snoozed(now) == snoozed))
            .filter(|thing| self.from.is_none_or(|from| thing.created() >= Some(at(from))))
            .filter(|thing| self.to.is_none_or(|to| thing.created() <= Some(at(to))))
            .filter(|thing| {
                let text = format!("{} {} {}", thing.name(), thing.namespace(), thing.text).to_lowercase();
                self.text.to_lowercase().split(' ').all(|word| text.contains(word))
            })
            .cloned()
            .collect();
        found.sort_by_cached_key(|thing| (Reverse(thing.created()), thing.id()));
        match self.sort {
            "need" => found.sort_by_key(Thing::urgency_group),
            "riskScore" => found.sort_by_key(|thing| thing.score),
            "-riskScore" => found.sort_by_key(|thing| -thing.score),
            "-severity,name" => {
                found.sort_by_cached_key(|thing| (severity_rank(&thing.severity), thing.name().to_owned()))
            }
            "namespace,-creationTimestamp" => {
                found.sort_by_cached_key(|thing| (thing.namespace().to_owned(), Reverse(thing.created())));
            }
            "-name,riskScore" => found.sort_by_cached_key(|thing| (Reverse(thing.name().to_owned()), thing.score)),
            "creationTimestamp" => found.sort_by_key(|thing| thing.created()),
            _ => {}
        }
        found
    }
}

proptest! {
    #[test]
    fn query_equals_scan(
        things in prop::collection::vec(things(), 0..120),
        queries in prop::collection::vec(query(), 1..8),
        size in 1..30usize,
        seconds in 0..20i64,
    ) {
        let things: BTreeMap<_, _> = things.into_iter().map(|thing| (thing.id(), thing)).collect();
        let mut table = loaded(things.values().cloned(), at(0));
        let now = at(seconds);
        let due = table.due(now);
        project(&mut table, due, now);
        for query in queries {
            let selection = query.selection();
            let expected = query.scan(&things, now);
            let all: Vec<_> = table.all(&selection).unwrap().iter().map(|row| (*row.object).clone()).collect();
            prop_assert_eq!(&all, &expected);
            prop_assert_eq!(table.count(&selection), expected.len());

            let mut pages = Vec::new();
            for number in 1..=expected.len() / size + 2 {
                let page = table.page(&selection, number, size).unwrap();
                prop_assert_eq!(page.total, expected.len());
                prop_assert!(page.rows.len() <= size);
                pages.extend(page.rows.iter().map(|row| (*row.object).clone()));
            }
            prop_assert_eq!(&pages, &expected);

            let mut counts = BTreeMap::new();
            for thing in &expected {
                *counts.entry(thing.severity.as_str().into()).or_insert(0) += 1;
            }
            prop_assert_eq!(table.counts(&selection, "severity"), Vec::from_iter(counts));

            let mut matching: Vec<_> = table.matching(&selection).map(|row| row.object.id()).collect();
            let mut ids: Vec<_> = expected.iter().map(Thing::id).collect();
            matching.sort();
            ids.sort();
            prop_assert_eq!(matching, ids);
        }
    }
}

#[test]
fn page_past_end_is_empty() {
    let table = loaded([Thing::named("ops", "a", 1)], at(0));
    let page = table.page(&Selection::default(), usize::MAX, 100).unwrap();
    assert_eq!((page.total, page.rows.len()), (1, 0));
}

#[test]
fn sort_reads_only_changed_items_again() {
    let thing = |name, score| Thing {
        score,
        ..Thing::named("ops", name, 1)
    };
    let mut table = loaded([thing("a", 1), thing("b", 2), thing("c", 3)], at(0));
    let reads = Cell::new(0);
    let sorted = |table: &crate::catalog::Table<Thing>, order, language| {
        let source = SortSource {
            can_differ: &|_| false,
            item: &|row: &Row<Thing>| row.item.clone(),
            complete: &|item| {
                reads.set(reads.get() + 1);
                item
            },
            language,
        };
        let rows = table.page_sorted_as(&Selection::default().sorted(Sort::parse(order)), (1, 10), &source);
        (
            String::from_iter(rows.unwrap().rows.iter().map(|row| row.name())),
            reads.take(),
        )
    };
    assert_eq!(sorted(&table, "riskScore", "en"), ("abc".into(), 3));
    assert_eq!(sorted(&table, "-riskScore", "en"), ("cba".into(), 0));
    apply(&mut table, vec![thing("a", 9)], at(0));
    assert_eq!(sorted(&table, "riskScore", "en"), ("bca".into(), 1));
    assert_eq!(sorted(&table, "riskScore", "pt"), ("bca".into(), 3));
    assert_eq!(sorted(&table, "name", "pt"), ("abc".into(), 3));
}

#[test]
fn each_caller_gets_own_order() {
    let thing = |name, score| Thing {
        score,
        ..Thing::named("ops", name, 1)
    };
    let table = loaded([thing("a", 1), thing("b", 3), thing("c", 5)], at(0));
    let sorted = |score_of_b: i32| {
        let source = SortSource {
            can_differ: &|row: &Row<Thing>| row.name() == "b",
            item: &|_| format!(r#"{{"riskScore":{score_of_b}}}"#).into(),
            ..SortSource::OWN_ITEMS
        };
        let page = table.page_sorted_as(&Selection::default().sorted(Sort::parse("riskScore")), (1, 10), &source);
        String::from_iter(page.unwrap().rows.iter().map(|row| row.name()))
    };
    assert_eq!([0, 9, 2].map(sorted), ["bac", "acb", "abc"]);
}

#[test]
fn search_and_sort_follow_writes() {
    let thing = |number: i64, score| Thing {
        score,
        ..Thing::named("ops", &format!("thing-{number:03}"), number)
    };
    let mut table = loaded((0..200).map(|number| thing(number, 1)), at(0));
    let first = |table: &crate::catalog::Table<Thing>, text| {
        let page = table.page(
            &Selection::default().search(text).sorted(Sort::parse("-riskScore")),
            1,
            1,
        );
        let page = page.unwrap();
        (page.total, page.rows[0].name().to_owned())
    };
    assert_eq!(first(&table, "thing-0"), (100, "thing-099".into()));
    let before = table.clone();
    apply(&mut table, vec![thing(7, 9)], at(0));
    assert_eq!(first(&table, "thing-0"), (100, "thing-007".into()));
    table.remove("ops", "thing-007");
    assert_eq!(first(&table, "thing-0"), (99, "thing-099".into()));
    apply(&mut table, vec![thing(200, 2)], at(0));
    assert_eq!(first(&table, "thing-2"), (1, "thing-200".into()));
    assert_eq!(first(&before, "thing-0"), (100, "thing-099".into()));
}

#[test]
fn sample_spans_the_table() {
    let table = loaded(
        (0..10).map(|second| Thing::named("ops", &second.to_string(), second)),
        at(0),
    );
    let sample = |count| String::from_iter(table.sample(count).map(|row| row.name()));
    assert_eq!([sample(4), sample(32)], ["9630", "9876543210"]);
}

#[test]
fn sample_counts_recent_rows() {
    let things = (0..3000).map(|second| Thing::named("ops", &second.to_string(), second));
    let table = loaded(things, at(0));
    let sample = table.sample_by_age();
    assert!(sample.len() < 600, "{}", sample.len());
    for newer in [1, 150, 777, 3000] {
        let recent = sample
            .iter()
            .filter(|(row, _)| row.key().time.0 >= at(3000 - newer as i64));
        let count: usize = recent.map(|(_, count)| count).sum();
        assert!((newer - newer / 100..=newer).contains(&count), "{count} of {newer}");
    }
    assert_eq!(sample.last().unwrap().0.name(), "0");
}

#[test]
fn unknown_sort_field_is_an_error() {
    let table = loaded([Thing::named("ops", "a", 1)], at(0));
    let error = table
        .all(&Selection::default().sorted(Sort::parse("-riskScore,age")))
        .unwrap_err();
    assert!(
        error
            .to_string()
            .starts_with("cannot sort by \"age\", use name, namespace, creationTimestamp, severity")
    );
}
