"""Rounds with random commands and timing.

A round runs a command, begins a fault during it, runs another command, and ends the fault. The cluster then has 60 s
to satisfy the invariants. They are described in invariants.py, commands.py, visitors.py, ledger.py, scripts.py and
strikes.py.
"""

import random
import time
from concurrent import futures

from commands import COMMANDS, Command
from scripts import Scripts
from strikes import FAULTS, Target
from world import World

from hosts import Host, say

LINK_FAULTS = {"link", "one-way link"}
WIRE_FAULTS = {"slow link", "deaf"}  # These need /dev/net/tun.
# During these faults, the host that is hit takes commands too.
MILD_FAULTS = {"cut", "address", "switch reboot", "split", "sick split", "clock", *LINK_FAULTS, *WIRE_FAULTS}


class Game:
    """A world, and the dice that decide what happens to it."""

    def __init__(self, seed: int, world: World) -> None:
        self.dice = random.Random(seed)
        self.world = world
        self.scripts = Scripts(seed, world.hosts)

    def draw_command(self, hosts: list[Host], tag: str) -> Command:
        return Command(self.dice.choice(COMMANDS), self.dice.choice(hosts), tag, self.dice.randint(1, 5))

    def draw_target(self, boot_pauses: list[int]) -> Target:
        hosts = self.world.hosts
        host, peer = self.dice.sample(hosts, 2)
        boots = [(each, self.dice.choice(boot_pauses)) for each in self.dice.sample(hosts, len(hosts))]
        return Target(host, peer, boots, self.dice.choice([7200, 7200, 20, -7200]))

    def play_round(self, tag: str, fault: str) -> None:
        world, operator = self.world, self.world.operator
        # Everything is drawn first, so that the timing of a round cannot change the later ones.
        target = self.draw_target([0, 0, 3, 14])
        others = world.without(target.host)
        first = self.draw_command(others if fault == "freeze" else world.hosts, tag + "a")
        second = self.draw_command(world.hosts if fault in MILD_FAULTS else others, tag + "b")
        delay = self.dice.uniform(0, 9 if first.kind in ("deploy", "rollback", "restart", "rotate") else 1)
        pause = self.dice.choice([0, 6, 20] if fault in LINK_FAULTS | WIRE_FAULTS else [0, 2, 6])

        if fault == "reinstall":  # The only live copy of the ledger must not be on the disk that is lost.
            world.evacuate(target.host)
            first, second = (
                c._replace(kind="deploy ledger") if c.kind == "move ledger" else c for c in (first, second)
            )
        say(f"  {fault} of {target.host}{f' to {target.peer}' if fault in LINK_FAULTS else ''} after {delay:.1f} s")
        operator.must_end = fault in LINK_FAULTS | WIRE_FAULTS
        with futures.ThreadPoolExecutor(1) as pool:
            pending = pool.submit(operator.execute, first)
            time.sleep(delay)
            operator.touched = {target.host.name}
            with FAULTS[fault](world, target):
                # The client may wait for its node to return. A mild fault lasts until the command has ended.
                has_ended = futures.wait([pending], None if fault in MILD_FAULTS else 12).done
                if has_ended:
                    pending.result()
                time.sleep(pause)
                if has_ended:
                    operator.execute(second)
            pending.result()
