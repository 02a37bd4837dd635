#!/usr/bin/env python3
# Incidents happen to apps on joined hosts. For each, doctor, apps, why, the dashboard, an assistant and the metric
# should name the same problem. One alert should open with the cause and the next command, and one should close after the
# repair. The incidents run side by side, because each waits for a quiet minute.
# TestSlowIncidents in internal/operate/notify has those that need a synthetic clock.
# needs: root ip unshare setpriv curl
# weight: 24
import os
import re
import signal
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from typing import Any, NamedTuple

from hosts import EXIT_TIMED_OUT, FOLDER, ROLLOUT_PATIENCE, Host, need, right, say, wait, whole, wrong
from on_call import MACHINE_CHECKS, Site, assistant, dashboard, doctor, get, metric
from probes import app, crash, flag, live
from waiting import PATIENCE, eventually

# An alert may take three crashes 20 seconds apart, and a closing takes a quiet minute.
ALERT_PATIENCE = 90 + PATIENCE
FLAGS = f"{FOLDER}/flags"
IDLE = "exec ./probe"


class Scene:
    """The app to which an incident happens, and the hosts from which it is observed."""

    def __init__(self, site: Site, name: str) -> None:
        self.site = site
        self.app = name
        self.program = f"{name}d"
        self.versions = 0
        # The commands go to a host that has to request the list from the Master.
        self.master = site.find_master()
        self.host, self.other = (host for host in site.hosts if host is not self.master)
        # subject is what the person on call passes to the command why.
        self.subject = name
        # also_advised matches a second command that, in this run, is as correct as the incident's expected advice.
        self.also_advised = ""

    def write(self, script: str = IDLE, options: str = "replicas=3", app_options: str = "") -> str:
        """Writes the next version, and returns the command that deploys it."""
        self.versions += 1
        code = f"{self.app}{self.versions}"
        command = app(code, f"[program:{self.program}]\ncommand=sh main\n{options}\n", app_options, self.app)
        Path(FOLDER, code, "main").write_text(script)
        return command

    def deploy(self, script: str = IDLE, options: str = "replicas=3") -> None:
        self.host.roll_out(self.write(script, options))

    def fail_to_roll_out(self, command: str) -> None:
        result = self.host.ctl(command, limit=ROLLOUT_PATIENCE)
        need(result.status != EXIT_TIMED_OUT, f"{command} did not end: {result.text}")
        assert result.status == 1, result


# Each of these functions causes an incident, yields while it lasts, and then repairs it.


@contextmanager
def crash_loop(s: Scene) -> Iterator[None]:
    s.deploy()
    began = time.monotonic()
    s.deploy()
    wait(lambda: len(live(s.program)) == 3, "three replicas")
    flag(f"down-{s.app}2")
    crash(s.program)
    if time.monotonic() - began > 55:  # A run of one minute proves that the version has worked.
        s.also_advised = f"supervisorctl logs {s.app}:"
    yield
    s.host.roll_out(f"rollback {s.app}")


@contextmanager
def slow_crashes(s: Scene) -> Iterator[None]:
    s.deploy(f"until sleep 20; [ -e {FLAGS}/order ]; do :; done; echo ValueError: no address >&2; exit 1", "replicas=2")
    flag("order")
    yield
    s.deploy(options="replicas=2")


@contextmanager
def leak(s: Scene) -> Iterator[None]:
    grow = f"until rm {FLAGS}/leak 2>&-; do sleep 2; done; dd if=/dev/zero bs=40M count=1 | sleep 86400"
    s.deploy(grow, "replicas=1\nmemory_restart=30MB")
    flag("leak")
    yield
    s.deploy(options="replicas=1")


@contextmanager
def hung_server(s: Scene) -> Iterator[None]:
    server = f"echo $$ >{FLAGS}/$SUPERVISOR_PROCESS_NAME; exec python3 -m http.server $PORT"
    s.deploy(server, "replicas=2\nport=8000\nready_check=http://127.0.0.1:%(port)d/")
    os.kill(int(Path(FLAGS, f"{s.program}_1").read_text()), signal.SIGSTOP)
    yield
    s.host.must(f"restart {s.app}:{s.program}_1")


@contextmanager
def failing_requests(s: Scene) -> Iterator[None]:
    # The server answers a GET with 200, and a POST with 501.
    visit = f"curl -so /dev/null --noproxy * -H Host:{s.app}.test http://127.0.0.1/"
    options = f"replicas=1\ndomain=http://{s.app}.test"
    for method in ("GET", "POST"):
        visitor = f"set -f; while sleep 1; do [ ! -e {FLAGS}/visitors ] || {visit} -X {method}; done"
        s.deploy(f"{visitor} & exec python3 -m http.server -b 127.0.0.1 $PORT", options)
    flag("visitors")
    yield
    s.host.roll_out(f"rollback {s.app}")


@contextmanager
def locked_table(s: Scene) -> Iterator[None]:
    # The server passes its check, but blocks when it opens the page, which is a pipe without a writer.
    visit = f"curl -so /dev/null -m 5 --noproxy * -H Host:{s.app}.test http://127.0.0.1/table"
    visitor = f"set -f; while sleep 1; do [ ! -e {FLAGS}/readers ] || {visit} & done"
    server = f"exec python3 -m http.server -b 127.0.0.1 -d {FLAGS} $PORT"
    s.deploy(f"{visitor} & {server}", f"replicas=1\ndomain=http://{s.app}.test\nready_check=tcp://127.0.0.1:%(port)d")
    os.mkfifo(f"{FLAGS}/table")
    flag("readers")
    yield
    os.remove(f"{FLAGS}/table")
    flag("table")


@contextmanager
def failed_job(s: Scene) -> Iterator[None]:
    s.deploy(f"[ ! -e {FLAGS}/printer ] || {{ echo out of paper >&2; exit 1; }}", "schedule=@every 15s")
    flag("printer")
    yield
    flag("printer", on=False)


@contextmanager
def hung_job(s: Scene) -> Iterator[None]:
    s.deploy(f"[ ! -e {FLAGS}/backup ] || exec sleep 86400; touch {FLAGS}/backup", "schedule=@every 8s")
    yield
    s.deploy("true", "schedule=@every 30s")
    s.host.must(f"restart {s.app}:{s.program}")


@contextmanager
def failed_migration(s: Scene) -> Iterator[None]:
    s.deploy()
    s.fail_to_roll_out(s.write(app_options='prepare_once=sh -c "echo duplicate column >&2; exit 1"'))
    yield
    s.deploy()


@contextmanager
def wrong_secret(s: Scene) -> Iterator[None]:
    set_secret, restart = f"secret set {s.app} PASSWORD", f"restart --rolling {s.app}:{s.program}"
    s.host.must(set_secret, "correct-horse")
    login = '[ "$PASSWORD" = correct-horse ] || { echo login refused >&2; exit 1; }'
    s.deploy(f"{login}; echo ready; {IDLE}", "replicas=3\nready_check=log:^ready")
    s.host.must(set_secret, "correct-house")
    s.fail_to_roll_out(restart)
    yield
    s.host.must(set_secret, "correct-horse")
    s.host.roll_out(restart)


@contextmanager
def lost_master(s: Scene) -> Iterator[None]:
    s.deploy(options="replicas=3\nport=8000\nservice=web\n[program:report]\ncommand=true\nschedule=@every 1d")
    s.subject = s.master.name
    s.master.off()
    yield
    s.master.boot()
    need(whole(*s.site.hosts), f"{s.master} does not return")


@contextmanager
def full_disk(s: Scene) -> Iterator[None]:
    s.deploy(f"while sleep 2; do [ ! -e {s.other.disk}/filler ] || seq 2000; done")  # No write follows the repair.
    s.subject = s.other.name
    s.other.fill()
    s.host.ctl(f"scale {s.app}:{s.program}=4")  # The host cannot store the new count.
    yield
    s.other.free()


@contextmanager
def log_flood(s: Scene) -> Iterator[None]:
    flood = f'if rm {FLAGS}/flood-"$PROBE_HOST" 2>&-; then yes "$(seq -s , 500)" | head -c 49M; fi'
    s.deploy(f"while sleep 2; do {flood}; done")
    s.subject = s.other.name
    flag(f"flood-{s.other.name}")
    yield
    s.other.must(f"clear {s.app}:*")


class Incident(NamedTuple):
    stage: Callable[[Scene], AbstractContextManager[None]]
    site: Site
    app: str
    # These regular expressions describe the problem and its alert.
    check: str
    cause: str
    command: str


# An incident of a host affects all apps, so it has a cluster of its own.
SITES = SHARED, FAILOVER, STORAGE, FLOODED = Site(1, 2, 3), Site(4, 5, 6), Site(7, 8, 9), Site(10, 11, 12)
# While the cluster retries a replica, the check of its problem can change between two commands.
FAILING = "fatal|flapping|exited|degraded|unstable"
INCIDENTS = [
    Incident(crash_loop, SHARED, "shop", FAILING, "no database", "supervisorctl rollback shop"),
    Incident(slow_crashes, SHARED, "queue", "flapping", "ValueError: no address", "supervisorctl crash queue:"),
    Incident(leak, SHARED, "cache", "leak", "memory", "supervisorctl why cache:"),
    Incident(hung_server, SHARED, "blog", "unhealthy", "8001", "supervisorctl restart blog:blogd_1"),
    Incident(failing_requests, SHARED, "news", "requests", "500 or more", "supervisorctl rollback news"),
    Incident(locked_table, SHARED, "desk", "requests", "without a response", "supervisorctl logs desk:"),
    Incident(failed_job, SHARED, "bill", "exited", "out of paper", "supervisorctl crash bill:"),
    Incident(hung_job, SHARED, "vault", "missed", "seems to hang", "supervisorctl logs vault:"),
    Incident(failed_migration, SHARED, "wiki", "deploy", "duplicate column", "supervisorctl why wiki"),
    Incident(wrong_secret, SHARED, "bank", FAILING, "login refused", "supervisorctl secret set bank PASSWORD"),
    Incident(lost_master, FAILOVER, "chat", "lost", "cannot reach", "supervisorctl why n[456]"),
    Incident(full_disk, STORAGE, "feed", "disk", "is full", "df -h"),
    Incident(log_flood, FLOODED, "spam", "disk", r"growing log is \S+ of spam:", r"df -h (?!.*\.log)"),
]


def concerns(row: Incident, app_name: str, check: str) -> bool:
    """Reports whether a problem belongs to the incident, and not to another one or to the machine that runs the test."""
    if row.site is SHARED:  # Failed replicas may all move to one host, which adds the advice to rebalance them.
        return app_name == row.app and check != "replicas"
    return check not in MACHINE_CHECKS


def find_problems(row: Incident, problems: list[dict[str, Any]]) -> list[dict[str, Any]]:
    return [p for p in problems if concerns(row, p.get("app", ""), p["check"])]


def find_alerts(row: Incident) -> list[dict[str, Any]]:
    keys = {alert["key"] for alert in find_problems(row, row.site.alerts)}  # A closing names no app.
    return [alert for alert in row.site.alerts if alert["key"] in keys]


def check_description(row: Incident, problem: dict[str, Any]) -> None:
    assert re.fullmatch(row.check, problem["check"]), f"the check is not {row.check}: {problem}"
    assert re.search(row.cause, str(problem)), f"the cause is missing: {problem}"
    assert re.match(row.command, problem.get("command", "")), f"the command is not {row.command}: {problem}"


def check_views(row: Incident, s: Scene) -> None:
    """Asserts that doctor lists one problem, and that the other views show the same."""
    problems = find_problems(row, doctor(s.host))
    assert len(problems) == 1, f"doctor lists {problems}"
    p = problems[0]
    check_description(row, p)

    shown = find_problems(row, dashboard(s.other, row.site.token))
    assert [q["key"] for q in shown] == [p["key"]], f"the dashboard has {shown}, not {p}"
    check_description(row, shown[0])
    counted = [q for q in metric(s.other, row.site.token) if concerns(row, q["application"], q["check"])]
    assert [q["severity"] for q in counted] == [p["severity"]], f"the metric counts {counted}, not {p}"
    assert re.fullmatch(row.check, counted[0]["check"]), f"the metric counts {counted}, not {p}"

    texts = {
        "apps": s.host.ctl(f"apps {s.app}").text,
        "why": s.host.ctl(f"why {s.subject}").text,
        "the assistant": assistant(s.host, "doctor"),
    }
    if row.site is FAILOVER:  # The app has all its replicas again.
        text = texts.pop("apps")
        assert f"further problems on {s.master}" in text, f"apps does not name the lost host: {text}"
    headline = rf"{p['severity']} \(({row.check})\) .*{p['name'] or p['node']}"
    for view, text in texts.items():
        assert len(re.findall(headline, text)) == 1, f"{view} does not name {p} once: {text}"


def check_privacy(row: Incident, host: Host, token: str) -> None:
    """Asserts that a token for another app learns nothing about the incident."""
    for path in ("/ui/api/snapshot", "/ui/api/ops/apps", "/metrics"):
        body = get(host, path, token)
        assert not re.search(rf'"{row.app}[":]', body), f"{path} shows the app to a token for another: {body}"


def check_recovery(row: Incident, s: Scene) -> None:
    left = find_problems(row, doctor(s.host) + dashboard(s.other, row.site.token))
    assert not left, f"these problems outlast the repair: {left}"
    result = s.host.ctl(f"apps {s.app}")
    assert result.status == 0, result.text


def play(row: Incident) -> None:
    s = Scene(row.site, row.app)
    stranger = row.site.create_token(f"not-{row.app}-reader --programs other:*")
    with row.stage(s):
        if s.also_advised:
            row = row._replace(command=f"{row.command}|{s.also_advised}")
        opening = wait(lambda: find_alerts(row), f"an alert about {row.app}", ALERT_PATIENCE)[0]
        say(f"{row.stage.__name__}: {opening['summary']}")
        check_description(row, opening)
        eventually(lambda: check_views(row, s))
        eventually(lambda: check_privacy(row, s.other, stranger))
    wait(lambda: find_alerts(row)[1:], f"a second alert about {row.app}", ALERT_PATIENCE)
    eventually(lambda: check_recovery(row, s))
    say(f"{row.stage.__name__} is over")


with ThreadPoolExecutor(len(INCIDENTS)) as pool:
    list(pool.map(Site.form, SITES))
    plays = {row: pool.submit(play, row) for row in INCIDENTS}
for row, done in plays.items():
    if error := done.exception():
        say(f"{row.stage.__name__} has failed: {error!r}")
for row, done in plays.items():
    done.result()
    alerts = find_alerts(row)
    if [(a["status"], a["key"]) for a in alerts] != [("open", alerts[0]["key"]), ("closed", alerts[0]["key"])]:
        wrong(f"{row.stage.__name__} has these alerts: {alerts}")
expected = [alert for row in INCIDENTS for alert in find_alerts(row)]
if stray := [alert for alert in SHARED.alerts if alert not in expected and alert["check"] not in MACHINE_CHECKS]:
    wrong(f"these alerts belong to no incident: {stray}")
right(f"all views agreed on {len(INCIDENTS)} incidents, and each had one opening and one closing")
