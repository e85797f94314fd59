//! Looks up the names of levels and fields, in any case.

/// Names with their meanings. Each line needs several lookups, so the names are listed by length.
#[derive(Debug)]
pub(super) struct Names<T>(Vec<Vec<(String, T)>>);

impl<T: Copy> Names<T> {
    pub(super) fn get(&self, name: &str) -> Option<T> {
        let mut entries = self.0.get(name.len())?.iter();
        let (_, meaning) = entries.find(|(listed, _)| listed.eq_ignore_ascii_case(name))?;
        Some(*meaning)
    }
}

impl<T> FromIterator<(String, T)> for Names<T> {
    fn from_iter<I: IntoIterator<Item = (String, T)>>(entries: I) -> Self {
        let mut by_length: Vec<Vec<(String, T)>> = Vec::new();
        for (name, meaning) in entries {
            by_length.resize_with(by_length.len().max(name.len() + 1), Vec::new);
            by_length[name.len()].push((name, meaning));
        }
        Self(by_length)
    }
}
