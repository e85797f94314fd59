# The formats of log lines. developers/recipes.md#add-a-log-format describes the keys.

# 9 is a digit, a is a letter, and _ is a digit or a space. Each shape ends with the time of day.
# A fraction and a zone can follow.
times:
  - {shape: "9999-99-99T99:99:99", sample: "2026-01-01T11:58:40.123456789Z"}
  - {shape: "9999-99-99 99:99:99", sample: "2026-01-01 11:58:40,123 +0000"}
  - {shape: "9999/99/99 99:99:99", sample: "2026/01/01 11:58:40"}
  - {shape: "9999.99.99 99:99:99", sample: "2026.01.01 11:58:40.123456"}
  - {shape: "9999/99/99 - 99:99:99", sample: "2026/01/01 - 11:58:40"}
  - {shape: "99 aaa 9999 99:99:99", sample: "01 Jan 2026 11:58:40.123"}
  - {shape: "99-aaa-9999 99:99:99", sample: "01-Jan-2026 11:58:40.123"}
  - {shape: "99/aaa/9999:99:99:99", sample: "01/Jan/2026:11:58:40 +0000"}
  - {shape: "aaa aaa _9 99:99:99", sample: "Thu Jan  1 11:58:40.123456"}
  - {shape: "aaa _9 99:99:99", sample: "Jan  1 11:58:40"}
  - {shape: "99-99 99:99:99", sample: "01-01 11:58:40"}
  - {shape: "99:99:99", sample: "11:58:40.123"}

# What a runtime, a collector or a launcher puts in front of each line, also of a stack trace.
prefixes:
  - {layout: "stdout F ", sample: "2026-01-01T11:58:40.1Z stdout F ERROR no shards"}
  - {layout: "stderr F ", sample: "2026-01-01T11:58:40.1Z stderr F ERROR no shards"}
  - {layout: "[pod/{word}] ", sample: "[pod/web-0/app] ERROR no shards"}
  - {layout: "[rank{number}]: ", sample: "[rank0]: ERROR no shards"}
  - {layout: "({word} pid={number}) ", sample: "(Worker_0 pid=71) ERROR no shards"}
  - {layout: "{name} | ", sample: "web-1   | ERROR no shards"}
  - {layout: "{time} {word} {word}[{number}]: ", sample: "Jan  1 11:58:40 node-0 web[71]: ERROR no shards"}

# Starts of lines that need a description. In all others, the level is one of the first words.
headers:
  # klog and glog
  - layout: "{letter}{number} {time} {number} {word}] "
    sample: "E0101 11:58:40.123456       1 main.go:7] no shards"
  # Ruby's Logger
  - layout: "{letter}, [{time} #{number}] {word} -- {text}: "
    sample: "E, [2026-01-01T11:58:40.123456 #1] ERROR -- : no shards"
  # Telegraf
  - {layout: "{letter}! ", sample: "2026-01-01T11:58:40Z E! no shards"}
  # Redis and Valkey have no level for errors.
  - {layout: "{number}:{word} {time} # ", level: warning, sample: "1:M 01 Jan 2026 11:58:40.123 # no shards"}
  - {layout: "{number}:{word} {time} * ", level: info, sample: "1:M 01 Jan 2026 11:58:40.123 * no shards"}
  # Open vSwitch
  - {layout: "{time}|{number}|{word}|{level}|", sample: "2026-01-01T11:58:40.123Z|00012|main|ERR|no shards"}
  # Envoy and spdlog
  - layout: "[{time}][{number}][{level}][{word}] "
    sample: "[2026-01-01 11:58:40.123][1][error][main] no shards"
  # Elasticsearch
  - {layout: "[{time}][{level}{text}][{text}] ", sample: "[2026-01-01T11:58:40,123][ERROR][o.e.Boot  ] no shards"}
  # Apache httpd
  - {layout: "[{time} {number}] [{word}:{level}] ", sample: "[Thu Jan 01 11:58:40.123456 2026] [core:error] no shards"}
  # Monolog
  - {layout: "[{time}] {word}.{level}: ", sample: "[2026-01-01 11:58:40] production.ERROR: no shards"}
  # Python's basicConfig
  - {layout: "{level}:{word}:", sample: "ERROR:app.shards:no shards"}
  # .NET writes the message on the next line.
  - {layout: "{level}: {word}[{number}]", sample: "fail: Shop.Shards[0]\n      no shards"}

levels:
  info: [trace, trc, trce, debug, dbg, dbug, debu, verbose, info, inf, information, log, note, notice]
  warning: [warn, warning, wrn]
  error: [error, erro, err, fail, severe]
  fatal: [fatal, fata, ftl, panic, dpanic, crit, critical, alert, emerg, emergency]

# The names of fields in JSON and logfmt, in any case. A member of a nested object counts, too.
fields:
  level: [level, severity, lvl, levelname, level_name, loglevel, log_level, log.level, "@level", "@l", severity_text, severitytext]
  time: [time, ts, timestamp, "@timestamp", "@t", $date]
  message: [msg, message, "@message", "@m", "@mt", event, body, short_message, text, log]
  error: [error, err, exception, error.message, "@x", errmsg, error_message, exc_info, reason, cause, detail, stack, stack_trace]
  samples:
    - '{"level":"error","msg":"no shards"}'
    - '{"level":50,"time":1767268720123,"msg":"no shards"}'
    - '{"levelno":40,"levelname":"ERROR","message":"no shards"}'
    - '{"@t":"2026-01-01T11:58:40Z","@mt":"no shards","@l":"Error"}'
    - '{"t":{"$date":"2026-01-01T11:58:40.123+00:00"},"s":"E","c":"STORAGE","msg":"no shards"}'
    - '{"log":{"level":"error"},"message":"no shards"}'
    - '{"level":"ERROR","fields":{"message":"no shards"},"target":"shop"}'
    - '{"log":"ERROR no shards\n","stream":"stderr","time":"2026-01-01T11:58:40Z"}'
    - '{"l":"error","m":"no shards"}'
    - '{"level":"error","msg":"no shards","request":{"cut off'
    - 'ts=2026-01-01T11:58:40Z level=error msg="no shards"'
    - 'time="2026-01-01 11:58:40" level=ERROR source=main.go:7 msg="no shards"'
