//! Questions for the user, and output that arrives while one is open.

use super::terminal::printable;
use opsdeck_store::lock;
use std::{
    io::{self, Write as _},
    sync::Mutex,
};
use tokio::task::spawn_blocking;

/// The text that repeats the open question.
static REPETITION: Mutex<Option<String>> = Mutex::new(None);

/// Closes the question, also if its future is dropped.
struct Open;

impl Drop for Open {
    fn drop(&mut self) {
        *lock(&REPETITION) = None;
    }
}

/// Returns whether the user has answered yes. After other output, the question names its `subject`.
pub(super) async fn ask(question: &str, subject: &str) -> bool {
    let _open = Open;
    *lock(&REPETITION) = Some(printable(&format!("{subject}: {question} [y/N] ")));
    let _ = write!(io::stderr(), "{question} [y/N] ");
    let answer = spawn_blocking(|| io::stdin().lines().next()).await;
    let answer = answer.ok().flatten().and_then(Result::ok).unwrap_or_default();
    ["y", "yes"].contains(&answer.trim().to_lowercase().as_str())
}

/// Calls `print`, and repeats an open question. The old line stays, because it can show typed keys.
pub(super) fn interject<T>(print: impl FnOnce() -> T) -> T {
    let Some(question) = lock(&REPETITION).clone() else {
        return print();
    };
    let _ = writeln!(io::stderr());
    let result = print();
    let _ = write!(io::stderr(), "{question}");
    result
}
