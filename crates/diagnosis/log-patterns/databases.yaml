# Databases, caches and brokers.
# developers/recipes.md#add-a-log-pattern describes the keys.

- id: database-admits-no-client
  any: ["no pg_hba.conf entry", "pg_hba.conf rejects"]
  cause: DatabaseAuthenticationFailed
  reason: The database has no rule that admits this client.
  advice: >-
    Turn on TLS in the client if the error says "no encryption". If this has worked before, find out
    what has changed, and do not widen any rights. Add an entry to pg_hba.conf only if the client is
    new.
  pt-BR:
    reason: O banco de dados não tem regra que admita este cliente.
    advice: >-
      Ative o TLS no cliente se o erro disser "no encryption". Se isso já funcionou, descubra o que
      mudou e não amplie nenhuma permissão. Adicione uma entrada ao pg_hba.conf somente se o cliente
      for novo.
  matches:
    - 'FATAL:  no pg_hba.conf entry for host "10.42.0.7", user "shop", database "shop", no encryption'
    - 'FATAL:  pg_hba.conf rejects connection for host "10.42.0.7", user "shop", database "shop", no encryption'

- id: database-login-refused
  any:
    - "access denied for user"
    - "is not allowed to connect to this m*"
    - "public key retrieval is not allowed"
    - "password authentication failed"
    - "no password supplied"
    - "no password was provided"
    - "login failed for user"
    - "ora-01017"
    - "wrongpass"
    - "noauth authentication required"
    - "noauth hello"
    - "without any password configured"
    - "mongoservererror: authentication failed"
    - "mongoauthenticationexception"
    - "(authenticationfailed)"
    - "'codename': 'authenticationfailed'"
    - "access_refused"
    - 'fatal:  role "'
  cause: DatabaseAuthenticationFailed
  reason: The database refuses the user or password.
  adviser: login
  pt-BR:
    reason: O banco de dados recusa o usuário ou a senha.
  matches:
    - "ERROR 1045 (28000): Access denied for user 'shop'@'10.42.0.7' (using password: YES)"
    - "ERROR 1130 (HY000): Host '10.42.0.7' is not allowed to connect to this MariaDB server"
    - "java.sql.SQLNonTransientConnectionException: Public Key Retrieval is not allowed"
    - 'FATAL:  password authentication failed for user "shop"'
    - "psycopg2.OperationalError: fe_sendauth: no password supplied"
    - "PSQLException: The server requested SCRAM-based authentication, but no password was provided."
    - "SqlException (0x80131904): Login failed for user 'sa'."
    - "ORA-01017: invalid username/password; logon denied"
    - WRONGPASS invalid username-password pair or user is disabled.
    - "ReplyError: NOAUTH Authentication required."
    - NOAUTH HELLO must be called with the client already authenticated
    - ERR AUTH <password> called without any password configured for the default user.
    - "MongoServerError: Authentication failed."
    - "MongoDB.Driver.MongoAuthenticationException: Unable to authenticate using sasl protocol mechanism SCRAM-SHA-1."
    - (AuthenticationFailed) Authentication failed.
    - "pymongo.errors.OperationFailure: Authentication failed., full error: {'code': 18, 'codeName': 'AuthenticationFailed'}"
    - ACCESS_REFUSED - Login was refused using authentication mechanism PLAIN.
    - 'FATAL:  role "shop" does not exist'

- id: pool-exhausted
  any:
    - "connection is not available, request timed out"
    - "connectionacquiretimeouterror"
    - "timeout acquiring a connection"
    - "queuepool limit of size"
    - "prior to obtaining a connection from the pool"
    - "connection pool has been exhausted"
  cause: DatabaseConnectionsExhausted
  reason: Its connection pool has no free connection.
  advice: Look for slow queries and leaked connections, or increase the pool size.
  pt-BR:
    reason: Seu pool de conexões não tem conexão livre.
    advice: Procure consultas lentas e conexões não devolvidas ou aumente o pool.
  matches:
    - HikariPool-1 - Connection is not available, request timed out after 30000ms.
    - "SequelizeConnectionAcquireTimeoutError: Operation timeout"
    - "KnexTimeoutError: Knex: Timeout acquiring a connection. The pool is probably full."
    - "sqlalchemy.exc.TimeoutError: QueuePool limit of size 5 overflow 10 reached"
    - Timeout expired. The timeout period elapsed prior to obtaining a connection from the pool.
    - The connection pool has been exhausted, either raise 'Max Pool Size' (currently 100) or 'Timeout'

- id: database-connections-exhausted
  any:
    - "too many connections"
    - "max_user_connections"
    - "too many clients already"
    - "remaining connection slots are reserved"
    - "max number of clients reached"
    - "no more connections allowed"
    - "ora-00018"
    - "ora-00020"
  cause: DatabaseConnectionsExhausted
  blames: database
  reason: The database has no free connection.
  advice: >-
    Close idle connections, shrink the clients' pools, or raise the database's connection limit.
  pt-BR:
    reason: O banco de dados não tem conexão livre.
    advice: >-
      Feche as conexões ociosas, reduza os pools dos clientes ou aumente o limite do banco de dados.
  matches:
    - "ERROR 1040 (HY000): Too many connections"
    - "ERROR 1203 (42000): User shop already has more than 'max_user_connections' active connections"
    - "FATAL:  sorry, too many clients already"
    - "FATAL:  remaining connection slots are reserved for non-replication superuser connections"
    - ERR max number of clients reached
    - "ERROR: no more connections allowed (max_client_conn)"
    - "ORA-00018: maximum number of sessions exceeded"
    - "ORA-00020: maximum number of processes (300) exceeded"

- id: redis-memory-full
  any: ["oom command not allowed"]
  cause: DatabaseReadOnly
  blames: database
  title: database memory is full
  reason: The database refuses to write, because its memory is full.
  advice: >-
    Raise maxmemory, and the memory limit with it. If Redis holds a queue, check that its consumers
    run. Setting an eviction policy or deleting keys loses data, such as queued jobs, and suits only
    a cache.
  pt-BR:
    reason: O banco de dados recusa gravações, porque sua memória está cheia.
    advice: >-
      Aumente maxmemory e, com ele, o limite de memória. Se o Redis guarda uma fila, verifique se os
      consumidores estão em execução. Definir uma política de remoção ou excluir chaves perde dados,
      como tarefas na fila, e só serve para um cache.
  matches:
    - OOM command not allowed when used memory > 'maxmemory'.

- id: redis-cannot-save
  any: ["misconf redis is configured to save"]
  cause: DatabaseReadOnly
  blames: database
  reason: The database refuses to write, because it cannot save its data.
  advice: >-
    Check the free space and the permissions of the Redis data directory. The Redis log names the
    error.
  pt-BR:
    reason: O banco de dados recusa gravações, porque não consegue salvar seus dados.
    advice: >-
      Verifique o espaço livre e as permissões do diretório de dados. O log dele indica o erro.
  matches:
    - MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk.

- id: redis-lacks-replicas
  any: ["not enough good replicas to write"]
  cause: DatabaseReadOnly
  blames: database
  reason: The database refuses to write, because too few of its replicas are connected.
  advice: Restore the Redis replicas. Lowering min-replicas-to-write can lose writes in a failover.
  pt-BR:
    reason: O banco de dados recusa gravações, porque há poucas réplicas conectadas.
    advice: >-
      Restaure as réplicas do Redis. Reduzir min-replicas-to-write pode perder gravações em um
      failover.
  matches:
    - NOREPLICAS Not enough good replicas to write.

- id: redis-replica-read-only
  any: ["readonly you can't write", "write against a read only"]
  cause: DatabaseReadOnly
  blames: singleDatabase
  reason: The database refuses to write.
  advice: >-
    Connect to the primary, or find out why the database is read-only. Making a replica writable can
    lose data.
  pt-BR:
    reason: O banco de dados recusa gravações.
    advice: >-
      Conecte-se ao primário ou descubra por que o banco de dados é somente leitura. Permitir
      gravações em uma réplica pode perder dados.
  matches:
    - READONLY You can't write against a read only replica.

- id: database-read-only
  any:
    - "read-only option so it cannot execute"
    - "in a read-only transaction"
    - "in a read only transaction"
    - "notwritableprimary"
    - "innodb is in read only mode"
  cause: DatabaseReadOnly
  blames: database
  reason: The database refuses to write.
  advice: >-
    Connect to the primary, or find out why the database is read-only. Making a replica writable can
    lose data.
  pt-BR:
    reason: O banco de dados recusa gravações.
    advice: >-
      Conecte-se ao primário ou descubra por que o banco de dados é somente leitura. Permitir
      gravações em uma réplica pode perder dados.
  matches:
    - "ERROR 1290 (HY000): The MySQL server is running with the --read-only option so it cannot execute this statement"
    - "ERROR: cannot execute INSERT in a read-only transaction"
    - "ERROR 1792 (25006): Cannot execute statement in a READ ONLY transaction."
    - (NotWritablePrimary) not primary
    - "ERROR 1874 (HY000): InnoDB is in read only mode."

- id: sqlite-read-only
  any: ["attempt to write a readonly database"]
  cause: DatabaseReadOnly
  reason: The database refuses to write.
  advice: Check that the user of the container can write to the database file and its directory.
  pt-BR:
    reason: O banco de dados recusa gravações.
    advice: >-
      Verifique se o usuário do contêiner pode gravar no arquivo do banco de dados e em seu
      diretório.
  matches:
    - "sqlite3.OperationalError: attempt to write a readonly database"

- id: database-missing
  any: ["unknown database '", "fatal:  database", "fatal: database", "fatal: role"]
  with: ["unknown database '", '" does not exist']
  unless: ['relation "', 'column "']
  cause: DatabaseUnreachable
  reason: The server answers, but lacks the database or the user.
  advice: >-
    Correct the database name, or create the database. Database images create it only on an empty
    volume.
  pt-BR:
    reason: O servidor responde, mas não tem o banco de dados ou o usuário.
    advice: >-
      Corrija o nome ou crie o que falta. As imagens de bancos de dados só fazem isso em um volume
      vazio.
  matches:
    - "ERROR 1049 (42000): Unknown database 'shop'"
    - 'FATAL:  database "shop" does not exist'
    - 'org.postgresql.util.PSQLException: FATAL: database "shop" does not exist'
    - 'failed to connect to `user=shop database=shop`: server error: FATAL: role "shop" does not exist (SQLSTATE 28000)'
  misses:
    - "FATAL: database migration failed"

- id: database-not-accepting
  any: ["fatal:  the database system is", "fatal: the database system is"]
  with: ["connection to server at", "could not connect to server", "failed to connect to `"]
  cause: DatabaseUnreachable
  reason: The server answers, but accepts no connections while it starts, stops or recovers.
  advice: Read the database's log.
  pt-BR:
    reason: O servidor responde, mas não aceita conexões enquanto inicia, encerra ou se recupera.
    advice: Leia o log do banco de dados.
  matches:
    - 'connection to server at "db" (10.96.0.7), port 5432 failed: FATAL:  the database system is starting up'
    - "psql: error: could not connect to server: FATAL:  the database system is shutting down"
    - "failed to connect to `user=shop database=shop`: server error: FATAL: the database system is in recovery mode"
  misses:
    - "2026-01-01 11:58:40.123 UTC [41] FATAL:  the database system is starting up"

- id: database-unreachable
  any:
    - "communications link failure"
    - "can't connect to mysql server"
    - "can't connect to server on"
    - "could not connect to server"
    - "connection to server at"
    - "postmaster is accepting tcp/ip connections"
    - "failed to connect to `"
    - "mongonetworkerror"
    - "mongoserverselectionerror"
    - "mongosocketopenexception"
    - "serverselectiontimeouterror"
    - "server selection error"
    - "not possible to connect to the redis server"
    - "unable to connect to redis"
    - "error occurred while establishing a connection to sql server"
    - 'fatal:  database "'
  unless: ["does not support ssl", "ssl is not enabled", "scram authentication requires"]
  cause: DatabaseUnreachable
  reason: It cannot connect to its database.
  advice: Check that the database is running, and that its address in the configuration is correct.
  adviser: database
  pt-BR:
    reason: Ele não consegue se conectar ao banco de dados.
    advice: Verifique se o banco de dados está em execução e confira seu endereço na configuração.
  matches:
    - "com.mysql.cj.jdbc.exceptions.CommunicationsException: Communications link failure"
    - "ERROR 2003 (HY000): Can't connect to MySQL server on 'db' (111)"
    - "ERROR 2002 (HY000): Can't connect to server on 'db' (115)"
    - "psql: error: could not connect to server: Connection refused"
    - 'connection to server at "db" (10.96.0.7), port 5432 failed: timeout expired'
    - Check that the hostname and port are correct and that the postmaster is accepting TCP/IP connections.
    - "failed to connect to `host=db user=shop database=shop`: dial error"
    - "MongoNetworkError: connection 3 to db closed"
    - "MongoServerSelectionError: connect ETIMEDOUT 10.96.0.7:27017"
    - "com.mongodb.MongoSocketOpenException: Exception opening socket"
    - "pymongo.errors.ServerSelectionTimeoutError: No servers found yet, Timeout: 30s"
    - "server selection error: server selection timeout, current topology: { Type: Unknown }"
    - "RedisConnectionException: It was not possible to connect to the redis server(s)."
    - "RedisConnectionFailureException: Unable to connect to Redis"
    - A network-related or instance-specific error occurred while establishing a connection to SQL Server.
    - 'FATAL:  database "shop" is not currently accepting connections'
  misses:
    - 'connection to server at "db" (10.96.0.7), port 5432 failed: server does not support SSL, but SSL was required'

- id: data-directory-not-empty
  any: ["exists but is not empty", "data directory has files in it"]
  advice: >-
    Keep the data in a subdirectory of the volume, with subPath or a setting such as PGDATA. The
    root of a new volume can contain lost+found.
  pt-BR:
    advice: >-
      Mantenha os dados em um subdiretório do volume, com subPath ou uma configuração como PGDATA. A
      raiz de um volume novo pode conter lost+found.
  matches:
    - 'initdb: error: directory "/var/lib/postgresql/data" exists but is not empty'
    - "[ERROR] [MY-010457] [Server] --initialize specified but the data directory has files in it. Aborting."

- id: data-of-other-major-version
  any: ["database files are incompatible with server"]
  advice: >-
    Roll back to the major version of the database that wrote the data, or upgrade the data first
    with pg_upgrade or a dump and restore.
  pt-BR:
    advice: >-
      Volte à versão principal do banco de dados que gravou os dados ou atualize os dados antes.
      Isso exige pg_upgrade, ou um dump e uma restauração.
  matches:
    - "FATAL:  database files are incompatible with server"

- id: schema-incomplete
  any:
    - "undefinedtable"
    - "undefinedcolumn"
    - "pendingmigrationerror"
    - "schema-validation: missing"
    - 'pq: relation "'
    - "no such table: "
    - "no such column:"
    - "42p01"
    - "42s02"
    - "unknown column '"
    - "invalid object name '"
    - "invalid column name '"
    - "ora-00942"
  advice: >-
    The database lacks a table or a column. Run the migrations of this version, and check the name
    of the database.
  pt-BR:
    advice: >-
      Falta uma tabela ou uma coluna no banco de dados. Execute as migrações desta versão e confira
      o nome do banco.
  matches:
    - 'psycopg2.errors.UndefinedTable: relation "orders" does not exist'
    - 'asyncpg.exceptions.UndefinedColumnError: column "total" does not exist'
    - "ActiveRecord::PendingMigrationError: Migrations are pending."
    - "SchemaManagementException: Schema-validation: missing table [orders]"
    - 'pq: relation "orders" does not exist'
    - "sqlite3.OperationalError: no such table: orders"
    - "sqlite3.OperationalError: no such column: total"
    - 'ERROR: relation "orders" does not exist (SQLSTATE 42P01)'
    - "SQLSTATE[42S02]: Base table or view not found: 1146"
    - "ERROR 1054 (42S22): Unknown column 'total' in 'field list'"
    - "SqlException: Invalid object name 'dbo.Orders'."
    - "SqlException: Invalid column name 'Total'."
    - "ORA-00942: table or view does not exist"

- id: table-missing
  any: ['relation "', 'relation \"', 'column "', 'column \"', "table '", "table `"]
  with: ["does not exist", "doesn't exist"]
  unless: ["skipping", "iptables"]
  advice: >-
    The database lacks a table or a column. Run the migrations of this version, and check the name
    of the database.
  pt-BR:
    advice: >-
      Falta uma tabela ou uma coluna no banco de dados. Execute as migrações desta versão e confira
      o nome do banco.
  matches:
    - 'ERROR:  relation "orders" does not exist at character 23'
    - '{"level":"error","error":"relation \"orders\" does not exist"}'
    - 'ERROR:  column "total" does not exist'
    - 'err="column \"total\" does not exist"'
    - "Error 1146: Table 'shop.orders' doesn't exist"
    - "The table `public.orders` does not exist in the current database."
  misses:
    - 'NOTICE:  table "orders" does not exist, skipping'

- id: database-right-missing
  any:
    - "permission denied for schema"
    - "permission denied for table"
    - "permission denied for relation"
    - "permission denied for database"
    - "permission denied for sequence"
    - "must be owner of"
    - "command denied to user"
    - "ora-01031"
    - "noperm"
  advice: >-
    If this has worked before, find out what has changed, and do not widen any rights. Grant the
    database user this privilege only if the statement is new.
  pt-BR:
    advice: >-
      Se isso já funcionou, descubra o que mudou e não amplie nenhuma permissão. Conceda essa
      permissão ao usuário do banco de dados somente se o comando for novo.
  matches:
    - "ERROR:  permission denied for schema public"
    - "ERROR:  permission denied for table orders"
    - "ERROR:  permission denied for relation orders"
    - 'FATAL:  permission denied for database "shop"'
    - "ERROR:  permission denied for sequence orders_id_seq"
    - "ERROR:  must be owner of table orders"
    - "ERROR 1142 (42000): INSERT command denied to user 'shop'@'10.42.0.7' for table 'orders'"
    - "ORA-01031: insufficient privileges"
    - "NOPERM this user has no permissions to run the 'set' command"

- id: search-disk-watermark
  any: ["flood-stage watermark", "flood stage disk watermark"]
  advice: >-
    Expand the Elasticsearch or OpenSearch volume. Writes are blocked above the disk watermark.
    Deleting indices also frees space, but loses their data.
  pt-BR:
    advice: >-
      Aumente o volume do Elasticsearch ou do OpenSearch. As gravações são bloqueadas acima do
      limiar de uso do disco. Excluir índices também libera espaço, mas perde seus dados.
  matches:
    - "ClusterBlockException: index [orders] blocked by: [disk usage exceeded flood-stage watermark]"
    - flood stage disk watermark [95%] exceeded on [search-0], all indices on this node will be marked read-only

- id: max-map-count
  any: ["vm.max_map_count ["]
  advice: >-
    Raise the sysctl vm.max_map_count on the nodes, for example with a privileged init container.
  pt-BR:
    advice: >-
      Aumente o sysctl vm.max_map_count nos nós, por exemplo com um contêiner de inicialização
      privilegiado.
  matches:
    - max virtual memory areas vm.max_map_count [65530] is too low, increase to at least [262144]

- id: erlang-cookie-differs
  any: ["invalid challenge reply"]
  advice: >-
    Give all members and clients the same Erlang cookie. A volume keeps the cookie of its first
    start.
  pt-BR:
    advice: >-
      Use o mesmo cookie do Erlang em todos os membros e clientes. Um volume mantém o cookie da
      primeira inicialização.
  matches:
    - "[error] ** Connection attempt from node 'rabbit@queue-1' rejected. Invalid challenge reply. **"

- id: broker-login-refused
  any: ["saslauthenticationexception"]
  advice: The broker is rejecting the client's login. Correct the SASL user, password and mechanism.
  pt-BR:
    advice: >-
      O cliente e o broker divergem quanto ao login. Corrija o usuário, a senha e o mecanismo SASL.
  matches:
    - "org.apache.kafka.common.errors.SaslAuthenticationException: Authentication failed: Invalid username or password"

- id: database-driver-too-old
  any:
    - "caching_sha2_password"
    - "does not support authentication protocol"
    - "scram authentication requires"
    - "authentication type 10"
  advice: >-
    The client is too old for the database's authentication method. Upgrade its driver, or change
    the user's authentication method.
  pt-BR:
    advice: >-
      O cliente é antigo demais para o método de autenticação do banco de dados. Atualize o driver
      ou altere o método do usuário.
  matches:
    - "ERROR 2059 (HY000): Authentication plugin 'caching_sha2_password' cannot be loaded"
    - "ER_NOT_SUPPORTED_AUTH_MODE: Client does not support authentication protocol requested by server"
    - "psycopg2.OperationalError: SCRAM authentication requires libpq version 10 or above"
    - "org.postgresql.util.PSQLException: The authentication type 10 is not supported."

- id: prepared-statement-through-pooler
  any: ['prepared statement "']
  advice: >-
    Prepared statements do not work through this connection pooler. Turn them off in the client, or
    use session pooling.
  pt-BR:
    advice: >-
      Prepared statements não funcionam por este pooler de conexões. Desative-os no cliente ou use
      pooling por sessão.
  matches:
    - 'ERROR: prepared statement "s0" already exists'

- id: database-extension-missing
  any: ["could not open extension control file", "permission denied to create extension"]
  advice: Install the extension on the database server, and create it as a superuser.
  pt-BR:
    advice: Instale a extensão no servidor do banco de dados e crie-a como superusuário.
  matches:
    - 'ERROR:  could not open extension control file "/usr/share/postgresql/14/extension/vector.control": No such file or directory'
    - 'ERROR:  permission denied to create extension "postgis"'

- id: queue-arguments-differ
  any: ["inequivalent arg"]
  advice: >-
    The queue or exchange already exists with different arguments. Declare it with the existing
    arguments, or migrate its messages to a new one.
  pt-BR:
    advice: >-
      A fila ou a exchange existe com outros argumentos. Declare-a com eles ou migre suas mensagens
      para uma nova.
  matches:
    - PRECONDITION_FAILED - inequivalent arg 'durable' for queue 'orders' in vhost '/'

- id: topic-lacks-replicas
  any:
    - "invalidreplicationfactor"
    - "invalid_replication_factor"
    - "notenoughreplicas"
    - "not_enough_replicas"
  advice: >-
    The topic needs more replicas than there are brokers in sync. Restore the brokers. Lowering the
    replication factor or min.insync.replicas can lose messages when a broker fails.
  pt-BR:
    advice: >-
      O tópico precisa de mais réplicas do que há brokers sincronizados. Restaure os brokers.
      Reduzir o fator de replicação ou min.insync.replicas pode perder mensagens quando um broker
      falha.
  matches:
    - "InvalidReplicationFactorException: Replication factor: 3 larger than available brokers: 1."
    - "Error while fetching metadata with correlation id 4 : {orders=INVALID_REPLICATION_FACTOR}"
    - "NotEnoughReplicasException: Messages are rejected since there are fewer in-sync replicas than required."
    - "Got error produce response on topic-partition orders-0, retrying. Error: NOT_ENOUGH_REPLICAS"

- id: topic-missing
  any: ["unknown_topic_or_part*", "unknowntopicorpartition"]
  advice: Create the topic, or correct its name.
  pt-BR:
    advice: Crie o tópico ou corrija seu nome.
  matches:
    - "Error while fetching metadata with correlation id 4 : {orders=UNKNOWN_TOPIC_OR_PARTITION}"
    - "UnknownTopicOrPartitionException: This server does not host this topic-partition."

- id: search-without-quorum
  any:
    - "master not discovered"
    - "cluster-manager not discovered"
    - "default discovery settings are unsuitable"
  advice: >-
    The nodes have no quorum. Start the missing nodes, and check discovery.seed_hosts and
    cluster.initial_master_nodes. A single node needs discovery.type: single-node.
  pt-BR:
    advice: >-
      Os nós não têm quórum. Inicie os que faltam e verifique discovery.seed_hosts e
      cluster.initial_master_nodes. Um nó sozinho precisa de discovery.type: single-node.
  matches:
    - master not discovered yet, this node has not previously joined a bootstrapped cluster
    - cluster-manager not discovered or elected yet, an election requires at least 2 nodes
    - "bootstrap check failure [1] of [1]: the default discovery settings are unsuitable for production use"

- id: dump-client-too-old
  any: ["; pg_dump version: ", "server version mismatch"]
  advice: Use a client with the same major version as the server, or a newer one.
  pt-BR:
    advice: Use um cliente com versão principal pelo menos igual à do servidor.
  matches:
    - "pg_dump: detail: server version: 16.2; pg_dump version: 15.6"
    - "pg_dump: error: aborting because of server version mismatch"
