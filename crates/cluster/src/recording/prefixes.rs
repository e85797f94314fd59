//! Logs of several containers in one text, in which each line begins with its source.

/// Returns the pod, the container and the rest of a line of `kubectl logs --prefix` or stern.
pub(super) fn split(line: &str) -> Option<(&str, &str, &str)> {
    if let Some(rest) = line.trim_start().strip_prefix("[pod/") {
        let (source, text) = rest.split_once(']')?;
        let (pod, container) = source.split_once('/')?;
        return Some((pod, container, text.strip_prefix(' ').unwrap_or(text)));
    }
    let (pod, rest) = line.split_once(' ')?;
    let (container, text) = rest.split_once(' ')?;
    let is_name = |name: &str| {
        name.starts_with(char::is_lowercase) && name.bytes().all(|c| matches!(c, b'a'..=b'z' | b'0'..=b'9' | b'-'))
    };
    // Kubernetes ends the name of a pod with an ordinal, or with five characters without vowels.
    let (_, suffix) = pod.rsplit_once('-')?;
    let is_generated =
        suffix.parse::<u8>().is_ok() || (suffix.len() == 5 && !suffix.contains(['a', 'e', 'i', 'o', 'u']));
    (is_generated && is_name(pod) && is_name(container)).then_some((pod, container, text))
}
