//! Numbers of incidents, such as `INC-20260923-007`.

use jiff::Timestamp;
use std::collections::HashMap;

/// The last number of each day that is stored or was handed out.
#[derive(Debug, Default)]
pub struct IncidentNumbers(HashMap<String, u32>);

impl IncidentNumbers {
    /// Notes the number of a stored incident.
    pub fn mark_used(&mut self, number: &str) {
        if let Some((day, position)) = number.rsplit_once('-')
            && let Ok(position) = position.parse()
        {
            let last = self.0.entry(day.to_owned()).or_default();
            *last = (*last).max(position);
        }
    }

    /// Returns an unused number of the day.
    pub fn take(&mut self, now: Timestamp) -> String {
        let day = now.strftime("INC-%Y%m%d").to_string();
        let last = self.0.entry(day.clone()).or_default();
        *last = last.saturating_add(1);
        format!("{day}-{last:03}")
    }
}
