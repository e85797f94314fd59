# The lines in which well-known programs tell that they have data which only their process holds.
# A program's own words need no entry: its new lines are remarks.

- id: redis
  any: [Background saving error, "Failed opening the temp RDB file", Error writing to the AOF file]
  matches:
    - "1:M 01 Mar 2026 10:00:00.120 # Background saving error"
    - "Failed opening the temp RDB file temp-7.rdb for saving: Permission denied"
    - "Error writing to the AOF file: No space left on device"
  misses:
    - DB saved on disk
    - WARNING overcommit_memory is set to 0! Background save may fail under low memory condition.

- id: redis-reply
  any: [MISCONF]
  matchCase: true
  matches:
    - MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk.

- id: mosquitto
  any: [Error saving in-memory database]
  matches: ["Error saving in-memory database, unable to open /data/mosquitto.db.new for writing."]

- id: postgresql
  any: [could not write block]
  matches: ["WARNING:  could not write block 7 of base/5/16400"]

- id: fluentd
  any: [failed to flush the buffer]
  matches: ["[warn]: #0 [out] failed to flush the buffer. retry_times=6"]

- id: telegraf
  any: ["Error writing to outputs."]
  matches: ["E! [agent] Error writing to outputs.http: connection refused"]
