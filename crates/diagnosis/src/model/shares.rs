//! Divides a limit between namespaces, so that one tenant cannot displace the others.
//!
//! Callers list their items with the most important first. The namespace that has used the least
//! gets the next turn, so the room that one namespace does not need goes to the others.

use std::collections::HashMap;

/// Puts the first item of each namespace before the second one of any.
pub fn take_turns<T>(items: Vec<T>, namespace: impl Fn(&T) -> &str) -> Vec<T> {
    let turns = turns(items.iter().map(|item| (namespace(item), 1)));
    let mut items = Vec::from_iter(items.into_iter().map(Some));
    turns.filter_map(|(position, _)| items[position].take()).collect()
}

/// Removes and returns the items that get no turn within `limit`. The order stays. `claim` returns
/// the namespace and the size of an item.
pub fn remove_excess<T>(items: &mut Vec<T>, limit: usize, claim: impl Fn(&T) -> (&str, usize)) -> Vec<T> {
    let (mut is_excess, mut used) = (vec![false; items.len()], 0);
    for (position, size) in turns(items.iter().map(claim)) {
        used += size;
        is_excess[position] = used > limit;
    }
    let mut is_excess = is_excess.into_iter();
    items.extract_if(.., |_| is_excess.next() == Some(true)).collect()
}

/// Returns the position and the size of each claim, in the order of the turns.
fn turns<'a>(claims: impl Iterator<Item = (&'a str, usize)>) -> std::vec::IntoIter<(usize, usize)> {
    let (mut used, mut totals, mut turns) = (HashMap::<_, usize>::new(), Vec::new(), Vec::new());
    for (position, (namespace, size)) in claims.enumerate() {
        let total = used.entry(namespace).or_default();
        *total += size;
        totals.push(*total);
        turns.push((position, size));
    }
    turns.sort_by_key(|(position, _)| totals[*position]);
    turns.into_iter()
}
