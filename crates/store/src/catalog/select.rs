//! Queries: filters, search, period, sorting and paging.

use super::{
    block::WithFacts,
    row::{Facts, Mark, Row, RowKey},
    runs::merge_runs,
    sort::{MAX_SORT_FIELDS, Sort, SortError, SortField, SortSource},
    table::{MARKS, ObjectId, Table, URGENCY},
    tables::Listed,
    trigrams::Trigrams,
};
use jiff::Timestamp;
use opsdeck_api::kinds::COMMON_SORT_FIELDS;
use opsdeck_domain::views::search::MAX_WORDS;
use roaring::RoaringBitmap;
use std::{borrow::Cow, ops::RangeBounds, sync::Arc};

/// A query for rows of a kind.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Selection {
    filters: Vec<(&'static str, Vec<String>)>,
    /// Rows that pass a filter without having one of its values.
    admitted: Vec<(&'static str, ObjectId)>,
    from: Option<Timestamp>,
    to: Option<Timestamp>,
    words: Vec<String>,
    pub sort: Sort,
}

type Rows<'a, K> = Vec<&'a Arc<Row<K>>>;

/// A page of a list.
#[derive(Debug)]
pub struct Page<K> {
    /// Number of rows on all pages.
    pub total: usize,
    pub rows: Vec<Arc<Row<K>>>,
}

// === impl Selection ===

impl Selection {
    /// The name under which [`Self::admit`] lets rows pass the search.
    pub const SEARCH: &str = "q";

    /// Keeps rows with any of these values. No values keep all rows.
    #[must_use]
    pub fn filter<V: Into<String>>(mut self, filter: &'static str, values: impl IntoIterator<Item = V>) -> Self {
        let values: Vec<_> = values.into_iter().map(Into::into).collect();
        if !values.is_empty() {
            self.filters.push((filter, values));
        }
        self
    }

    /// Lets these rows pass a filter, whatever values they have.
    #[must_use]
    pub fn admit(mut self, filter: &'static str, rows: Vec<&RowKey>) -> Self {
        self.admitted.extend(rows.into_iter().map(|key| (filter, key.id())));
        self
    }

    /// Removes a filter, for counting its alternatives.
    #[must_use]
    pub fn without(mut self, filter: &str) -> Self {
        self.filters.retain(|(name, _)| *name != filter);
        self
    }

    /// Keeps rows of a period, including both ends.
    #[must_use]
    pub fn between(mut self, from: Option<Timestamp>, to: Option<Timestamp>) -> Self {
        self.from = from;
        self.to = to;
        self
    }

    /// Keeps rows that contain all words, ignoring case.
    #[must_use]
    pub fn search(mut self, text: &str) -> Self {
        self.words
            .extend(text.split_whitespace().take(MAX_WORDS).map(str::to_lowercase));
        self
    }

    #[must_use]
    pub fn sorted(mut self, sort: Sort) -> Self {
        self.sort = sort;
        self
    }

    /// Returns whether the query reads every row of an empty block, which can take long.
    pub fn reads_all_rows(&self) -> bool {
        !self.words.is_empty() || matches!(self.sort, Sort::Fields(_))
    }
}

// === impl Table ===

impl<K: Listed> Table<K> {
    /// Returns a page, starting at 1. Pages past the end are empty.
    pub fn page(&self, selection: &Selection, page: usize, size: usize) -> Result<Page<K>, SortError> {
        self.page_sorted_as(selection, (page, size), &SortSource::OWN_ITEMS)
    }

    /// Like [`Self::page`], but reads the sort fields from the JSON of `source`.
    pub fn page_sorted_as(
        &self,
        selection: &Selection,
        (page, size): (usize, usize),
        source: &SortSource<'_, K>,
    ) -> Result<Page<K>, SortError> {
        let (total, rows) = self.sorted(selection, source, page.saturating_sub(1).saturating_mul(size), size)?;
        let rows = rows.into_iter().cloned().collect();
        Ok(Page { total, rows })
    }

    /// Returns the number of all matching rows, and `size` of them after the first `skip`.
    pub(super) fn sorted(
        &self,
        selection: &Selection,
        source: &SortSource<'_, K>,
        skip: usize,
        size: usize,
    ) -> Result<(usize, Rows<'_, K>), SortError> {
        let slots = self.slots(selection);
        let wanted = self.page_slots(&slots, &selection.sort, source, skip, size)?;
        Ok((slots.len() as usize, self.order.rows(wanted.into_iter()).collect()))
    }

    /// Returns all matching rows, sorted.
    pub fn all(&self, selection: &Selection) -> Result<Vec<Arc<Row<K>>>, SortError> {
        Ok(self.page(selection, 1, usize::MAX)?.rows)
    }

    /// Returns all matching rows in the order of the table.
    pub fn matching<'a>(&'a self, selection: &Selection) -> impl Iterator<Item = &'a Arc<Row<K>>> + use<'a, K> {
        let slots = self.slots(selection).into_owned();
        self.order.rows(slots.into_iter())
    }

    /// Returns the rows with any of the marks, in the order of the table.
    pub fn marked<'a>(&'a self, marks: &[Mark]) -> impl Iterator<Item = &'a Arc<Row<K>>> + use<'a, K> {
        let sets = marks.iter().filter_map(|mark| self.index.get(MARKS, mark.as_str()));
        self.order
            .rows(sets.fold(RoaringBitmap::new(), |all, set| all | set).into_iter())
    }

    /// Returns all rows that have facts, in the order of the table.
    pub(super) fn facts<F: Clone + Send + Sync + 'static>(
        &self,
        read: fn(&Facts) -> Option<&F>,
    ) -> impl Iterator<Item = WithFacts<'_, K, F>>
    where
        K: Send + Sync,
    {
        (self.order.parts(self.order.slots())).flat_map(move |part| part.facts(read))
    }

    pub fn count(&self, selection: &Selection) -> usize {
        self.slots(selection).len() as usize
    }

    /// Returns the number of matching rows per value of a filter.
    pub fn counts(&self, selection: &Selection, filter: &str) -> Vec<(Arc<str>, usize)> {
        let slots = self.slots(selection);
        let values = Self::filter_number(filter).map(|number| self.index.values(number));
        (values.into_iter().flatten())
            .map(|(value, rows)| (value.clone(), rows.intersection_len(&slots) as usize))
            .filter(|(_, count)| *count > 0)
            .collect()
    }

    fn slots(&self, selection: &Selection) -> Cow<'_, RoaringBitmap> {
        let filters = selection.filters.iter();
        let mut sets: Vec<_> = filters
            .map(|(filter, values)| {
                let mut slots = self.slots_with(filter, values);
                let admitted = self.admitted_slots(selection, filter);
                if !admitted.is_empty() {
                    *slots.to_mut() |= admitted;
                }
                slots
            })
            .collect();
        sets.extend(self.order.restriction().map(Cow::Borrowed));
        let mut slots = intersection(sets).unwrap_or(Cow::Borrowed(self.order.slots()));
        if let Some(to) = selection.to {
            slots = match self.order.partition_point(|key| key.time.0 > to) {
                Some(start) => remove_range(slots, ..start),
                None => Cow::default(),
            };
        }
        if let Some(from) = selection.from
            && let Some(end) = self.order.partition_point(|key| key.time.0 >= from)
        {
            slots = remove_range(slots, end..);
        }
        if !selection.words.is_empty() {
            let (words, trigrams) = (&selection.words, Trigrams::of_words(&selection.words));
            let parts = self.order.parts(&slots);
            let mut found: RoaringBitmap = parts.flat_map(|part| part.containing((words, &trigrams))).collect();
            found |= self.admitted_slots(selection, Selection::SEARCH) & &*slots;
            slots = Cow::Owned(found);
        }
        slots
    }

    fn admitted_slots(&self, selection: &Selection, filter: &str) -> RoaringBitmap {
        let mut slots = RoaringBitmap::new();
        for (_, (namespace, name)) in selection.admitted.iter().filter(|(own, _)| *own == filter) {
            slots.extend(self.slot(namespace, name));
        }
        slots
    }

    /// Returns the slots of the rows with any of these values.
    fn slots_with(&self, filter: &str, values: &[String]) -> Cow<'_, RoaringBitmap> {
        let number = Self::filter_number(filter);
        debug_assert!(number.is_some(), "{filter} is not a filter of {:?}", K::LIST);
        (values.iter())
            .filter_map(|value| self.index.get(number?, value))
            .map(Cow::Borrowed)
            .reduce(|a, b| Cow::Owned(a.as_ref() | b.as_ref()))
            .unwrap_or_default()
    }

    fn page_slots(
        &self,
        slots: &RoaringBitmap,
        sort: &Sort,
        source: &SortSource<'_, K>,
        skip: usize,
        size: usize,
    ) -> Result<Vec<u32>, SortError> {
        match sort {
            Sort::Newest => Ok(slice(slots, skip, size)),
            Sort::Urgency => {
                let mut found = Vec::new();
                let mut skip = skip;
                for (_, group) in self.index.values(URGENCY) {
                    let group = group & slots;
                    found.extend(slice(&group, skip, size - found.len()));
                    if found.len() == size {
                        break;
                    }
                    skip = skip.saturating_sub(group.len() as usize);
                }
                Ok(found)
            }
            Sort::Fields(fields) => {
                let sorted = self.sort(slots, fields, source, skip.saturating_add(size))?;
                Ok(sorted.into_iter().skip(skip).collect())
            }
        }
    }

    /// Returns the first `limit` slots in the order of the fields.
    fn sort(
        &self,
        slots: &RoaringBitmap,
        fields: &[SortField],
        source: &SortSource<'_, K>,
        limit: usize,
    ) -> Result<Vec<u32>, SortError> {
        let sort_fields = K::LIST.info().map_or(&[][..], |info| info.sort_fields);
        let allowed = [COMMON_SORT_FIELDS, sort_fields].concat();
        if fields.len() > MAX_SORT_FIELDS {
            return Err(SortError::TooManyFields);
        }
        if let Some(unknown) = fields.iter().find(|field| !allowed.contains(&&*field.name)) {
            let field = unknown.name.clone();
            return Err(SortError::UnknownField { field, allowed });
        }
        let mut runs = Vec::new();
        for part in self.order.parts(slots) {
            part.sort(fields, source, &mut runs);
        }
        Ok(merge_runs(&runs, fields, slots, limit))
    }
}

// These functions are not generic, so that they are compiled once, and not for each kind.

/// Returns None if there are no sets.
fn intersection(mut sets: Vec<Cow<'_, RoaringBitmap>>) -> Option<Cow<'_, RoaringBitmap>> {
    sets.sort_by_key(|set| set.len());
    sets.into_iter().reduce(|a, b| Cow::Owned(a.as_ref() & b.as_ref()))
}

/// Returns the slots of a page.
fn slice(slots: &RoaringBitmap, skip: usize, size: usize) -> Vec<u32> {
    match u32::try_from(skip).ok().and_then(|skip| slots.select(skip)) {
        Some(first) => slots.range(first..).take(size).collect(),
        None => Vec::new(),
    }
}

fn remove_range(slots: Cow<'_, RoaringBitmap>, range: impl RangeBounds<u32>) -> Cow<'_, RoaringBitmap> {
    let mut slots = slots.into_owned();
    slots.remove_range(range);
    Cow::Owned(slots)
}
