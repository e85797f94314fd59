//! A period that ends now.

use crate::components::text::time::{DAY, HOUR, format_rfc3339};
use opsdeck_api::Query;

/// Replaces `range=24h` in an API path with the matching `from`, because the API has no `range`.
/// Called for each request, so that the period moves on while a page is open. An invalid range
/// stays, so that the API rejects it.
pub(crate) fn resolve_range(path: &str, now: i64) -> String {
    let Some((path, query)) = path.split_once('?').filter(|(_, query)| query.contains("range=")) else {
        return path.to_owned();
    };
    let query = Query::parse(query);
    let range = query.first("range").unwrap_or_default().to_owned();
    let from = parse_range(&range).map_or(range, |seconds| format_rfc3339(now - seconds));
    let query = query.without("range");
    match from.as_str() {
        "" => query.on(path),
        from => query.with("from", from).on(path),
    }
}

fn parse_range(range: &str) -> Option<i64> {
    let (number, unit) = range.split_at_checked(range.len().checked_sub(1)?)?;
    let unit = match unit {
        "h" => HOUR,
        "d" => DAY,
        _ => return None,
    };
    number.parse::<i64>().ok()?.checked_mul(unit)
}

#[cfg(test)]
mod tests {
    use super::resolve_range;

    #[test]
    fn range_moves_with_the_clock() {
        let path = |now| resolve_range("/incidents?range=24h&state=Failed", now);
        assert_eq!(path(1_790_164_800), "/incidents?state=Failed&from=2026-09-22T12:00:00Z");
        assert_eq!(path(1_790_168_400), "/incidents?state=Failed&from=2026-09-22T13:00:00Z");
    }

    #[test]
    fn invalid_range_reaches_the_api() {
        for range in ["soon", "9223372036854775807d"] {
            let path = resolve_range(&format!("/incidents?range={range}"), 0);
            assert_eq!(path, format!("/incidents?from={range}"));
        }
        assert_eq!(resolve_range("/incidents?range=", 0), "/incidents");
    }
}
