# Errors whose reason is in stored state: migrations, locks and data files.
# developers/recipes.md#add-a-log-pattern describes the keys.

- id: migration-failed
  any:
    - "dirty database version"
    - "detected failed migration*"
    - "contains a failed migration"
    - "found failed migrations"
    - "inconsistentmigrationhistory"
    - "duplicatecolumn"
    - "duplicatetable"
    - "duplicate column name"
  kind: state
  advice: >-
    A migration has stopped halfway, and a rollback does not undo it. Back up the database, fix the
    schema by hand, then record its version with the migration tool.
  noRollback: An earlier version finds the same half-changed schema.
  pt-BR:
    advice: >-
      Uma migração parou no meio, e um rollback não a desfaz. Faça backup do banco de dados, corrija
      o esquema manualmente e depois registre sua versão com a ferramenta de migração.
  matches:
    - "error: Dirty database version 120. Fix and force version."
    - "FlywayValidateException: Detected failed migration to version 7 (add total)."
    - 'FlywayException: Schema "public" contains a failed migration to version 7 !'
    - "Error: P3009 migrate found failed migrations in the target database, new migrations will not be applied."
    - "django.db.migrations.exceptions.InconsistentMigrationHistory: Migration admin.0001_initial is applied before its dependency"
    - 'psycopg2.errors.DuplicateColumn: column "total" of relation "orders" already exists'
    - 'psycopg2.errors.DuplicateTable: relation "orders" already exists'
    - "ERROR 1060 (42S21): Duplicate column name 'total'"

- id: migration-edited
  any:
    - "migration checksum mismatch"
    - "changesets check sum"
    - "change sets check sum"
    - "previously applied but has been modified"
  kind: state
  advice: >-
    A migration was edited after the database had run it. Restore its file and put the change into a
    new migration, or update the stored checksum with the migration tool.
  noRollback: The stored checksum can be that of either version.
  pt-BR:
    advice: >-
      Uma migração foi editada depois de executada no banco de dados. Restaure o arquivo e coloque a
      alteração em uma nova migração, ou atualize o checksum armazenado com a ferramenta de
      migração.
  matches:
    - Migration checksum mismatch for migration version 7
    - "ValidationFailedException: Validation Failed: 1 changesets check sum"
    - "ValidationFailedException: Validation Failed: 1 change sets check sum"
    - "error: migration 20260101 was previously applied but has been modified"

- id: migration-locked
  any:
    - "could not acquire change log lock"
    - "migration table is already locked"
    - "concurrentmigrationerror"
    - "can't acquire database lock"
    - "timed out trying to acquire a postgres advisory lock"
  kind: state
  advice: >-
    The database holds a migration lock, and a rollback does not release it. Make sure that no
    migration is still running, then release the lock with the migration tool.
  noRollback: An earlier version waits for the same lock.
  pt-BR:
    advice: >-
      O banco de dados mantém o bloqueio de uma migração, e um rollback não o libera. Confirme que
      nenhuma migração está em execução e depois libere o bloqueio com a ferramenta de migração.
  matches:
    - "liquibase.exception.LockException: Could not acquire change log lock.  Currently locked by checkout-59c8"
    - "MigrationLocked: Migration table is already locked"
    - "ActiveRecord::ConcurrentMigrationError: Cannot run migrations because another migration process is currently running."
    - "error: timeout: can't acquire database lock"
    - "Error: P1002 Timed out trying to acquire a postgres advisory lock (SELECT pg_advisory_lock(72707369))."

- id: migration-waits-for-lock
  any: ["waiting for changelog lock"]
  kind: state
  waits: true
  advice: >-
    The database holds a migration lock, and a rollback does not release it. Make sure that no
    migration is still running, then release the lock with the migration tool.
  noRollback: An earlier version waits for the same lock.
  pt-BR:
    advice: >-
      O banco de dados mantém o bloqueio de uma migração, e um rollback não o libera. Confirme que
      nenhuma migração está em execução e depois libere o bloqueio com a ferramenta de migração.
  matches:
    - "INFO liquibase.lockservice: Waiting for changelog lock...."

- id: data-of-newer-version
  any:
    - "can't locate revision identified by"
    - "no migration found for version"
    - "applied migration not resolved locally"
    - "migration directory is corrupt"
    - "previously applied but is missing"
    - "can't handle rdb format version"
    - "cannot downgrade"
    - "indexformattoonew"
    - "downgrade is only permitted"
    - "invalid mysql server downgrade"
    - "invalid featurecompatibilityversion"
    - "cannot be downgraded"
    - "downgrade is not supported"
    - "downgrading is not supported"
    - "created by a newer version"
    - "created with a newer version"
    - "schema version is newer"
  kind: state
  advice: >-
    The data or the schema is from another version, usually a newer one. Run that version. Restoring
    a backup that fits the current version loses the later writes.
  adviser: newerImage
  noRollback: Older code can damage newer data.
  pt-BR:
    advice: >-
      Os dados ou o esquema são de outra versão, geralmente mais nova. Execute essa versão.
      Restaurar um backup compatível com a versão atual perde as gravações posteriores.
  matches:
    - "FAILED: Can't locate revision identified by '3f2a'"
    - "error: no migration found for version 121: read down for version 121 .: file does not exist"
    - "Detected applied migration not resolved locally: 8"
    - "Error: The migration directory is corrupt, the following files are missing: 20260101_total.js"
    - "error: migration 20260101 was previously applied but is missing in the resolved migrations"
    - "1:M 01 Jan 2026 11:58:40.850 # Can't handle RDB format version 12"
    - "java.lang.IllegalStateException: cannot downgrade a node from version [8.12.0] to version [8.11.0]"
    - "org.apache.lucene.index.IndexFormatTooNewException: Format version is not supported"
    - "[ERROR] [InnoDB] Cannot boot server version 80036 on data directory built by version 80300. Downgrade is not supported"
    - "[ERROR] [MY-014061] [InnoDB] Invalid MySQL server downgrade: Cannot downgrade from 80400 to 80036. Downgrade is only permitted between patch releases."
    - "UPGRADE PROBLEM: Found an invalid featureCompatibilityVersion document"
    - "cluster cannot be downgraded (current version: 3.4.27 is lower than determined cluster version: 3.5)"
    - "Error: downgrading is not supported"
    - FATAL the database was created by a newer version of this program
    - FATAL the index was created with a newer version of this program
    - FATAL the schema version is newer than this release supports

- id: data-locked
  any:
    - "unable to lock "
    - "failed to obtain node locks"
    - "lock db directory"
    - "failed to acquire lock on file"
    - "cannot acquire directory lock"
    - "can't lock aria control file"
    - 'lock file "postmaster.pid"'
    - "dbpathinuse"
    - "database is locked"
  kind: state
  advice: >-
    Check whether another process holds the lock, such as an old pod on the same volume. A
    Deployment needs the Recreate strategy. Remove a lock file left by a crash only if no process
    holds the lock.
  adviser: lockHolder
  noRollback: An earlier version finds the same lock on the volume.
  pt-BR:
    advice: >-
      Verifique se outro processo mantém o bloqueio, como um pod antigo no mesmo volume. Um
      Deployment precisa da estratégia Recreate. Só remova o arquivo de bloqueio deixado por uma
      falha se nenhum processo o estiver usando.
  matches:
    - "[ERROR] [MY-012574] [InnoDB] Unable to lock ./ibdata1 error: 11"
    - "java.lang.IllegalStateException: failed to obtain node locks, tried [/usr/share/elasticsearch/data]"
    - "opening storage failed: lock DB directory: resource temporarily unavailable"
    - "KafkaException: Failed to acquire lock on file .lock in /var/lib/kafka/data."
    - Cannot acquire directory lock on "/data/badger".  Another process is using this Badger database.
    - "[ERROR] mariadbd: Can't lock aria control file '/var/lib/mysql/aria_log_control' for exclusive use, error: 11."
    - 'FATAL:  lock file "postmaster.pid" already exists'
    - "DBPathInUse: Unable to create/open the lock file: /data/db/mongod.lock"
    - "sqlite3.OperationalError: database is locked"

- id: data-damaged
  any:
    - "bad file format reading"
    - "could not locate a valid checkpoint"
    - "database disk image is malformed"
    - "database page corruption"
    - "corruptindexexception"
    - "corruption in segment"
    - "walpb: crc mismatch"
    - "invalid page in block"
    - "wiredtiger metadata corruption"
    - "short read or oom loading db"
  kind: state
  advice: >-
    The data on the volume is damaged. Take a snapshot. Then repair the data or restore a backup,
    which can both lose recent writes.
  noRollback: An earlier version reads the same damaged files.
  pt-BR:
    advice: >-
      Os dados do volume estão corrompidos. Faça um snapshot. Depois repare os dados ou restaure um
      backup, o que pode perder gravações recentes.
  matches:
    - "1:M 01 Jan 2026 11:58:40.850 # Bad file format reading the append only file appendonly.aof.1.incr.aof"
    - "PANIC:  could not locate a valid checkpoint record"
    - "sqlite3.DatabaseError: database disk image is malformed"
    - "[ERROR] InnoDB: Database page corruption on disk or a failed file read of page [page id: space=0, page number=5]"
    - "org.apache.lucene.index.CorruptIndexException: codec footer mismatch (file truncated?)"
    - "opening storage failed: corruption in segment /prometheus/wal/00000042 at 1024: unexpected checksum"
    - "fatal: failed to read WAL: walpb: crc mismatch"
    - "ERROR:  invalid page in block 17 of relation base/16384/2619"
    - WiredTiger metadata corruption detected
    - "1:M 01 Jan 2026 11:58:40.850 # Short read or OOM loading DB. Unrecoverable error, aborting now."

- id: data-of-other-cluster
  any:
    - "inconsistentclusteridexception"
    - "invalid cluster.id in"
    - "cluster id mismatch"
    - "has already been bootstrapped"
    - "database system identifier differs"
  kind: state
  advice: >-
    The state on the volume does not match the cluster that this member is joining. Take a snapshot,
    then follow the product's procedure to recover or replace a member.
  noRollback: The identity of the member is on its volume.
  pt-BR:
    advice: >-
      O estado no volume não corresponde ao cluster em que este membro entra. Faça um snapshot e
      depois siga o procedimento do produto para recuperar ou substituir um membro.
  matches:
    - "kafka.common.InconsistentClusterIdException: The Cluster ID a1 doesn't match stored clusterId Some(b2) in meta.properties."
    - "java.lang.RuntimeException: Invalid cluster.id in: /var/lib/kafka/data/meta.properties. Expected a1, but read b2"
    - "rafthttp: request cluster ID mismatch (got a1 want b2)"
    - "discovery failed: member 8e9e05c52164694d has already been bootstrapped"
    - "FATAL:  database system identifier differs between the primary and standby"

- id: data-of-other-key
  any:
    - "mismatching encryption keys"
    - "fernet.invalidtoken"
    - "cipher: message authentication failed"
    - "messageencryptor::invalidmessage"
    - "bad decrypt"
  kind: state
  advice: >-
    The stored data was encrypted with another key. Restore the earlier key, and keep the data.
  noRollback: The key is usually in a Secret, which a rollback leaves as it is.
  pt-BR:
    advice: >-
      Os dados armazenados foram criptografados com outra chave. Restaure a chave anterior e
      mantenha os dados.
  matches:
    - "Error: Mismatching encryption keys. The encryption key in the settings file does not match the variable."
    - cryptography.fernet.InvalidToken
    - "failed to decrypt the secret: cipher: message authentication failed"
    - ActiveSupport::MessageEncryptor::InvalidMessage
    - "Error: error:1C800064:Provider routines::bad decrypt"

- id: bootstrap-unsafe
  any: ["not be safe to bootstrap the cluster"]
  kind: state
  advice: >-
    Bootstrap from the member with the highest seqno. Forcing a bootstrap from another member loses
    the latest writes.
  noRollback: The order in which the members stopped is on their volumes.
  pt-BR:
    advice: >-
      Faça o bootstrap a partir do membro com o maior seqno. Forçar outro causa a perda das últimas
      gravações.
  matches:
    - "[ERROR] WSREP: It may not be safe to bootstrap the cluster from this node."
