//! Lets tests that run at the same time share an API server, which takes seconds of CPU to start.

use std::sync::{Arc, Mutex, PoisonError, Weak};
use tokio::runtime::Runtime;

/// A fixture that the first test starts, and that stops when its last test has ended.
pub(crate) struct Shared<T>(Mutex<Weak<(T, Runtime)>>);

impl<T> Shared<T> {
    pub(crate) const fn new() -> Self {
        Self(Mutex::new(Weak::new()))
    }

    pub(crate) fn run(&self, start: impl Future<Output = T>, test: impl AsyncFnOnce(&T)) {
        let mut running = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let shared = running.upgrade().unwrap_or_else(|| {
            // The tasks of the fixture must outlive the test that starts it.
            let runtime = Runtime::new().unwrap();
            Arc::new((runtime.block_on(start), runtime))
        });
        *running = Arc::downgrade(&shared);
        drop(running);
        let (fixture, runtime) = &*shared;
        runtime.block_on(test(fixture));
    }
}

/// Declares one test for each function, in a module `scenarios`. `$argument` makes the argument of
/// a function from the fixture and the name of the function.
///
/// The threads pass the fixture on, because they take the tests in the order of their names. A
/// leading `#[ignore]` selects another stage than `scenarios`.
macro_rules! scenarios {
    (#[$ignore:meta] $fixture:ty = $start:expr, $argument:expr; $($function:ident),+ $(,)?) => {
        mod scenarios {
            use super::*;

            static FIXTURE: $crate::shared::Shared<$fixture> = $crate::shared::Shared::new();
            $(
                #[$ignore]
                #[test]
                fn $function() {
                    FIXTURE.run($start, async |fixture| {
                        let argument = $argument(fixture, stringify!($function)).await;
                        super::$function(&argument).await;
                    });
                }
            )+
        }
    };
    ($fixture:ty = $($rest:tt)+) => {
        scenarios! { #[ignore = "scenarios: needs etcd and kube-apiserver"] $fixture = $($rest)+ }
    };
}
pub(crate) use scenarios;
