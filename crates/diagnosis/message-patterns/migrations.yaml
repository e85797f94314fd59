# The lines in which well-known tools tell that they change a schema. Most tools also log at a start
# that has nothing to do. A program's own words need no entry: its new lines are remarks.

- id: alembic
  any: [Running upgrade]
  with: [" -> "]
  matches:
    - "INFO [alembic.runtime.migration] Running upgrade 1975ea83b712 -> ae1027a6acf, split name"

- id: django
  any: [Applying]
  with: ["... OK"]
  matchCase: true
  matches: ["Applying orders.0012_drop_total... OK"]
  misses: ["Running migrations:", "No migrations to apply."]

- id: flyway
  any: [Migrating schema]
  matches: ['Migrating schema "public" to version "7 - add total"']
  misses: ['Schema "public" is up to date. No migration necessary.']

- id: golang-migrate
  any: ["/u "]
  with: ["*s)"]
  matches: ["3/u add_total (12.4ms)"]

- id: goose
  any: ["OK   "]
  with: [".sql"]
  matchCase: true
  matches: ["OK   00004_split_name.sql (8.1ms)"]

- id: liquibase
  any: ["Running Changeset:"]
  matches: ["Running Changeset: db/changelog.xml::weight-in-grams::dev"]

- id: rails
  any: [": migrated ("]
  matches: ["== 20260101120000 RenameTotal: migrated (0.0213s) =="]

# Entity Framework, Prisma and many smaller tools.
- id: applied
  any: [applying migration, applied migration, migrations applied]
  unless: [0 migrations, no migrations, already, error, failed]
  matches:
    - Applying migration '20260101120000_SplitName'.
    - applied migration 7
    - INFO 3 migrations applied
  misses: [0 migrations applied, Applying migrations, error applying migration 7]

# With "STATEMENT:", PostgreSQL quotes a statement that has failed.
- id: statement
  any: [ALTER TABLE]
  unless: ["STATEMENT:"]
  matchCase: true
  matches: ["LOG:  statement: ALTER TABLE parcels DROP COLUMN weight;"]
  misses: ["STATEMENT:  ALTER TABLE orders ADD COLUMN total int"]
