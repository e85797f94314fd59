"""A program in a pseudo-terminal."""

import os
import pty
import select
import subprocess
from contextlib import suppress

from helpers import TIMEOUT

CTRL_C = "\x03"


class Terminal:
    def __init__(self, command):
        self.descriptor, other_end = pty.openpty()
        # Only the controlling terminal of a session turns Ctrl+C into a signal.
        streams = dict.fromkeys(["stdin", "stdout", "stderr"], other_end)
        self.process = subprocess.Popen(["setsid", "--ctty", *command], env=os.environ | {"NO_COLOR": "1"}, **streams)
        os.close(other_end)
        self.output = b""

    def read(self):
        assert select.select([self.descriptor], [], [], TIMEOUT)[0], f"timeout after {self.output}"
        self.output += os.read(self.descriptor, 4096)

    def answer(self, expected, keys):
        """Types the keys when the program has printed the expected text."""
        while expected.encode() not in self.output:
            self.read()
        os.write(self.descriptor, keys.encode())

    def wait(self):
        """Returns the exit status and all output."""
        # Reading fails when the program has closed the terminal.
        with suppress(OSError):
            while True:
                self.read()
        os.close(self.descriptor)
        return self.process.wait(TIMEOUT), self.output.decode().replace("\r\n", "\n")
