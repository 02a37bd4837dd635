#!/usr/bin/env python3
# The oracle of the nemesis' histories must accept a healthy site, and notice a planted fault for each of its twelve sentences.
# The manual must still state each of its exceptions, and a printed history must read back as the same history.
import sys
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

ROOT = Path(__file__).resolve().parents[4]
sys.path.append(str(ROOT / "test/nightly/nemesis"))

from histories import exceptions, generate, oracle, script  # noqa: E402
from histories.journal import Absence, Alert, Event, Journal, Problem, Wait  # noqa: E402
from histories.lives import Life  # noqa: E402
from histories.outcome import Finding  # noqa: E402
from histories.rest import Rest  # noqa: E402
from histories.sets import WORKERS, Version  # noqa: E402
from histories.wishes import Wishes  # noqa: E402

HEALTHY = "agent@n1 agent@n2 agent@n3 proxy@n2 worker_0@n1 worker_1@n2 billing_0@n3 backup_0@n1 db@n1 api@n2"


def site(processes: str = HEALTHY) -> Rest:
    """Returns a site with pins, on which these processes have run since the time 0."""
    journal = Journal(features=frozenset({"pins", "restart-process"}))
    lives = []
    for pid, (name, host) in enumerate(word.split("@") for word in processes.split()):
        program = name.partition("_")[0]
        lives.append(Life(program=program, name=name, host=host, edition="v1", pid=pid, main_pid=pid, began=0))
    return Rest(journal, Wishes(journal), list(script.HOSTS), list(lives), lives, Version(), WORKERS)


def command(rest: Rest, text: str, status: int = 0, ends: str = "") -> Event:
    """Enters a command on a calm site, which ends the processes of the program named in ends."""
    event = Event(script.parse_line(text), began=100, ended=101, alive_before=list(rest.alive), status=status)
    event.is_on_calm_site = True
    for life in [life for life in rest.alive if life.program == ends]:
        life.ended = 100.5
        rest.alive.remove(life)
    event.alive_after = list(rest.alive)
    rest.journal.events.append(event)
    rest.wishes.record(event)
    return event


def judge_alert(absence: Absence, sender: str, has_stopped: bool, is_old: bool = False) -> list[Finding]:
    rest = site()
    rest.journal.absences.append(absence)
    alert = Alert(140, sender, "program/shop:db", "fatal", "shop:db is FATAL", since=105, is_from_old_node=is_old)
    rest.journal.alerts.append(alert)
    if has_stopped:
        next(life for life in rest.all_lives if life.program == "db").ended = 100
    return list(oracle.check_alerts(rest.journal, rest.all_lives, now=145))


def expect(sentence: int | None, what: str, findings: Iterable[Finding]) -> None:
    found = {finding.sentence for finding in findings}
    if found != ({sentence} if sentence else set()):
        print(f"wrong: {what} breaks the sentences {sorted(found)} instead of {sentence}")
        sys.exit(1)


def check_rests() -> None:
    healthy = site()
    expect(None, "a healthy site", [*oracle.check_processes(healthy), *oracle.check_gaps(healthy, [])])
    expect(1, "a second api", oracle.check_processes(site(f"{HEALTHY} api@n3")))
    expect(1, "a database beside its pin", oracle.check_processes(site(HEALTHY.replace("db@n1", "db@n2"))))
    stopped = site()
    command(stopped, "n3 stop shop:db")
    expect(1, "a forgotten stop", oracle.check_processes(stopped))

    gap = site(HEALTHY.replace(" api@n2", ""))
    missing = Problem(check="missing", name="shop:api", text="it should run", advice="")
    expect(2, "a gap that doctor names", oracle.check_gaps(gap, [missing]))
    absent = replace(
        site("agent@n2 agent@n3 proxy@n2 worker_0@n3 worker_1@n2 billing_0@n3 backup_0@n2 api@n2"), present=["n2", "n3"]
    )
    lost = Problem(check="lost", name="n1", text="it is lost", advice="")
    expect(None, "the gap of an absent host", oracle.check_gaps(absent, [lost]))
    expect(2, "a silent doctor", oracle.check_gaps(absent, []))
    expect(4, "a false problem", oracle.check_reports(healthy, [missing], {}))
    expect(4, "an empty status", oracle.check_reports(healthy, [], {"n1": set()}))
    advice = command(gap, "n1 start shop:api")
    expect(9, "useless advice", oracle.check_advice([(missing, advice)], gap, gap))


def check_commands() -> None:
    for sentence, status, check in ((3, 1, oracle.check_collateral), (7, 0, oracle.check_neighbours)):
        rest = site()
        expect(sentence, "a stop of another program", check(rest, [command(rest, "n1 stop worker", status, "api")]))
        rest = site()
        expect(None, "a stop of the named program", check(rest, [command(rest, "n1 stop worker", status, "worker")]))
    for status, ends, sentence in ((0, "db", None), (0, "", 6), (1, "db", 6)):
        rest = site()
        event = command(rest, "n2 stop shop:db", status, ends)
        expect(sentence, f"a stop with status {status}", oracle.check_status(event, rest.journal, rest.wishes))
    for missing, is_calm, sentence in (("api", False, None), ("api", True, 6), ("db", False, 6)):
        rest = site(" ".join(word for word in HEALTHY.split() if not word.startswith(missing)))
        event = command(rest, "n1 start_application CONFIG shop")
        event.is_on_calm_site = is_calm
        expect(sentence, f"a start without {missing}", oracle.check_status(event, rest.journal, rest.wishes))
    expect(10, "a timeout", oracle.check_hangs(command(site(), "n1 restart shop", oracle.EXIT_TIMED_OUT)))


def check_whole_histories() -> None:
    expect(None, "an alert after a power cut", judge_alert(Absence("n1", "power-cut", 100), "n2", has_stopped=True))
    expect(5, "an alert for a reboot", judge_alert(Absence("n1", "shutdown", 100), "n2", has_stopped=True))
    expect(5, "an alert of a cut-off host", judge_alert(Absence("n3", "cut", 100, 135), "n3", has_stopped=False))
    expect(None, "an old node's alert", judge_alert(Absence("n3", "cut", 100, 135), "n3", False, is_old=True))
    lost = site()
    lost.journal.absences.append(Absence("n3", "power-cut", 100))
    expect(5, "a lost host without an alert", oracle.check_alerts(lost.journal, lost.all_lives, now=170))
    lost.journal.alerts.append(Alert(135, "n1", "node/n3", "lost", "n3 is lost", since=104))
    expect(None, "a lost host with an alert", oracle.check_alerts(lost.journal, lost.all_lives, now=170))
    crashed = site()
    api = crashed.all_lives[-1]
    api.ended, api.has_failed = 100, True
    expect(5, "a crash without an alert", oracle.check_alerts(crashed.journal, crashed.all_lives, now=170))
    rest = site()
    expect(8, "an overlap", oracle.check_once(rest.journal, [], ["billing2_0 began on n1"]))
    twice = site("backup_0@n1 backup_0@n2")
    expect(8, "a repeated run", oracle.check_once(twice.journal, twice.all_lives, []))
    twice = site("migrate@n1 migrate@n2")
    expect(8, "two migrations at a time", oracle.check_once(twice.journal, twice.all_lives, []))
    for processes, sentence in (("worker_0@n2 worker_0@n1", 1), ("agent@n2 agent@n1", None)):
        killed = site(processes)
        killed.journal.absences.append(Absence("n1", "kill", 100))
        killed.alive.pop()
        expect(sentence, f"a killed daemon with {processes}", oracle.check_processes(killed))


def check_waits() -> None:
    passed, failed = Wait(100, 101, status=0, output=""), Wait(100, 101, status=1, output="shop:api is missing")
    gap = site(HEALTHY.replace(" api@n2", ""))
    expect(None, "a true success of wait", oracle.check_wait(site(), passed))
    expect(None, "a true failure of wait", oracle.check_wait(gap, failed))
    expect(11, "a false success of wait", oracle.check_wait(gap, passed))
    expect(11, "a false failure of wait", oracle.check_wait(site(), failed))


def judge_preparations(text: str, version: Version | None, runs: dict[float, str]) -> Iterable[Finding]:
    """Judges a command at the time 100. runs maps the start of each successful prepare_once to its edition."""
    rest = site()
    rest.journal.features |= {"prepare-once"}
    command(rest, text).version = version
    lives = [
        Life("schema", "schema", "n1", edition, 0, 0, began=began, ended=began + 0.1, has_succeeded=True)
        for began, edition in runs.items()
    ]
    return oracle.check_preparations(rest.journal, rest.all_lives, lives)


def check_preparations() -> None:
    edited = Version().edited("worker", "v2")
    expect(None, "a due run", judge_preparations("n1 apply edit worker", edited, {-1: "for-v1", 100: "for-v2"}))
    expect(12, "a skipped run", judge_preparations("n1 stop agent", None, {}))
    expect(12, "a run at a restart", judge_preparations("n1 restart worker", None, {-1: "for-v1", 100: "for-v1"}))
    expect(12, "a needless run", judge_preparations("n1 apply edit db", Version(), {-1: "for-v1", 100: "for-v1"}))


check_rests()
check_waits()
check_preparations()
check_commands()
check_whole_histories()
for seed in range(300):
    history = generate.add_upgrades(generate.generate(seed), seed)
    assert script.parse(str(history)) == history, f"history {seed} does not read back"
unstated = exceptions.find_unstated(ROOT / "docs")
assert not unstated, f"the manual no longer states {unstated}"
print("right: the oracle notices each planted fault, and the manual states its exceptions")
