//! Numbers of incidents, such as `INC-20260923-007`.

use jiff::Timestamp;
use std::collections::{HashMap, HashSet};

/// Anybody can put the highest possible number on an Issue, so higher ones are only skipped.
const MAX_CONTINUED: u32 = 999_999;

/// The last number of each day that is stored or was handed out.
#[derive(Debug, Default)]
pub struct IncidentNumbers {
    last: HashMap<String, u32>,
    skipped: HashSet<String>,
}

impl IncidentNumbers {
    /// Notes the number of a stored incident.
    pub fn mark_used(&mut self, number: &str) {
        if let Some((day, position)) = number.rsplit_once('-')
            && let Ok(position) = position.parse()
        {
            if position > MAX_CONTINUED {
                self.skipped.insert(number.to_owned());
                return;
            }
            let last = self.last.entry(day.to_owned()).or_default();
            *last = (*last).max(position);
        }
    }

    /// Returns an unused number of the day.
    pub fn take(&mut self, now: Timestamp) -> String {
        let day = now.strftime("INC-%Y%m%d").to_string();
        let last = self.last.entry(day.clone()).or_default();
        loop {
            *last = last.wrapping_add(1);
            let number = format!("{day}-{last:03}");
            if !self.skipped.contains(&number) {
                return number;
            }
        }
    }
}
