//! The HTTP server of the stand-ins.

use axum::Router;
use std::{net::TcpListener, thread};
use tokio::{runtime, sync::oneshot};

/// Stops the server when it is dropped.
pub(crate) type Stop = oneshot::Sender<()>;

pub(crate) fn serve(listener: TcpListener, router: Router) -> (Stop, impl Future<Output = ()> + Send) {
    listener.set_nonblocking(true).unwrap();
    let (stop, stopped) = oneshot::channel();
    let server = async move {
        let listener = tokio::net::TcpListener::from_std(listener).unwrap();
        let serving = tokio::spawn(axum::serve(listener, router).into_future());
        stopped.await.ok();
        serving.abort();
    };
    (stop, server)
}

pub(crate) fn run_in_thread(server: impl Future<Output = ()> + Send + 'static) {
    let runtime = || runtime::Builder::new_current_thread().enable_all().build().unwrap();
    thread::spawn(move || runtime().block_on(server));
}
