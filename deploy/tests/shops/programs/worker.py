"""A second client of memcached. It keeps a pool of connections, and renews the lock LOCK."""

import itertools
import os
import time
from contextlib import suppress

from logs import logger
from pymemcache import Client, MemcacheError

log = logger("worker")
pool = []
for batch in itertools.count():
    with suppress(OSError, MemcacheError):
        while len(pool) < int(os.environ.get("POOL_SIZE", "1")):
            client = Client(os.environ["MEMCACHED_SERVERS"], connect_timeout=3, timeout=3)
            client.version()
            pool.append(client)
        if name := os.environ.get("LOCK"):
            pool[0].set(f"lock:{name}", "1", expire=6)
    log.info("batch %d done", batch)
    time.sleep(2)
