//! Objects grouped by a key.

use std::hash::Hash;

use foldhash::{HashMap, HashMapExt as _};

/// Objects grouped by a key. All groups share one list, because most of them have one object.
#[derive(Debug)]
pub(crate) struct Groups<K, T> {
    numbers: HashMap<K, usize>,
    /// The end of each group in `objects`. The next group begins there.
    ends: Vec<usize>,
    objects: Vec<T>,
}

impl<K: Hash + Eq, T> Groups<K, T> {
    pub(crate) fn new(objects: impl Iterator<Item = (K, T)>) -> Self {
        let mut numbers: HashMap<K, usize> = HashMap::with_capacity(objects.size_hint().0);
        let mut numbered: Vec<(usize, T)> = objects
            .map(|(key, object)| {
                let next = numbers.len();
                (*numbers.entry(key).or_insert(next), object)
            })
            .collect();
        numbered.sort_by_key(|(number, _)| *number);
        let mut ends = vec![0; numbers.len()];
        for (position, (number, _)) in numbered.iter().enumerate() {
            ends[*number] = position + 1;
        }
        let objects = numbered.into_iter().map(|(_, object)| object).collect();
        Self { numbers, ends, objects }
    }

    /// Sorts the objects of each group.
    pub(crate) fn sort_by_key<S: Ord>(mut self, key: impl Fn(&T) -> S) -> Self {
        let mut start = 0;
        for end in &self.ends {
            self.objects[start..*end].sort_by_key(&key);
            start = *end;
        }
        self
    }

    pub(crate) fn get(&self, key: &K) -> &[T] {
        let Some(number) = self.numbers.get(key) else {
            return &[];
        };
        let start = number.checked_sub(1).map_or(0, |previous| self.ends[previous]);
        &self.objects[start..self.ends[*number]]
    }
}

#[cfg(test)]
mod tests {
    use super::Groups;

    #[test]
    fn objects_are_grouped_by_key() {
        let objects = [("b", 3), ("a", 1), ("b", 2), ("c", 5), ("b", 4)];
        let groups = Groups::new(objects.into_iter()).sort_by_key(|number| *number);
        assert_eq!(groups.get(&"a"), [1]);
        assert_eq!(groups.get(&"b"), [2, 3, 4]);
        assert_eq!(groups.get(&"c"), [5]);
        assert!(groups.get(&"d").is_empty());
    }
}
