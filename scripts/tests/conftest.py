"""A small checkout with the real scripts, on a machine whose programs each test chooses."""

import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
BASIC_PROGRAMS = (
    "awk bash cat cut date dirname du env git grep ln make mkdir mktemp mv pkill rm sleep sort tee touch tr uname"
)


class Machine:
    def __init__(self, folder):
        self.checkout, self.bin, self.home = folder / "checkout", folder / "bin", folder / "home"
        self.bin.mkdir()
        self.home.mkdir()
        self.env = {"PATH": str(self.bin), "HOME": str(self.home)}
        for name in BASIC_PROGRAMS.split():
            (self.bin / name).symlink_to(shutil.which(name))
        shutil.copytree(ROOT / "scripts", self.checkout / "scripts")
        for name in [".gitignore", "Cargo.lock", "Makefile", "rust-toolchain.toml", "end2end/package.json"]:
            self.write(name, (ROOT / name).read_text())
        self.install("id", "echo 1000")
        self.set_free_gb(100)

    def write(self, name, text):
        file = self.checkout / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def install(self, name, script=""):
        # Writing through a link would replace the real program.
        self.remove(name)
        (self.bin / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.bin / name).chmod(0o755)

    def remove(self, name):
        (self.bin / name).unlink(missing_ok=True)

    def set_free_gb(self, gb):
        self.install("df", f"echo header; echo disk 0 0 {gb * 1024 * 1024}")

    def run(self, command, **variables):
        return subprocess.run(
            ["bash", "-c", command],
            cwd=self.checkout,
            env=self.env | variables,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=120,
        )

    def stages_run(self):
        """Returns the stages that have started since the last call."""
        file = self.home / "started"
        names = file.read_text().split() if file.exists() else []
        file.write_text("")
        return sorted(names)


@pytest.fixture
def bare(tmp_path):
    return Machine(tmp_path)


@pytest.fixture
def machine(bare):
    """Has all that `make test` needs. A stage only runs the shell code in the variable `DO_stage`."""
    for name in ["cargo", "cc", "chromium", "curl", "npm", "openssl", "prlimit"]:
        bare.install(name)
    (bare.home / "lib/rustlib/wasm32-unknown-unknown").mkdir(parents=True)
    bare.install("rustc", '[ "$1" = --version ] && echo rustc 1.200.0 || echo "$HOME"')
    bare.install("node", "echo v26.0.0")
    bare.install("python3", "echo Python 3.15.0")
    bare.write("scripts/tools.sh", "#!/bin/sh\n")
    stages = """
        for name in $(compgen -A function); do
          ! tools_of $name >/dev/null || eval "$name() { echo $name >>~/started; eval \\"\\${DO_$name:-}\\"; }"
        done
    """
    bare.write("scripts/stages.sh", (ROOT / "scripts/stages.sh").read_text() + stages)
    return bare
