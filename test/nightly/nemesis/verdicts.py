"""Episodes in which the cluster must tell a broken replica from a good one, and their invariants:

no trade   No command trades a replica that serves for a broken one. A halted restart may cost one, but not the last.
gated      No visitor gets status 500 from a new replica while a good sibling serves.
true       A command that ends with status 0 leaves no broken replica.
calm       The burst of a scanner fails no deploy, and opens no error.
"""

import contextlib
from collections.abc import Callable, Iterator
from concurrent import futures

from commands import Command
from game import Game
from versions import SHOP_DOMAIN
from violation import Violation, expect
from visitors import request
from world import World

from hosts import CONTROL, ROLLOUT_PATIENCE, Host, Result, say, soon, wait
from probes import Probe, flag, live, picture

SCANNED_PAGES = ["xmlrpc", "wp-login", "admin", "setup", "shell", "config"]
ERROR_DELAY = 50  # On a quiet site, failed requests become an error after 40 s.


def scale(world: World, count: int) -> None:
    world.operator.execute(Command("scale", world.founder, "", count))
    world.settle()


def draw_holder(game: Game) -> Host:
    """Scales the web servers, and returns a host that runs one."""
    scale(game.world, game.dice.choice([1, 3]))
    hosts = game.dice.sample(game.world.hosts, len(game.world.hosts))
    return next(host for host in hosts if any(probe.host == host.name for probe in live("web")))


@contextlib.contextmanager
def broken(world: World, host: Host, code: str, may_lose: int = 0) -> Iterator[Callable[[Result], None]]:
    """Makes the web servers fail that start on a host with this code, as if a database refused new connections.

    It yields a function that checks the invariants after a command, which may cost may_lose replicas if it halts.
    """
    before, failures = live("web"), world.visitors.count(500)

    def is_broken(probe: Probe) -> bool:
        return (probe.host, probe.code) == (host.name, code) and probe not in before and not CONTROL

    def count_serving() -> int:
        return sum(not is_broken(probe) for probe in live("web"))

    def check(result: Result) -> None:
        if result.status == 0 and any(map(is_broken, live("web"))):
            raise Violation(f"true: the command has succeeded, but a web server on {host} is broken: {result.text}")
        if not count_serving():
            raise Violation(f"no trade: the last good web server is gone: {picture()}")
        wanted = len(before) - (may_lose if result.status else 0)
        expect(lambda: count_serving() >= wanted, f"no trade: fewer than {wanted} web servers work: {result.text}")
        if soon(3, lambda: world.visitors.count(500) > failures):
            raise Violation(f"gated: {world.visitors.count(500) - failures} visitors got status 500 from {host}")

    for probe in before:
        flag(f"connected-{probe.pid}")
    say(f"  new web servers of {code} fail on {host}")
    flag(f"broken-{host}-{code}", not CONTROL)
    yield check
    flag(f"broken-{host}-{code}", False)
    for probe in before:
        flag(f"connected-{probe.pid}", False)


def broken_deploy(game: Game, client: Host, tag: str) -> None:
    with broken(game.world, draw_holder(game), tag) as check:
        check(game.world.operator.deploy(Command("deploy", client, tag)))


def broken_rollback(game: Game, client: Host, tag: str) -> None:
    operator, code = game.world.operator, live("web")[0].code
    operator.deploy(Command("deploy", client, tag)).checked("a good deploy")
    with broken(game.world, draw_holder(game), code) as check:
        check(operator.change_code(Command("rollback", client, tag), "rollback shop", code))


def broken_restart(game: Game, client: Host, tag: str) -> None:
    with broken(game.world, draw_holder(game), live("web")[0].code, may_lose=1) as check:
        check(game.world.operator.restart(Command("restart", client, tag)))


def broken_drain(game: Game, client: Host, tag: str) -> None:
    """Both good hosts are drained, so that the replicas can only go to the broken one."""
    world = game.world
    host = game.dice.choice(world.without(draw_holder(game)))
    if any(probe.host != host.name for probe in live("till")):
        client.must(f"data move ledger {host}")
    with broken(world, host, live("web")[0].code) as check:
        for other in world.without(host):
            check(world.operator.run(Command("drain", client, tag), f"drain {other}"))
    for other in world.without(host):
        client.must(f"undrain {other}")


def broken_rebalance(game: Game, client: Host, tag: str) -> None:
    """The broken host is empty, so that it is due to get a replica."""
    world, host = game.world, game.dice.choice(game.world.hosts)
    scale(world, 3)
    world.evacuate(host)
    client.roll_out(f"drain {host}")
    client.must(f"undrain {host}")
    world.settle()
    with broken(world, host, live("web")[0].code) as check:
        check(world.operator.run(Command("rebalance", client, tag), "rebalance"))


def broken_host(game: Game, tag: str) -> None:
    """Each command that replaces replicas meets a host on which they pass their check, but respond with status 500."""
    steps = [broken_deploy, broken_rollback, broken_restart, broken_drain, broken_rebalance]
    game.dice.shuffle(steps)
    game.world.operator.must_end = True
    for letter, step in zip("abcde", steps):
        step(game, game.dice.choice(game.world.hosts), tag + letter)
        game.world.settle()


def scan(host: Host) -> None:
    paths = ["/" if CONTROL else f"/{page}.php" for page in SCANNED_PAGES]
    say(f"  a scanner gets {[request(host, SHOP_DOMAIN, path).status for path in paths]} from {host}")


def scanner(game: Game, tag: str) -> None:
    """At night, a scanner is the only visitor. It comes when a deploy has stopped the last old replica, and after it."""
    world = game.world
    client, entry = game.dice.choices(world.hosts, k=2)
    scale(world, game.dice.choice([1, 3]))
    world.operator.must_end = True
    world.visitors.awake.clear()
    with futures.ThreadPoolExecutor(1) as pool:
        deploy = pool.submit(world.operator.deploy, Command("deploy", client, tag), "--soak 10")
        wait(lambda: deploy.done() or {p.code for p in live("web")} == {tag}, "the new replicas", ROLLOUT_PATIENCE)
        futures.wait([deploy], 3)  # The replica needs a moment to get its route.
        scan(entry)
    complaints = [f"it has failed a deploy: {deploy.result().text}"] if deploy.result().status else []
    scan(entry)
    if soon(ERROR_DELAY, lambda: "error (requests)" in client.ctl("doctor", quiet=True).text, 3):
        complaints.append("it has opened an error")
    if complaints:
        raise Violation(f"calm: a scanner came, and {', and '.join(complaints)}")
    world.visitors.awake.set()
