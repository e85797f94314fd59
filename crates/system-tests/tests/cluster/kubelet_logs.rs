//! The endpoint of a simulated kubelet from which the API server reads logs.

use crate::{connection::tls_acceptor, testbed::TestCluster};
use http::StatusCode;
use std::{io, str::FromStr};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader},
    net::TcpListener,
};

/// A log, or the status and the text of an error.
pub(crate) type Response = Result<String, (StatusCode, String)>;

/// Passes the head of each request to `respond`. Returns the port.
pub(crate) async fn serve(cluster: &TestCluster, respond: impl Fn(&str) -> Response + Clone + Send + 'static) -> u16 {
    let (acceptor, listener) = (tls_acceptor(cluster), TcpListener::bind("127.0.0.1:0").await.unwrap());
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        while let Ok((connection, _)) = listener.accept().await {
            let (connection, respond) = (acceptor.accept(connection), respond.clone());
            tokio::spawn(async move {
                let (mut connection, mut head) = (BufReader::new(connection.await?), String::new());
                while connection.read_line(&mut head).await? > "\r\n".len() {}
                let (status, log) = respond(&head).map_or_else(|error| error, |log| (StatusCode::OK, log));
                let length = log.len();
                let response =
                    format!("HTTP/1.1 {status}\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n{log}");
                connection.write_all(response.as_bytes()).await?;
                connection.shutdown().await?;
                io::Result::Ok(())
            });
        }
    });
    port
}

/// Returns a query parameter of a request.
pub(crate) fn parameter<T: FromStr>(request: &str, name: &str) -> Option<T> {
    let value = request.split_once(&format!("{name}="))?.1.split(['&', ' ']).next()?;
    value.replace("%3A", ":").parse().ok()
}
