#!/usr/bin/env python3
"""Compares the time in which the reader of logs and Drain3 group 100 MB. Needs `pip install drain3`."""

import json
import os
import random
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from drain3 import TemplateMiner
from drain3.masking import MaskingInstruction
from drain3.template_miner_config import TemplateMinerConfig

MEGABYTES = (10, 100)
VERBS = ["loaded", "stored", "sent", "checked", "removed", "locked", "counted", "renewed"]
NOUNS = ["order", "cart", "invoice", "session", "shard", "lease", "token", "parcel", "price", "batch"]
# The reader treats every word with a digit as a value. Drain3 needs a mask for that.
SAME_VALUES = MaskingInstruction(r"(?<!\S)[^\s\d]*\d\S*", "VALUE")
USERS = ["ana", "bo", "carla", "dev", "eli", "fay", "gus", "hana"]


def lines() -> Iterator[str]:
    """Yields equal shares of text, klog, logfmt, JSON and an access log, with some stack traces."""
    chance = random.Random(1)
    while True:
        number = chance.randrange(10**6)
        clock = f"11:{number % 60:02}:{number % 59:02}.{number % 1000:03}"
        stamp = f"2026-01-01T{clock}Z"
        verb, noun, user = chance.choice(VERBS), chance.choice(NOUNS), chance.choice(USERS)
        message = f"{verb} {noun} {number} for user {user} in {number % 900} ms"
        yield f"2026-01-01 {clock}  INFO 1 --- [pool-{number % 9}] c.e.shop.Worker : {message}"
        yield f"I0101 {clock}000       1 worker.go:{number % 400}] {message}"
        yield f'ts={stamp} level=info caller=worker.go:41 msg="{message}" trace={number:x}'
        yield json.dumps({"level": "info", "ts": stamp, "msg": message, "trace": f"{number:x}"})
        yield f'10.0.{number % 255}.7 - - [01/Jan/2026:{clock[:8]} +0000] "GET /{noun}/{number} HTTP/1.1" 200 512'
        if number % 100 == 0:
            yield f"2026-01-01 {clock} ERROR 1 --- [main] c.e.shop.Worker : cannot use {noun} {number}"
            yield from (f"\tat com.example.shop.Step{step}.run(Step.java:{step})" for step in range(12))


def write_log(path: Path, megabytes: int) -> None:
    with path.open("w") as file:
        size = 0
        for line in lines():
            size += file.write(line + "\n")
            if size >= megabytes * 10**6:
                return


def time_drain(path: Path, masks: list[MaskingInstruction]) -> float:
    config = TemplateMinerConfig()
    config.masking_instructions = masks
    miner = TemplateMiner(config=config)
    started = time.perf_counter()
    with path.open() as file:
        for line in file:
            miner.add_log_message(line.rstrip())
    return time.perf_counter() - started


def run_reader(path: Path) -> str:
    command = ["cargo", "bench", "--quiet", "--locked", "--package", "opsdeck-diagnosis", "--bench", "reader"]
    environment = {**os.environ, "OPSDECK_LOG_FILE": str(path)}
    return subprocess.run(command, env=environment, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "application.log")
        for megabytes in MEGABYTES:
            write_log(path, megabytes)
            result = run_reader(path)
            print(f"{megabytes} MB: {result}")
            for setting, masks in [("without masks", []), ("with a mask for values", [SAME_VALUES])]:
                seconds = time_drain(path, masks)
                print(f"  Drain3 {setting}: {seconds:.1f} s, {seconds / float(result.split()[0]):.1f} times as long")


if __name__ == "__main__":
    main()
