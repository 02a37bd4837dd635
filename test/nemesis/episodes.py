"""Rounds whose steps have a fixed order, which random timing would hardly produce.

Each episode begins with the cluster at rest. The invariants of game.py hold after it, and these hold during it:

    spread     After a power cut, the replicas do not all share one host.
    members    A node names the members that are missing. A removed host stays removed until `undrain`.
    no veto    A dead or sick host does not prevent a deploy on the others.
"""

import functools
import time
from collections.abc import Callable
from concurrent import futures
from pathlib import Path

from game import HOTFIX_PROGRAMS, PROGRAMS, Command, Game, Violation, is_left_out, kept_versions

from hosts import FOLDER, Host, cut, heal, need, say, soon, wait, whole
from probes import app, flag, live, runs
from waiting import PATIENCE

# This prepare command sets the flag began-HOST, and waits while the flag slow-HOST is set.
SLOW_PREPARE = (
    f'prepare=sh -c "cd {FOLDER}/flags; touch began-$PROBE_HOST; while test -e slow-$PROBE_HOST; do sleep 1; done"'
)


def expect(test: Callable[[], object], complaint: str) -> None:
    """Raises Violation unless test becomes true."""
    if not soon(PATIENCE, test, 1):
        raise Violation(complaint)


def blackout(game: Game, tag: str) -> None:
    """All hosts lose power, and return within a few seconds."""
    game.execute(Command("scale", game.founder, tag, game.dice.randint(2, 5)))
    boots = [(host, game.dice.choice([0, 1, 2])) for host in game.dice.sample(game.hosts, len(game.hosts))]
    with game.strike("power all", game.founder, boots):
        game.settle()
    if len({probe.host for probe in live("web")}) == 1:
        raise Violation("spread: all replicas are on one host")


def survivor(game: Game, tag: str) -> None:
    """All hosts lose power. One returns and gets a deploy before the others do."""
    host = game.dice.choice(game.hosts)
    missing = game.without(host)
    for each in game.hosts:
        each.off()
    host.boot()
    expect(lambda: host.sees(1) and live("web"), f"recovered: {host} does not serve alone")
    doctor = host.ctl("doctor")
    if doctor.status == 0 or not all(other.name in doctor.text for other in missing):
        raise Violation(f"members: doctor does not name {missing}: {doctor.text}")
    result = game.deploy(Command("hotfix", host, tag, 0))
    if result.status:
        raise Violation(f"no veto: {host} cannot deploy alone: {result.text}")
    if not all(is_left_out(other.name, result) for other in missing):
        raise Violation(f"members: deploy does not name {missing}: {result.text}")
    for other in missing:
        other.boot()


def both_sides(game: Game, tag: str) -> None:
    """The two sides of a split get commands that contradict each other. The side with fewer commands has the last."""
    lone = game.dice.choice(game.hosts)
    early, late = game.dice.sample([lone, game.dice.choice(game.without(lone))], 2)
    kinds = game.dice.choice([("scale", "scale"), ("secret", "secret"), ("stop", "start"), ("start", "stop")])
    last = game.dice.choice(["hotfix", "hotfix", "bad deploy"])
    steps = [(early, "hotfix"), (early, "hotfix"), (early, kinds[0]), (late, kinds[1]), (late, last)]
    with game.strike("cut", lone, []):
        need(whole(lone) and whole(*game.without(lone)), "the sides do not elect their Masters")
        for letter, (host, kind) in zip("abcde", steps):
            game.execute(Command(kind, host, tag + letter, game.dice.randint(1, 5)))
    game.settle()
    if (loser := tag + "b") in game.codes:
        expect(lambda: loser in kept_versions(game.founder), f"kept: the version {loser} is gone")


def cancel(game: Game, tag: str) -> None:
    """A host is cut off during a deploy, which a rollback then cancels on the other side."""
    host, lone = game.dice.sample(game.hosts, 2)
    pause = game.dice.choice([0, 15, 15])
    game.hotfixes.add(tag)
    flag(f"slow-{host}")
    flag(f"began-{lone}", False)
    with futures.ThreadPoolExecutor(1) as pool:
        deploy = pool.submit(Command("hotfix", host, tag, 0).run, app(tag, HOTFIX_PROGRAMS, SLOW_PREPARE))
        wait(Path(FOLDER, "flags", f"began-{lone}").exists, f"prepare on {lone}")
        cut(lone)
        need(whole(*game.without(lone)), "the majority does not continue")
        rollback = Command("rollback", host, tag, 0).run("rollback shop")
        if rollback.status or deploy.result().status == 0:
            raise Violation(f"true: the rollback has not cancelled the deploy: {rollback.text}")
    flag(f"slow-{host}", False)
    time.sleep(pause)
    heal(lone)


@functools.cache
def spare_host() -> Host:
    return Host(4)


def join(game: Game, tag: str) -> None:
    """A server with an app of its own joins, and leaves again. The app keeps its count, its stop and its secret."""
    server = spare_host()
    server.install()
    server.boot()
    server.must("secret set blog TOKEN", tag)
    server.must(app(tag, "[program:blog]\ncommand=./probe\n", name="blog"))
    server.must("scale blog:blog=3")
    server.must("stop blog:blog_2")
    result = server.join(game.founder.token())
    say(f"  {server}: join -> {result.status}")
    has_joined = result.status == 0  # The command may also refuse, if it changes nothing.
    members = [*game.hosts, server] if has_joined else game.hosts
    expect(lambda: all(host.sees(len(members)) for host in members), f"members: after join: {result.text}")
    if has_joined:
        expect(lambda: all({"blog", "shop"} <= set(host.apps()) for host in members), "kept: an app is gone")
    expect(
        lambda: runs("blog", 2, tag) and all(probe.env.get("TOKEN") == tag for probe in live("blog")),
        f"kept: blog has lost its settings: {result.text}",
    )
    if has_joined:
        game.founder.must("undeploy blog --yes")
        game.founder.must(f"remove-node {server}")
    server.off()


def sick(game: Game, tag: str) -> None:
    """The disk of a host is full during a deploy, and during the rollback of that deploy."""
    host, full = game.dice.sample(game.hosts, 2)
    before = live("web")[0].code
    game.touched = {full.name}
    with game.strike("full", full, []):
        for kind, line, code in ("deploy", app(tag, PROGRAMS), tag), ("rollback", "rollback shop", before):
            # The status is 1 if a replica cannot leave the full host.
            result = game.change_code(Command(kind, host, tag, 0), line, code)
            if {probe.code for probe in live() if probe.host != full.name} != {code}:
                raise Violation(f"no veto: {full} has prevented the {kind}: {result.text}")
    game.possible["code"] = {before}


def remove(game: Game, tag: str) -> None:
    """A host is removed while it is up or down. It boots again, misses a command, and is taken back."""
    host = game.dice.choice(game.without(game.founder))
    others = game.without(host)
    is_down = game.dice.choice([False, True])
    game.touched = {host.name}
    if is_down:
        host.off()
        need(whole(*others), f"the cluster does not notice the loss of {host}")
    game.founder.must(f"remove-node {host}")
    if not is_down:
        host.off()
    host.boot()
    game.execute(game.draw_command(others, tag))
    if soon(10, lambda: game.founder.sees(len(game.hosts)), 1):
        raise Violation(f"members: the removed {host} has returned by itself")
    host.must(f"undrain {host}")


EPISODES: dict[str, Callable[[Game, str], None]] = {
    "blackout": blackout,
    "survivor": survivor,
    "both sides": both_sides,
    "cancel": cancel,
    "join": join,
    "sick": sick,
    "remove": remove,
}
