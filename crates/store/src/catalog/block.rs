//! Speeds up the queries that read every row: searches, sorts by a column, and reports.
//!
//! Rows are scattered over the heap, so a scan of them mostly waits for memory. A table is
//! therefore divided into blocks of neighboring slots. The first query that needs it makes a block
//! keep a compact form of its rows: their trigrams, their order, or a copy of their facts. Each
//! form is computed from the rows of the block alone. Any write to a row replaces its block with an
//! empty one, so nothing is ever outdated, and the next query reads only that block's rows again.

use super::{
    row::{Facts, Row},
    runs::{Run, sorted_run},
    sort::{SortField, SortKeys, SortSource},
    trigrams::Trigrams,
};
use crate::lock;
use roaring::RoaringBitmap;
use std::{
    any::Any,
    fmt,
    ops::RangeInclusive,
    sync::{Arc, Mutex, OnceLock},
};

/// A block has the slots that differ only in this many bits: usually 64 to 1 024 rows. The tests
/// have few rows, which must span several blocks too.
const SLOT_BITS: u32 = if cfg!(test) { 6 } else { 12 };
/// A query that selects fewer than one in so many rows of a block reads them directly.
const SPARSE: usize = 8;

#[derive(Default)]
pub(super) struct Block {
    pub(super) len: usize,
    /// Of the rows as they are, and of their redacted versions.
    forms: [Forms; 2],
}

#[derive(Default)]
struct Forms {
    trigrams: OnceLock<Trigrams>,
    sorted: Mutex<Option<Arc<Sorted>>>,
    /// A `Vec<Packed<K, F>>`. All rows of a table have the same type of facts.
    facts: OnceLock<Box<dyn Any + Send + Sync>>,
}

/// The last order that was asked for.
struct Sorted {
    fields: Vec<SortField>,
    names: Arc<str>,
    run: Run,
    /// The rows that are not in `run`, because their keys can depend on the caller.
    others: Vec<u32>,
}

struct Packed<K, F> {
    slot: u32,
    row: Arc<Row<K>>,
    object: Arc<K>,
    facts: F,
}

/// A row with its object and its facts, which can be used without reading the row.
pub(super) type WithFacts<'a, K, F> = (&'a Row<K>, &'a K, &'a F);

/// The selected rows of one block.
pub(super) struct Part<'a, K> {
    rows: &'a imbl::OrdMap<u32, Arc<Row<K>>>,
    is_redacted: bool,
    range: RangeInclusive<u32>,
    selected: &'a RoaringBitmap,
    is_whole: bool,
    /// None if few rows are selected.
    forms: Option<&'a Forms>,
}

/// Returns the number of the block that has a slot.
pub(super) fn number_of(slot: u32) -> u32 {
    slot >> SLOT_BITS
}

impl Block {
    pub(super) fn new(len: usize) -> Self {
        Self { len, ..Self::default() }
    }
}

impl fmt::Debug for Block {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Block").field("len", &self.len).finish_non_exhaustive()
    }
}

// === impl Part ===

impl<'a, K: Clone + 'static> Part<'a, K> {
    /// Returns None if no row of the block is selected.
    pub(super) fn new(
        rows: &'a imbl::OrdMap<u32, Arc<Row<K>>>,
        is_redacted: bool,
        (number, block): (u32, &'a Block),
        selected: &'a RoaringBitmap,
    ) -> Option<Self> {
        let first = number << SLOT_BITS;
        let range = first..=first | ((1 << SLOT_BITS) - 1);
        let count = selected.range_cardinality(range.clone()) as usize;
        (count > 0).then(|| Self {
            rows,
            is_redacted,
            range,
            selected,
            is_whole: count == block.len,
            forms: (count * SPARSE >= block.len).then(|| &block.forms[usize::from(is_redacted)]),
        })
    }

    /// Returns the slots of the rows that contain all words. `words` has them with their
    /// [`Trigrams::of_words`].
    pub(super) fn containing(&self, (words, trigrams): (&[String], &[usize])) -> Vec<u32> {
        let mut slots = match self.forms {
            None => self.selected.range(self.range.clone()).collect(),
            Some(forms) => {
                let build = || Trigrams::new(self.all_rows().map(|(slot, row)| (slot, row.text())).collect());
                forms.trigrams.get_or_init(build).candidates(trigrams)
            }
        };
        slots.retain(|slot| self.has(*slot) && self.row(*slot).is_some_and(|row| row.contains_all(words)));
        slots
    }

    /// Adds runs that together have all selected rows. They can have other rows too.
    pub(super) fn sort(&self, fields: &[SortField], source: &SortSource<'_, K>, runs: &mut Vec<Run>) {
        let names = source.names(fields);
        let mut unsorted = match self.forms {
            None => self.selected.range(self.range.clone()).collect(),
            Some(forms) => {
                let last = lock(&forms.sorted).clone();
                let last = last.filter(|last| last.fields == fields && last.names == names);
                let sorted = last.unwrap_or_else(|| Arc::new(self.sort_all(fields, source, &names)));
                *lock(&forms.sorted) = Some(sorted.clone());
                runs.push(sorted.run.clone());
                sorted.others.clone()
            }
        };
        unsorted.retain(|slot| self.has(*slot));
        let keyed = |slot| Some((source.keys_of(self.row(slot)?, fields, &names), slot));
        if !unsorted.is_empty() {
            runs.push(sorted_run(unsorted.into_iter().filter_map(keyed).collect(), fields));
        }
    }

    fn sort_all(&self, fields: &[SortField], source: &SortSource<'_, K>, names: &Arc<str>) -> Sorted {
        let (mut keyed, mut others) = (Vec::<(SortKeys, u32)>::new(), Vec::new());
        for (slot, row) in self.all_rows() {
            if (source.can_differ)(row) {
                others.push(slot);
            } else {
                keyed.push((source.keys_of(row, fields, names), slot));
            }
        }
        Sorted {
            fields: fields.to_vec(),
            names: names.clone(),
            run: sorted_run(keyed, fields),
            others,
        }
    }

    /// Returns the selected rows in the order of the table.
    pub(super) fn facts<F: Clone + Send + Sync + 'static>(
        self,
        read: fn(&Facts) -> Option<&F>,
    ) -> Vec<WithFacts<'a, K, F>>
    where
        K: Send + Sync,
    {
        let pack = || -> Box<dyn Any + Send + Sync> {
            let packed = self.all_rows().filter_map(|(slot, row)| {
                Some(Packed {
                    slot,
                    row: row.clone(),
                    object: row.object.clone(),
                    facts: read(&row.facts)?.clone(),
                })
            });
            let mut packed: Vec<_> = packed.collect();
            packed.shrink_to_fit();
            Box::new(packed)
        };
        let packed = (self.forms).and_then(|forms| forms.facts.get_or_init(pack).downcast_ref::<Vec<Packed<K, F>>>());
        if let Some(packed) = packed {
            let selected = packed.iter().filter(|it| self.has(it.slot));
            return selected.map(|it| (&*it.row, &*it.object, &it.facts)).collect();
        }
        let rows = self
            .selected
            .range(self.range.clone())
            .filter_map(|slot| self.row(slot));
        rows.filter_map(|row| Some((&**row, &*row.object, read(&row.facts)?)))
            .collect()
    }

    fn has(&self, slot: u32) -> bool {
        self.is_whole || self.selected.contains(slot)
    }

    fn row(&self, slot: u32) -> Option<&'a Arc<Row<K>>> {
        self.rows.get(&slot).map(|row| self.version(row))
    }

    /// Also returns the rows that are not selected, because the forms are shared by all callers.
    fn all_rows(&self) -> impl Iterator<Item = (u32, &'a Arc<Row<K>>)> {
        (self.rows.range(self.range.clone())).map(|(slot, row)| (*slot, self.version(row)))
    }

    fn version(&self, row: &'a Arc<Row<K>>) -> &'a Arc<Row<K>> {
        if self.is_redacted { row.redacted() } else { row }
    }
}
