//! Shortens the large items of a long list for the pages and the tools of agents.
//!
//! They parse a whole list in the server's memory, and show only the start of each item. The page
//! of an object reads that object by itself, and gets all of it.

use serde_json::Value;

/// Smaller items stay as they are.
pub(super) const MAX_ITEM_BYTES: usize = 16 << 10;
/// More than the name of an object.
const MAX_TEXT_BYTES: usize = 256;
/// The longest key of an annotation.
const MAX_KEY_BYTES: usize = 317;
/// More than any struct within an item has, so that only maps lose entries.
const MAX_MEMBERS: usize = 32;
/// Once an item has this many values, its lists get no further entries.
const MAX_VALUES: usize = 300;

/// Nobody may approve what they cannot see. So an approval request keeps all its entries, and the
/// diff of its fix, which has a limit of its own.
pub(super) fn abbreviate(item: &mut Value, is_approval: bool) {
    if is_approval && item["fixTitle"].is_string() {
        return;
    }
    let mut room = MAX_VALUES;
    for member in item.as_object_mut().into_iter().flat_map(|item| item.values_mut()) {
        shorten(member, is_approval, &mut room);
    }
}

fn shorten(value: &mut Value, keeps_entries: bool, room: &mut usize) {
    *room = room.saturating_sub(1);
    match value {
        Value::String(text) if text.len() > MAX_TEXT_BYTES => {
            text.truncate(text.floor_char_boundary(MAX_TEXT_BYTES));
            text.push('…');
        }
        Value::Array(items) => items.retain_mut(|item| {
            let is_kept = keeps_entries || *room > 0;
            if is_kept {
                shorten(item, keeps_entries, room);
            }
            is_kept
        }),
        Value::Object(members) => {
            let mut count = 0;
            members.retain(|key, _| {
                count += 1;
                keeps_entries || (count <= MAX_MEMBERS && key.len() <= MAX_KEY_BYTES)
            });
            for member in members.values_mut() {
                shorten(member, keeps_entries, room);
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Map, json};

    fn large_item() -> Value {
        let params: Map<_, _> = (0..100).map(|key| (key.to_string(), json!("v"))).collect();
        let steps = vec![json!({"name": "a", "params": params}); 100];
        json!({"description": "é".repeat(50_000), "name": "large", "steps": steps})
    }

    #[test]
    fn large_item_keeps_its_form() {
        let mut item = large_item();
        abbreviate(&mut item, false);
        assert!(item.to_string().len() < MAX_ITEM_BYTES);
        assert_eq!(item["description"], "é".repeat(128) + "…");
        assert_eq!([&item["name"], &item["steps"][0]["name"]], ["large", "a"]);
    }

    #[test]
    fn approval_hides_no_action() {
        let mut item = large_item();
        abbreviate(&mut item, true);
        assert_eq!(item["steps"], large_item()["steps"]);
        let mut with_fix = json!({"fixTitle": "Roll back", "diff": "x".repeat(1000)});
        abbreviate(&mut with_fix, true);
        assert_eq!(with_fix["diff"], "x".repeat(1000));
    }
}
