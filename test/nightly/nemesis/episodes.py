"""Rounds whose steps have a fixed order, which random timing would hardly produce.

Each episode begins with the cluster at rest. The invariants of the other rounds hold too, and these hold during it:

    spread     After a power cut, the replicas do not all share one host.
    members    A node names the members that are missing. A removed host stays removed until it joins again.
    no veto    A dead or sick host does not prevent a deploy on the others, and neither does an exclusive program.
    steady     A link that comes and goes moves no replica back and forth.

verdicts.py has further episodes, with invariants of their own.
"""

import functools
import itertools
import time
from collections.abc import Callable
from concurrent import futures
from pathlib import Path

from commands import Command, is_left_out, live_shop
from game import Game
from strikes import full_disk, power_all, split, wrong_clock
from verdicts import broken_host, scanner
from versions import kept_versions, shop_version
from violation import Violation, expect

from hosts import FOLDER, Host, cut, heal, need, say, soon, switch, wait, whole
from probes import app, flag, live, runs

# The first command of a pair goes to one side of a split, and the second to the other.
CONTRADICTIONS = [
    ("scale", "scale"),
    ("secret", "secret"),
    ("secret", "remove secret"),
    ("remove secret", "rebalance"),
    ("rotate", "restart"),
    ("stop", "start"),
    ("start", "stop"),
]

# This prepare command sets the flag began-HOST, and waits while the flag slow-HOST is set.
SLOW_PREPARE = (
    f'prepare=sh -c "cd {FOLDER}/flags; touch began-$PROBE_HOST; while test -e slow-$PROBE_HOST; do sleep 1; done"'
)


def blackout(game: Game, tag: str) -> None:
    """All hosts lose power, and return within a few seconds."""
    world = game.world
    world.operator.execute(Command("scale", world.founder, tag, game.dice.randint(2, 5)))
    with power_all(world, game.draw_target([0, 1, 2])):
        world.settle()
    if len({probe.host for probe in live("web")}) == 1:
        raise Violation("spread: all replicas are on one host")


def survivor(game: Game, tag: str) -> None:
    """All hosts lose power. One returns and gets a deploy before the others do."""
    world = game.world
    host = game.dice.choice(world.hosts)
    missing = world.without(host)
    for each in world.hosts:
        each.off()
    host.boot()
    expect(lambda: host.sees(1) and live("web"), f"recovered: {host} does not serve alone")
    doctor = host.ctl("doctor")
    if doctor.status == 0 or not all(other.name in doctor.text for other in missing):
        raise Violation(f"members: doctor does not name {missing}: {doctor.text}")
    result = world.operator.deploy(Command("deploy", host, tag))
    if result.status:
        raise Violation(f"no veto: {host} cannot deploy alone: {result.text}")
    if not all(is_left_out(other.name, result) for other in missing):
        raise Violation(f"members: deploy does not name {missing}: {result.text}")
    for other in missing:
        other.boot()


def both_sides(game: Game, tag: str) -> None:
    """The two sides of a split get commands that contradict each other. The side with fewer commands has the last."""
    world, target = game.world, game.draw_target([0])
    early, late = game.dice.sample([target.host, target.peer], 2)
    kinds = game.dice.choice(CONTRADICTIONS)
    last = game.dice.choice(["deploy", "deploy", "bad deploy"])
    steps = [(early, "deploy"), (early, "deploy"), (early, kinds[0]), (late, kinds[1]), (late, last)]
    with split(world, target):
        for letter, (host, kind) in zip("abcde", steps):
            world.operator.execute(Command(kind, host, tag + letter, game.dice.randint(1, 5)))
    world.settle()
    if (loser := tag + "b") in world.expected.codes:
        expect(lambda: loser in kept_versions(world.founder), f"kept: the version {loser} is gone")


def clock_then_split(game: Game, tag: str) -> None:
    """A host gets a command while its clock is four hours ahead. The clock is corrected, and then the network splits."""
    world, target = game.world, game.draw_target([0])
    with wrong_clock(world, target):
        world.operator.execute(Command("secret", target.host, tag))
    world.settle()
    both_sides(game, tag)


def flapping_link(game: Game, tag: str) -> None:
    """The link between two hosts comes and goes three times."""
    target = game.draw_target([0])
    phases = [(is_cut, game.dice.choice([3, 8, 15])) for is_cut in [True, False] * 3]
    seen = live()
    for is_cut, seconds in phases:
        if is_cut:
            target.host.machine.silence(target.peer.machine)
            target.peer.machine.silence(target.host.machine)
        else:
            switch.heal()
        for _ in range(seconds):
            time.sleep(1)
            seen += [probe for probe in live() if probe not in seen]
    for name in {probe.name for probe in seen if not probe.name.startswith("agent")}:
        places = [host for host, _ in itertools.groupby(probe.host for probe in seen if probe.name == name)]
        if len(set(places)) < len(places):
            raise Violation(f"steady: {name} has moved along {places}")


def cancel(game: Game, tag: str) -> None:
    """A host is cut off during a deploy, which a rollback then cancels on the other side."""
    world = game.world
    host, lone = game.dice.sample(world.hosts, 2)
    pause = game.dice.choice([0, 15, 15])
    flag(f"slow-{host}")
    flag(f"began-{lone}", False)
    with futures.ThreadPoolExecutor(1) as pool:
        deploy = pool.submit(world.operator.run, Command("deploy", host, tag), shop_version(tag, SLOW_PREPARE))
        wait(Path(FOLDER, "flags", f"began-{lone}").exists, f"prepare on {lone}")
        cut(lone)
        need(whole(*world.without(lone)), "the majority does not continue")
        rollback = world.operator.run(Command("rollback", host, tag), "rollback shop")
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
    world, server = game.world, spare_host()
    server.install()
    server.boot()
    server.must("secret set blog TOKEN", tag)
    server.must(app(tag, "[program:blog]\ncommand=./probe\n", name="blog"))
    server.must("scale blog:blog=3")
    server.must("stop blog:blog_2")
    result = server.join(world.founder.token())
    say(f"  {server}: join -> {result.status}")
    has_joined = result.status == 0  # The command may also refuse, if it changes nothing.
    members = [*world.hosts, server] if has_joined else world.hosts
    expect(lambda: all(host.sees(len(members)) for host in members), f"members: after join: {result.text}")
    if has_joined:
        expect(lambda: all({"blog", "shop"} <= set(host.apps()) for host in members), "kept: an app is gone")
    expect(
        lambda: runs("blog", 2, tag) and all(probe.env.get("TOKEN") == tag for probe in live("blog")),
        f"kept: blog has lost its settings: {result.text}",
    )
    if has_joined:
        world.founder.must("undeploy blog --yes")
        world.founder.must(f"remove-node {server}")
    server.off()


def sick(game: Game, tag: str) -> None:
    """The disk of a host is full during a deploy, and during the rollback of that deploy."""
    world, target = game.world, game.draw_target([0])
    full, before = target.host, live("web")[0].code
    world.operator.touched = {full.name}
    with full_disk(world, target):
        for kind, line, code in ("deploy", shop_version(tag), tag), ("rollback", "rollback shop", before):
            # The status is 1 if a replica cannot leave the full host.
            result = world.operator.change_code(Command(kind, target.peer, tag), line, code)
            if {probe.code for probe in live_shop() if probe.host != full.name} != {code}:
                raise Violation(f"no veto: {full} has prevented the {kind}: {result.text}")
    world.expected.possible["code"] = {before}


def remove(game: Game, tag: str) -> None:
    """A host is removed while it is up or down. It boots again, misses a command, and is taken back."""
    world = game.world
    host = game.dice.choice(world.without(world.founder))
    others = world.without(host)
    is_down = game.dice.choice([False, True])
    world.operator.touched = {host.name}
    if is_down:
        host.off()
        need(whole(*others), f"the cluster does not notice the loss of {host}")
    else:
        world.evacuate(host)
    world.founder.must(f"remove-node {host}")
    if not is_down:
        host.off()
    host.boot()
    world.operator.execute(game.draw_command(others, tag))
    if soon(10, lambda: world.founder.sees(len(world.hosts)), 1):
        raise Violation(f"members: the removed {host} has returned by itself")
    host.join(world.founder.token()).checked(f"{host}: join")


EPISODES: dict[str, Callable[[Game, str], None]] = {
    "blackout": blackout,
    "survivor": survivor,
    "both sides": both_sides,
    "clock then split": clock_then_split,
    "flapping link": flapping_link,
    "cancel": cancel,
    "join": join,
    "sick": sick,
    "remove": remove,
    "broken host": broken_host,
    "scanner": scanner,
}
