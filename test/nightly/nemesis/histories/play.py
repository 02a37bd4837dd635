"""Plays the history that is its argument, in namespaces of its own. The last line of the output is the Outcome.

LOGS=FOLDER keeps the daemons' logs and the ledger.
"""

import math
import os
import sys
import time
from collections.abc import Iterable
from concurrent import futures

from hosts import FOLDER, say, sh

from . import oracle
from .journal import Event, Problem, Wait
from .load import LoadWatch
from .outcome import Finding, Outcome
from .rest import Rest
from .script import ABSENCES, HOSTS, Line, Script, parse
from .sets import JOB_PERIOD, PREPARATION, Version
from .site import Site
from .wishes import STOP, Wishes

# The site is at rest when no process has started or ended for so long. In that time, the job is due once.
QUIET = JOB_PERIOD + 1
# The site has so long to come to rest. That includes the 30 s for which doctor excuses some states.
REST_LIMIT = 60
# After an automatic restart, `wait` demands 10 s of uptime, and up to a minute if the process is flapping.
WAIT_LIMIT = 15
FLAPPING_WAIT_LIMIT = 65
# The last alert of an event comes within this time: the loss of a node, the grace of 30 s, and `gather`.
ALERT_LIMIT = 42


class Abandoned(Exception):
    """The processes differ from what was asked for, so the rest of the history could not be judged."""


class Player:
    def __init__(self, script: Script) -> None:
        self.site = Site(script)
        self.journal = self.site.journal
        self.wishes = Wishes(self.journal)
        self.findings: list[Finding] = []
        self.is_calm = False  # This describes the last rest.
        self.problems: list[Problem] = []  # doctor listed these at the last rest.
        self._pool = futures.ThreadPoolExecutor(8)
        self._pending: list[tuple[Event, futures.Future[None]]] = []  # the events since the last rest

    def report(self, findings: Iterable[Finding]) -> None:
        for finding in findings:
            if all(finding.kind != known.kind for known in self.findings):
                say(f"  WRONG: {finding}")
                self.findings.append(finding)

    def install(self) -> None:
        """Applies the first version."""
        features = self.journal.features
        if self.journal.hosts_on_release and "depends" in features:
            # The last release cannot add a dependency together with the programs that wait for it.
            self.site.apply("n1", Version(), features - {"depends"})
        result = self.site.apply("n1", Version(), features)
        if result.status != 0:
            self.report([Finding(6, "the first apply fails", " ".join(result.text.split())[-300:])])
            # The history can still be played if the operator applies the dependencies in a second step.
            for stage in (features - {"depends"}, features):
                if self.site.apply("n1", Version(), stage).status != 0:
                    raise Abandoned
        self.come_to_rest()
        self.journal.alerts.clear()

    def play_line(self, line: Line) -> None:
        if line.verb == "return":  # A shutdown must end before the host can boot.
            futures.wait(
                [done for event, done in self._pending if event.line.host == line.host and event.line.verb in ABSENCES]
            )
        if line.host and not self.site.is_possible(line):
            say(f"{line} is skipped")
        else:
            event = self.site.begin(line)
            event.is_on_calm_site = self.is_calm and not self._pending and line.next_after is None
            exclusive = max(version.exclusive for version in self.wishes.versions)
            self._pending.append((event, self._pool.submit(self.site.perform, event, exclusive)))
        if line.next_after is None:
            self.come_to_rest()
        else:
            time.sleep(line.next_after)

    def come_to_rest(self) -> Rest:
        """Waits for the pending events, and then until the site satisfies the oracle or its time is over."""
        events = [event for event, _ in self._pending]
        for _, done in self._pending:
            done.result()
        self._pending.clear()
        for event in events:
            self.report(oracle.check_hangs(event))
            self.report(oracle.check_status(event, self.journal, self.wishes))
            self.wishes.record(event)

        began = time.time()
        has_passed = False
        while True:
            if not has_passed and (wait := self.site.wait(QUIET)):
                has_passed = wait.status == 0
                if has_passed:
                    self._judge_wait(wait, began)
            time.sleep(1)
            is_over = time.time() > began + REST_LIMIT
            if time.time() < max(began, self.site.ledger.last_change()) + QUIET and not is_over:
                continue
            rest, findings = self._judge_rest(began, is_over)
            if not findings or is_over:
                break
        say(f"  at rest: {' '.join(map(str, rest.alive))}")
        self.report(findings)
        if any(finding.sentence in (1, 10) or finding.kind.endswith(" is down") for finding in findings):
            for host in rest.present[:1]:
                say(self.site.ctl(host, "doctor", limit=30).text)
            raise Abandoned
        is_flapping = any(problem.check == "flapping" for problem in self.problems)  # Sentence 4 has verified that.
        limit = FLAPPING_WAIT_LIMIT if is_flapping else WAIT_LIMIT
        if not has_passed and not rest.possible_gaps() and (wait := self.site.wait(limit)):
            self.report(oracle.check_wait(rest, wait))
        self.report(oracle.check_collateral(rest, events))
        self.report(oracle.check_neighbours(rest, events))
        self._remember(rest, began)
        return rest

    def _look(self, began: float) -> list[Rest]:
        """Returns a picture of the site for each version and scale that may be in force."""
        present = self.site.present()
        lives = self.site.ledger.lives()
        recent = max(began + 0.5, time.time() - 2 * JOB_PERIOD - 1)
        runs = [life for life in lives if life.program == "backup" and life.began > recent and life.host in present]
        alive = [life for life in self.site.ledger.alive() if life.host in present] + runs[-1:]
        return [
            Rest(self.journal, self.wishes, present, alive, lives, version, workers)
            for version in self.wishes.versions
            for workers in self.wishes.workers
        ]

    def _judge_wait(self, wait: Wait, began: float) -> None:
        """Reports the findings of the picture that fits a successful `wait` best."""
        verdicts = [list(oracle.check_wait(rest, wait)) for rest in self._look(began)]
        best = min(verdicts, key=len)
        self.report(best)

    def _judge_processes(self, rest: Rest) -> list[Finding]:
        return [*oracle.check_processes(rest), *oracle.check_gaps(rest, None)]

    def _judge_rest(self, began: float, is_last_try: bool) -> tuple[Rest, list[Finding]]:
        """Returns the picture that fits best, and its findings. The daemons are asked only if the processes are right."""
        rests = sorted(self._look(began), key=lambda each: len(self._judge_processes(each)))
        rest, findings = rests[0], self._judge_processes(rests[0])
        if findings or not rest.present:
            return rest, findings
        host = rest.present[0]
        state = self.site.ctl(host, "sstate", limit=30).text
        if "CONCILIATION" in state and self.wishes.may_conflict and not is_last_try:
            say(f"  the operator resolves the conflict: {self.site.ctl(host, 'conciliate SENICIDE').text.strip()}")
        problems = self.site.ask_doctor(host)
        if problems is None or not self.site.hosts[host].sees(len(rest.present)):
            return rest, [Finding(10, "the cluster does not come to rest", f"{host} says {' '.join(state.split())}")]
        self.problems = problems
        listed = {each: self.site.ask_status(each) for each in rest.present}
        verdicts = [
            (each, [*oracle.check_gaps(each, problems), *oracle.check_reports(each, problems, listed)])
            for each in rests
            if not self._judge_processes(each)
        ]
        return min(verdicts, key=lambda verdict: len(verdict[1]))

    def _remember(self, rest: Rest, began: float) -> None:
        """Narrows the wishes down to what the site at rest has shown."""
        for unit in rest.gaps():
            if rest.find_lasting_exception(unit):
                self.wishes.states[unit].add(STOP)
        is_whole = len(rest.present) == len(HOSTS)
        if is_whole:
            fitting = [each for each in self._look(began) if not self._judge_processes(each)] or [rest]
            self.wishes.versions = {each.version for each in fitting}
            self.wishes.workers = {each.workers for each in fitting}
            self.wishes.note_running(rest.alive)
            self.wishes.may_conflict.clear()
        is_complete = all(rest.copies(unit) for unit in rest.units())
        self.is_calm = is_whole and is_complete and not self.wishes.drained

    def wind_up(self) -> None:
        """Brings all hosts back, follows doctor's advice, and waits for the last alerts."""
        for host in HOSTS:
            if self.site.absence_of(host):
                self.play_line(Line(host=host, words=("return",), next_after=0))
        if self._pending:
            self.come_to_rest()
        for host in sorted(self.wishes.drained):
            self.play_line(Line(host="n1", words=("undrain", host)))
        last_event = max((event.ended for event in self.journal.events if event.ended < math.inf), default=0)
        time.sleep(max(0, last_event + ALERT_LIMIT - QUIET - time.time()))
        before = self.come_to_rest()

        advised = []
        for problem in self.problems:
            if command := oracle.find_advised_start(problem):
                host = next((each for each in HOSTS if f"on {each} " in problem.text), "n1")
                self.play_line(Line(host=host, words=tuple(command.split()), next_after=0))
                self._pending[-1][1].result()
                advised.append((problem, self.journal.events[-1]))
        if advised:
            self.report(oracle.check_advice(advised, before, self.come_to_rest()))

    def play(self, script: Script) -> None:
        try:
            self.install()
            for line in script.lines:
                self.play_line(line)
            self.wind_up()
        except Abandoned:
            say("the history is abandoned")
        lives = self.site.ledger.lives()
        self.report(oracle.check_alerts(self.journal, lives, time.time()))
        self.report(oracle.check_once(self.journal, lives, self.site.ledger.overlaps()))
        self.report(oracle.check_preparations(self.journal, lives, self.site.ledger.lives(PREPARATION)))


def main() -> None:
    script = parse(sys.argv[1])
    load = LoadWatch()
    try:
        player = Player(script)
    except TimeoutError as error:
        print(Outcome(doubt=f"the site could not be set up: {error}").encode())
        return
    try:
        player.play(script)
    except TimeoutError as error:  # A daemon has not ended, or does not answer after its start.
        player.report([Finding(10, "a daemon hangs", str(error))])
    finally:
        if os.environ.get("LOGS"):
            sh(f'mkdir -p "$LOGS"; cp {FOLDER}/*.out {FOLDER}/programs/ledger "$LOGS"')
    exceptions = sorted(exception.name for exception in player.journal.used_exceptions)
    print(Outcome(findings=player.findings, doubt=load.overload, exceptions=exceptions).encode())
    os._exit(0)  # A command that hangs still occupies a thread.


if __name__ == "__main__":
    main()
