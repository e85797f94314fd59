//! Tells which texts can contain a word, without reading them.
//!
//! A text can contain a word only if it has each of the word's trigrams, which are three bytes in a
//! row. Trigrams are hashed into buckets, and each bucket has one bit for each text.

/// Takes 128 bytes for each text. One of 200 bytes is in less than a fifth of the buckets.
const BUCKET_BITS: u32 = 10;

pub(super) struct Trigrams {
    slots: Box<[u32]>,
    /// The bits of each bucket, padded to whole words.
    bits: Box<[u64]>,
}

impl Trigrams {
    pub(super) fn new(texts: Vec<(u32, &str)>) -> Self {
        let width = texts.len().div_ceil(64);
        let mut bits = vec![0; width << BUCKET_BITS];
        for (position, (_, text)) in texts.iter().enumerate() {
            for bucket in buckets(text) {
                bits[bucket * width + position / 64] |= 1 << (position % 64);
            }
        }
        Self {
            slots: texts.iter().map(|(slot, _)| *slot).collect(),
            bits: bits.into(),
        }
    }

    /// Returns the buckets of words, each once.
    pub(super) fn of_words(words: &[String]) -> Vec<usize> {
        let mut all: Vec<_> = words.iter().flat_map(|word| buckets(word)).collect();
        all.sort_unstable();
        all.dedup();
        all
    }

    /// Returns the slots of the texts that are in all buckets.
    pub(super) fn candidates(&self, buckets: &[usize]) -> Vec<u32> {
        let (width, mut found) = (self.slots.len().div_ceil(64), Vec::new());
        for (word, slots) in self.slots.chunks(64).enumerate() {
            let words = buckets.iter().map(|bucket| self.bits[bucket * width + word]);
            let mut bits = words.fold(u64::MAX, |all, bits| all & bits);
            while let Some(slot) = slots.get(bits.trailing_zeros() as usize) {
                found.push(*slot);
                bits &= bits - 1;
            }
        }
        found
    }
}

fn buckets(text: &str) -> impl Iterator<Item = usize> {
    /// 2³² divided by the golden ratio, which spreads similar numbers evenly.
    const FACTOR: u32 = 0x9e37_79b9;
    let trigrams = text.as_bytes().array_windows();
    trigrams.map(|&[a, b, c]| (u32::from_le_bytes([a, b, c, 0]).wrapping_mul(FACTOR) >> (32 - BUCKET_BITS)) as usize)
}

#[cfg(test)]
mod tests {
    use super::Trigrams;
    use proptest::prelude::*;

    fn candidates(texts: &[String], word: &str) -> Vec<u32> {
        let trigrams = Trigrams::new((0..).zip(texts.iter().map(String::as_str)).collect());
        trigrams.candidates(&Trigrams::of_words(&[word.into()]))
    }

    proptest! {
        #[test]
        fn matching_texts_are_candidates(
            texts in prop::collection::vec("[abcé ]{0,12}", 0..200),
            word in "[abcé]{1,5}",
        ) {
            let found = candidates(&texts, &word);
            prop_assert!(found.is_sorted());
            for (slot, text) in (0..).zip(&texts) {
                prop_assert!(!text.contains(&word) || found.contains(&slot));
            }
        }
    }

    #[test]
    fn other_texts_are_no_candidates() {
        let texts = Vec::from_iter((0..130).map(|number| format!("checkout-{number}: out of memory")));
        assert_eq!(candidates(&texts, "out-129:"), [129]);
        assert_eq!(candidates(&texts, "orders"), [0; 0]);
    }
}
