//! The limit for the retries of a write after conflicts.

use std::time::Duration;
use tokio::time::Instant;

const CONFLICT_RETRY_TIMEOUT: Duration = Duration::from_secs(5);
/// With a slow API server or watch, one attempt can take the whole time.
const MIN_RETRIES: u32 = 3;

/// Counts the retries of one write, and their time.
#[derive(Debug)]
pub struct ConflictRetries {
    started: Instant,
    count: u32,
}

impl ConflictRetries {
    pub fn start() -> Self {
        Self {
            started: Instant::now(),
            count: 0,
        }
    }

    /// Counts a conflict. Returns false if the conflict is to be reported instead of retried.
    pub fn try_again(&mut self) -> bool {
        self.count = self.count.saturating_add(1);
        self.count <= MIN_RETRIES || self.started.elapsed() < CONFLICT_RETRY_TIMEOUT
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::advance;

    #[tokio::test(start_paused = true)]
    async fn retries_need_both_limits_to_end() {
        for (seconds_per_attempt, expected) in [(1, 4), (6, 3)] {
            let (mut retries, mut count) = (ConflictRetries::start(), 0);
            loop {
                advance(Duration::from_secs(seconds_per_attempt)).await;
                if !retries.try_again() {
                    break;
                }
                count += 1;
            }
            assert_eq!(count, expected);
        }
    }
}
