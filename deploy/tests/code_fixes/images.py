"""Builds the images of the releases and of the agents, on the small Debian system of the shops."""

import json
import os
import shlex
import shutil
import tempfile
from pathlib import Path

from helpers import run

AGENTS = "localhost/agents:1"


def build(name, add_files, config):
    with tempfile.TemporaryDirectory() as parent:
        root = Path(parent, "root")
        run(f"cp --archive {os.environ['SYSTEM_FILES']} {root}")
        add_files(root)
        config = {"Env": ["PATH=/opt/codex/bin:/usr/bin:/bin"]} | config
        run(shlex.join(["scripts/import-image.sh", str(root), "/dev/null", json.dumps([name]), json.dumps(config)]))
    return name


def build_agents():
    def add_files(root):
        [codex] = Path(os.environ["CODEX_FILES"]).glob("node_modules/@openai/codex-*/vendor/*")
        shutil.copytree(codex, root / "opt/codex")
        shutil.copy(Path(os.environ["CLAUDE_FILES"], "node_modules/.bin/claude"), root / "usr/bin")
        shutil.copy(Path(__file__).with_name("hostile_agent.py"), root / "opt")
        # Claude Code runs its commands with Bash.
        shutil.copy(shutil.which("bash"), root / "bin")

    build(AGENTS, add_files, {})


def build_release(team, commit):
    """Does the work of a team's CI: the image has the code of a commit, which is also its tag."""

    def add_files(root):
        (root / "app").mkdir()
        for name in ["api.py", "pricing.py"]:
            (root / "app" / name).write_text(team.read(f"src/{name}", commit))

    return build(f"localhost/{team.name}:{commit}", add_files, {"Cmd": ["python3", "-u", "/app/api.py"]})
