"""Runs the steps of the workflow in docs/apps/deploys.md on a host outside the cluster.

The job builds the client from this repository's last commit, with the dependencies from the module cache.
"""

import os
import re
import shlex
import subprocess
from pathlib import Path

from example_apps import require
from hosts import FOLDER, Host, Result, cluster, right, wrong
from recipe_page import DOCS, Page

GO = require(os.environ.get("GO", "go"))
PROJECT = Path(FOLDER, "shop")


def output_of(*command: str | Path) -> str:
    return subprocess.check_output(command, cwd=DOCS.parent, text=True).strip()


def commit(command: str) -> None:
    """Commits a version of the app whose program has that command."""
    (PROJECT / "supvisors.conf").write_text(f"[app:shop]\nsoak=1\n[program:web]\ncommand={command}\n")
    git = ("git", "-C", str(PROJECT), "-c", "user.name=Ann", "-c", "user.email=ann@example.com")
    output_of(*git, "add", ".")
    output_of(*git, "commit", "-m", f"Run {command}")


class Runner:
    """A host that runs the workflow's job, with stand-ins for the two actions."""

    def __init__(self, workflow: str, settings: dict[str, str]) -> None:
        self.host = Host(9)
        self.steps = re.split(r"^ +- (?=\w+: )", workflow, flags=re.M)[1:]
        self.settings = settings
        self.runs = 0

    def set_up_go(self) -> None:
        root, modules, cache = output_of(GO, "env", "GOROOT", "GOMODCACHE", "GOCACHE").splitlines()
        self.host.env |= {
            "PATH": f"{FOLDER}/go/bin:{root}/bin:/usr/bin:/bin",
            "GOCACHE": cache,
            "GOFLAGS": "-trimpath",
            "CGO_ENABLED": "0",
            "GOPROXY": f"file://{modules}/cache/download",
            "GOSUMDB": "off",
            "TMPDIR": FOLDER,
        }
        # Git takes safe.directory only from a file, and the checkout may belong to another user.
        Path(FOLDER, ".gitconfig").write_text("[safe]\ndirectory=*\n")

    def run_job(self) -> Result:
        """Returns the result of the first step that fails, or else of the last."""
        self.runs += 1
        workspace = Path(FOLDER, f"workspace-{self.runs}")
        workspace.mkdir()
        result = Result(0, "")
        for step in self.steps:
            kind, value = step.splitlines()[0].split(": ", 1)
            if value.startswith("actions/checkout@"):
                output_of("git", "clone", "--quiet", "--depth=1", f"file://{PROJECT}", workspace)
            elif value.startswith("actions/setup-go@"):
                self.set_up_go()
            elif kind == "run":
                variables = [f"{name}={self.settings[key]}" for name, key in re.findall(r"(\w+): \${{ (\S+) }}", step)]
                result = self.host.run("env", "-C", str(workspace), *variables, "bash", "-ec", value, limit=900)
            else:
                wrong(f"the test does not know the step {step}")
            if result.status:
                break
        return result


def main() -> None:
    page = Page("apps/deploys.md", "Deploy from CI")
    (server,) = cluster(1)
    output_of("git", "init", "--quiet", "--initial-branch=main", PROJECT)
    commit("sleep 1001")
    server.must(f"deploy {PROJECT}")
    created = server.must(shlex.join(shlex.split(page.block_after("### Give the pipeline a login"))[1:]))
    settings = {
        "secrets.SUPVISORS_LOGIN": re.findall(r"svc_\S+", created)[0],
        "secrets.SUPVISORS_REPOSITORY": f"file://{DOCS.parent}",
        "vars.SUPVISORS_COMMIT": output_of("git", "-c", "safe.directory=*", "rev-parse", "HEAD"),
    }
    runner = Runner(page.block_after("### GitHub Actions"), settings)

    commit("sleep 1002")
    output = runner.run_job().checked("the job")
    if "sleep 1002" not in server.processes().values() or "Run sleep 1002" not in server.must("releases shop"):
        wrong(f"the job has not deployed its commit: {output}")
    commit("false")
    result = runner.run_job()
    if result.status != 1 or "version 2 of shop is in use" not in result.text:
        wrong(f"a broken version must fail the job, which ended with {result.status}: {result.text}")
    right("the job builds the client, deploys a good commit, and fails for a broken one")


if __name__ == "__main__":
    main()
