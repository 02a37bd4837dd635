"""Plays one seed for test/nightly/nemesis/run. Usage: play.py SEED ROUNDS [--database] [FAULT...]"""

import os
import sys

from episodes import EPISODES
from game import WIRE_FAULTS, Game
from strikes import FAULTS
from violation import Violation
from world import World

from hosts import FOLDER, right, say, sh, wrong
from probes import picture
from slow_links import has_tap_devices


def play(game: Game, rounds: int, faults: list[str], has_database: bool) -> None:
    world = game.world
    game.dice.shuffle(faults)
    if has_database:
        faults.insert(game.dice.randrange(min(rounds, len(faults) + 1)), "database")
    for number in range(1, rounds + 1):
        fault = faults[(number - 1) % len(faults)]
        say(f"round {number}: {fault}")
        if fault in WIRE_FAULTS and not has_tap_devices():
            say("  skipped: needs /dev/net/tun")
            continue
        try:
            with game.scripts.accompany_round():
                if fault in EPISODES:
                    EPISODES[fault](game, f"v{number}")
                else:
                    game.play_round(f"v{number}", fault)
                world.end_round()
        except Violation as violation:
            say(f"running: {picture()}")
            for line in ("apps", "releases shop", "doctor --nodes all"):
                print(world.founder.ctl(line, limit=15).text, end="")
            wrong(f"round {number} ({fault}): {violation}")


def main() -> None:
    seed, rounds = map(int, sys.argv[1:3])
    known = [*FAULTS, *EPISODES]
    faults = [word for word in sys.argv[3:] if word != "--database"] or [name for name in known if name != "database"]
    if unknown := set(faults) - set(known):
        sys.exit(f"unknown faults {sorted(unknown)}: choose from {sorted(known)}")
    try:
        world = World()
        play(Game(seed, world), rounds, faults, "--database" in sys.argv)
    except BaseException as error:
        if os.environ.get("LOGS"):
            sh(f'mkdir -p "$LOGS/{seed}"; cp {FOLDER}/*.out {FOLDER}/events "$LOGS/{seed}"')
        if isinstance(error, TimeoutError):
            print("timed out:", error)
            sys.exit(os.EX_TEMPFAIL)
        raise
    rows = f", and {len(world.ledger.acknowledged)} rows were written" if world.ledger else ""
    right(f"seed {seed}: the invariants held in each of {rounds} rounds; {world.visitors.summary()}{rows}")


if __name__ == "__main__":
    main()
