"""Migrates the database of rentals to the image's VERSION, and logs as Django does."""

import os
from contextlib import closing

import psycopg2

# The first version that has a migration, its name and its statements.
MIGRATIONS = [
    (
        "3.4",
        "0007_backfill_currency",
        "ALTER TABLE rentals ADD currency text; UPDATE rentals SET currency = 'EUR'",
    ),
    ("3.5", "0008_rename_rider_rental_rider_id", "ALTER TABLE rentals RENAME rider TO rider_id"),
]

with closing(psycopg2.connect()) as connection:
    cursor = connection.cursor()
    cursor.execute("CREATE TABLE IF NOT EXISTS django_migrations (name text); SELECT name FROM django_migrations")
    applied = {name for (name,) in cursor}
    due = [(name, sql) for since, name, sql in MIGRATIONS if since <= os.environ["VERSION"] and name not in applied]
    print("Operations to perform:\n  Apply all migrations: auth, contenttypes, rides\nRunning migrations:")
    for name, sql in due:
        cursor.execute(sql)
        cursor.execute("INSERT INTO django_migrations VALUES (%s)", [name])
        connection.commit()
        print(f"  Applying rides.{name}... OK")
    if not due:
        print("  No migrations to apply.")
