//! Masks personal data in the texts that a language model gets.

use crate::MASK;
use regex::{Captures, Regex};
use std::{
    hash::{BuildHasher as _, Hash, RandomState},
    net::{IpAddr, Ipv6Addr},
    sync::{LazyLock, OnceLock},
};

/// URLs have `%40` for the at sign. The first alternative keeps the host of `scheme://user@host`.
static EMAIL: LazyLock<Regex> =
    LazyLock::new(|| regex(r"://[\w:*.+-]*@|(?P<user>\w[\w.%+'-]*)(?:@|%40)(?P<domain>(?:[\w-]+\.)+\p{L}{2,})"));
/// Also matches longer sequences, such as OIDs, so that no part of them counts as an address.
static IPV4: LazyLock<Regex> = LazyLock::new(|| regex(r"[0-9]+(?:\.[0-9]+){3,}"));
/// Matches whole words, so that `d::ba` in `std::bad_alloc` does not count as an address.
static IPV6: LazyLock<Regex> = LazyLock::new(|| regex(r"[0-9A-Za-z_]*(?::[0-9A-Za-z_]*){2,}"));

/// One setting for the process, so that no path to a model can lack it.
static INSTALLED: OnceLock<Scrubber> = OnceLock::new();

/// Masks e-mail addresses, IP addresses and the patterns of the installed [`Scrubber`].
pub fn for_model(text: &str) -> String {
    INSTALLED.get_or_init(Scrubber::default).scrub(text)
}

#[derive(Debug, Default)]
pub struct Scrubber {
    keeps_addresses: bool,
    patterns: Vec<Regex>,
    /// Without a secret key, trying all addresses would reveal the one behind a placeholder.
    key: RandomState,
}

impl Scrubber {
    /// Takes regular expressions that are separated by commas or line feeds.
    pub fn new(patterns: &str, keeps_addresses: bool) -> Result<Self, String> {
        // A pattern can be the secret itself, so the error has only the reason.
        let compile = |(pattern, number): (&str, usize)| match Regex::new(pattern) {
            Ok(regex) => Ok(regex),
            Err(error) => {
                let error = error.to_string();
                let reason = error.rsplit("error: ").next().unwrap_or_default();
                Err(format!("pattern {number} is invalid: {reason}"))
            }
        };
        let patterns = patterns.lines().flat_map(split).zip(1..).map(compile);
        Ok(Self {
            keeps_addresses,
            patterns: patterns.collect::<Result<_, _>>()?,
            key: RandomState::new(),
        })
    }

    /// Configures [`for_model`]. Has no effect after the first call of either function.
    pub fn install(self) {
        let _ = INSTALLED.set(self);
    }

    pub fn scrub(&self, text: &str) -> String {
        let text = self.patterns.iter().fold(text.to_owned(), |text, pattern| {
            replace(pattern, &text, |found| (!found[0].is_empty()).then(|| MASK.to_owned()))
        });
        if self.keeps_addresses {
            return text;
        }
        let text = replace(&EMAIL, &text, |found| {
            let address = format!("{}@{}", found.name("user")?.as_str(), &found["domain"]);
            Some(self.placeholder("email", address.to_lowercase()))
        });
        let text = replace(&IPV4, &text, |found| self.mask_ipv4(&found[0]));
        replace(&IPV6, &text, |found| self.mask_ipv6(&found[0]))
    }

    /// tcpdump and BSD write the port after another dot.
    fn mask_ipv4(&self, word: &str) -> Option<String> {
        let ends = [word.len(), word.rfind('.')?];
        (ends.into_iter()).find_map(|end| Some(self.mask_ip(word[..end].parse().ok()?)? + &word[end..]))
    }

    /// The word can have a label before the address, and a port or a colon after it.
    fn mask_ipv6(&self, word: &str) -> Option<String> {
        let (start, end) = (word.find(':')? + 1, word.rfind(':')?);
        let ranges = [0..word.len(), 0..end, start..word.len(), start..end];
        ranges.into_iter().find_map(|range| {
            let text = word.get(range.clone())?;
            // Paths in source code, such as `Face::add`, have no digit.
            let address: Ipv6Addr = text.parse().ok().filter(|_| text.contains(char::is_numeric))?;
            // Node.js appends the port without brackets, as in `:::80` and `::1:5432`.
            let masked = (address.to_bits() > u128::from(u32::MAX)).then(|| self.mask_ip(address.into()))??;
            Some(format!("{}{masked}{}", &word[..range.start], &word[range.end..]))
        })
    }

    /// `127.0.0.1` and `0.0.0.0` identify nobody, and often are the cause of a failure.
    fn mask_ip(&self, address: IpAddr) -> Option<String> {
        (!address.is_loopback() && !address.is_unspecified()).then(|| self.placeholder("ip", address))
    }

    fn placeholder(&self, kind: &str, address: impl Hash) -> String {
        format!("[{kind}-{:06x}]", self.key.hash_one(address) & 0xff_ffff)
    }
}

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the patterns are tested")
}

fn replace(regex: &Regex, text: &str, mask: impl Fn(&Captures<'_>) -> Option<String>) -> String {
    let replacement = |found: &Captures<'_>| mask(found).unwrap_or_else(|| found[0].to_owned());
    regex.replace_all(text, replacement).into_owned()
}

/// Splits at commas, except escaped ones and those in brackets, as in `\d{2,4}`.
fn split(line: &str) -> impl Iterator<Item = &str> {
    let (mut depth, mut is_class, mut is_escaped) = (0_usize, false, false);
    let parts = line.split(move |character| {
        match character {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = true,
            '[' | ']' => is_class = character == '[',
            _ if is_class => {}
            '(' | '{' => depth += 1,
            ')' | '}' => depth = depth.saturating_sub(1),
            _ => return character == ',' && depth == 0,
        }
        false
    });
    parts.map(str::trim).filter(|part| !part.is_empty())
}
