"""Runs the player in a child process, and caches the outcomes."""

import hashlib
import os
import signal
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from outcome import Outcome, decode_outcomes
from story import Story

HERE = Path(__file__).resolve().parent
HARNESS = HERE.parents[1] / "blackbox/harness"


class PlayError(Exception):
    """The story could not be played to its end."""


@dataclass(frozen=True)
class Daemon:
    path: Path
    cache: Path  # The name of each file in this folder depends on the story and on the content of the file at path.

    def play(self, story: Story, attempt: int = 1) -> list[Outcome]:
        """Returns an outcome for each step. Each attempt is a separate play."""
        digest = hashlib.sha256(repr(story).encode() + self.path.read_bytes()).hexdigest()[:12]
        file = self.cache / f"{story.seed}-{self.path.name}-{digest}-{attempt}.json"
        if not file.exists():
            file.write_text(self._run_player(story))
        return decode_outcomes(file.read_text())

    def _run_player(self, story: Story) -> str:
        # The nodes run in folders of their own, so the paths must be absolute.
        inherited = [os.path.abspath(path) for path in os.environ.get("PYTHONPATH", "").split(os.pathsep) if path]
        env = {
            **os.environ,
            "SUPERVISORD": str(self.path),
            "PYTHONPATH": os.pathsep.join([*inherited, str(HARNESS)]),
            "CLUSTER_HOST": "10.77.0.1",  # This address has no name, so the harness mounts a private /etc/hosts.
        }
        command = [sys.executable, "-B", str(HERE / "player.py"), str(story.seed)]
        done = subprocess.run(command, env=env, capture_output=True, text=True)
        if done.returncode == -signal.SIGINT:  # After Ctrl-C, the caller must not begin another attempt.
            raise KeyboardInterrupt
        if done.returncode:
            raise PlayError(f"{self.path} did not finish the story:\n{done.stderr}")
        if done.stderr:  # With CLUSTER_KEEP, the harness names the folder here.
            print(f"seed {story.seed}, {self.path.name}: {done.stderr.strip()}", flush=True)
        return done.stdout
