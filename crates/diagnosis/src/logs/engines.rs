//! The kinds of databases, with their ports, images and errors.

/// A kind of database.
pub(crate) struct Engine {
    pub port: i32,
    /// Names of its images, without registry and tag.
    pub images: &'static [&'static str],
    /// Texts in its errors and in those of its drivers, in lower case.
    pub texts: &'static [&'static str],
}

pub(crate) const ENGINES: &[Engine] = &[
    Engine::new(
        3306,
        &["mysql", "mariadb", "percona"],
        &[
            "mysql",
            "mariadb",
            "innodb",
            "1040",
            "read-only option",
            "access denied for user",
        ],
    ),
    Engine::new(
        5432,
        &["postgres", "postgresql", "postgis", "timescaledb"],
        &[
            "postgres",
            "psycopg",
            "pq:",
            "too many clients",
            "connection slots",
            "read-only transaction",
        ],
    ),
    Engine::new(
        6379,
        &["redis", "valkey"],
        &[
            "redis",
            "max number of clients",
            "readonly you",
            "oom command",
            "noreplicas",
            "misconf ",
            "no permissions to",
            "wrong kind of value",
            "timeout reading from socket",
        ],
    ),
    Engine::new(27017, &["mongo", "mongodb"], &["mongo", "notwritableprimary"]),
    Engine::new(1433, &[], &["sql server"]),
    Engine::new(1521, &[], &["ora-0"]),
    Engine::new(9042, &["cassandra"], &["cassandra"]),
    Engine::new(9200, &["elasticsearch", "opensearch"], &["elasticsearch", "opensearch"]),
    Engine::new(26257, &["cockroach"], &["cockroach"]),
];

impl Engine {
    const fn new(port: i32, images: &'static [&'static str], texts: &'static [&'static str]) -> Self {
        Self { port, images, texts }
    }
}

/// Returns whether a line contains an address with the port of a database.
pub(super) fn names_port(line: &str) -> bool {
    ENGINES.iter().any(|engine| line.contains(&format!(":{}", engine.port)))
}
