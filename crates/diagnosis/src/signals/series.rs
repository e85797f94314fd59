//! The points of one signal of one object.

use std::ops::{Deref, RangeBounds};

use jiff::Timestamp;

const MIN_GROWTH: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Point {
    pub time: Timestamp,
    pub value: f64,
}

/// Points, oldest first. Their distance varies, and a gap means that nothing is known.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Series(Vec<Point>);

impl Series {
    pub(super) fn insert(&mut self, point: Point) {
        if self.0.last().is_none_or(|last| last.time < point.time) {
            return self.0.push(point);
        }
        match self.0.binary_search_by_key(&point.time, |known| known.time) {
            Ok(position) => self.0[position] = point,
            Err(position) => self.0.insert(position, point),
        }
    }

    /// Like [`Self::insert`], for a series that is kept. It stays about as long as the window, so
    /// a vector that doubles would stay half empty.
    pub(super) fn insert_compact(&mut self, point: Point) {
        if self.0.len() == self.0.capacity() {
            self.0.reserve_exact(MIN_GROWTH.max(self.0.len() / 8));
        }
        self.insert(point);
    }

    pub(super) fn retain(&mut self, keep: impl Fn(&Point) -> bool) {
        self.0.retain(keep);
    }

    pub fn within(&self, period: impl RangeBounds<Timestamp>) -> Self {
        let points = self.0.iter().filter(|point| period.contains(&point.time));
        Self(points.copied().collect())
    }

    pub fn mean(&self) -> Option<f64> {
        let sum: f64 = self.0.iter().map(|point| point.value).sum();
        (!self.0.is_empty()).then(|| sum / self.0.len() as f64)
    }

    /// Returns the value that this share of the points does not exceed.
    pub fn quantile(&self, share: f64) -> Option<f64> {
        quantile(self.0.iter().map(|point| point.value).collect(), share)
    }
}

pub(crate) fn quantile(mut values: Vec<f64>, share: f64) -> Option<f64> {
    values.sort_unstable_by(f64::total_cmp);
    let last = values.len().checked_sub(1)?;
    values.get((last as f64 * share).round() as usize).copied()
}

impl FromIterator<Point> for Series {
    fn from_iter<I: IntoIterator<Item = Point>>(points: I) -> Self {
        let mut series = Self::default();
        points.into_iter().for_each(|point| series.insert(point));
        series
    }
}

impl Deref for Series {
    type Target = [Point];

    fn deref(&self) -> &[Point] {
        &self.0
    }
}
