//! Tells which kind of server a text is about. An error without an address still names the client
//! library, and so its protocol.

use std::collections::BTreeSet;

use crate::model::{settings::words, text::has_any};

/// The usual port of each protocol, and the names of its servers and client libraries.
const PROTOCOLS: &[(u16, &str)] = &[
    (389, "ldap|ldap3|openldap"),
    (587, "smtp|smtplib"),
    (1414, "ibmmq|ibm mq|mqexception|mqrc|pymqi"),
    (1433, "mssql|sql client|sql server|sqlserver|tedious"),
    (1521, "godror|ojdbc|ora|oracle|oracledb"),
    (1883, "emqx|mosquitto|mqtt|paho"),
    (2181, "curator|kazoo|zoo keeper|zookeeper"),
    (2379, "etcd|etcdserver"),
    (3306, "maria db|mariadb|my sql|mysql|mysql2|my xql|pymysql"),
    (4222, "jet stream|jetstream|nats"),
    (
        5432,
        "asyncpg|npgsql|pg|pgbouncer|pgx|postgres|postgresql|postgrex|pq|psqlexception|psycopg|psycopg2",
    ),
    (5672, "amqp|amqplib|amqps|bunny|pika|rabbit|rabbitmq"),
    (6379, "ioredis|jedis|lettuce|redis|redisson|redix|valkey"),
    (6650, "pulsar"),
    (7233, "temporal|temporalio"),
    (7687, "neo4j"),
    (8123, "click house|clickhouse"),
    (8200, "hvac|openbao|vault"),
    (8500, "consul"),
    (9042, "cassandra|datastax|gocql|scylla"),
    (9092, "aiokafka|kafka|kafkajs|rdkafka|redpanda|sarama"),
    (9200, "elasticsearch|open search|opensearch"),
    (11211, "dalli|memcache|memcached|pymemcache"),
    (27017, "mongo|mongodb|mongoose|pymongo"),
    (61616, "active mq|activemq|artemis"),
];
/// Pools and mappers that work with each of the relational databases.
const ANY_SQL: &str = "active record|hibernate|hikari|jdbc|knex|prisma|sequelize|sqlalchemy|sqlstate|sqlx|typeorm";
const SQL_PORTS: [u16; 4] = [1433, 1521, 3306, 5432];

/// A set of protocols, each by its usual port.
#[derive(Clone, Debug, Default)]
pub(crate) struct Protocols(BTreeSet<u16>);

impl Protocols {
    pub(crate) fn named_in<'t>(texts: impl IntoIterator<Item = &'t str>) -> Self {
        let all: Vec<String> = texts.into_iter().flat_map(words).collect();
        let named = PROTOCOLS.iter().filter(|(_, names)| has_any(&all, names));
        let ports: BTreeSet<u16> = named.map(|(port, _)| *port).collect();
        if ports.is_empty() && has_any(&all, ANY_SQL) {
            return Self(SQL_PORTS.into());
        }
        Self(ports)
    }

    pub(crate) fn with_ports(mut self, ports: impl IntoIterator<Item = u16>) -> Self {
        let is_known = |port: &u16| PROTOCOLS.iter().any(|(known, _)| known == port);
        self.0.extend(ports.into_iter().filter(is_known));
        self
    }

    pub(crate) fn has_port(&self, port: u16) -> bool {
        self.0.contains(&port)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn are_same_one(&self, other: &Self) -> bool {
        self.0.len() == 1 && self.0 == other.0
    }

    pub(crate) fn overlap(&self, other: &Self) -> bool {
        !self.0.is_disjoint(&other.0)
    }
}

#[cfg(test)]
mod tests {
    use super::Protocols;

    #[test]
    fn libraries_of_one_server_overlap() {
        let of = |text| Protocols::named_in([text]);
        let broker = Protocols::default().with_ports([5672, 15672]);
        assert!(broker.overlap(&of("pika.exceptions.AMQPConnectionError")));
        assert!(of("JedisConnectionException: no pool").overlap(&of("Redis::CannotConnectError")));
        assert!(!broker.overlap(&of("MongoServerSelectionError: Server selection timed out")));
        assert!(of("cannot open the page of the storage").with_ports([8080]).is_empty());
    }
}
