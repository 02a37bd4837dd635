"""Plays one seed for test/nemesis/run. Usage: play.py SEED ROUNDS [--database] [FAULT...]"""

import os
import sys

from episodes import EPISODES
from game import FAULTS, Game, Violation

from hosts import FOLDER, right, say, sh, wrong
from probes import picture


def play(seed: int, rounds: int, faults: list[str]) -> None:
    game = Game(seed)
    game.dice.shuffle(faults)
    for number in range(1, rounds + 1):
        fault = faults[number % len(faults)]
        try:
            if fault in EPISODES:
                say(f"round {number}: {fault}")
                EPISODES[fault](game, f"v{number}")
            else:
                game.play_round(number, fault)
            game.end_round()
        except Violation as violation:
            say(f"running: {picture()}")
            for line in ("apps", "releases shop", "doctor --nodes all"):
                print(game.founder.ctl(line, limit=15).text, end="")
            wrong(f"seed {seed}, round {number}: {violation}")


def main() -> None:
    seed, rounds = map(int, sys.argv[1:3])
    usual = [*FAULTS, *EPISODES]
    faults = [word for word in sys.argv[3:] if word != "--database"] or usual
    if unknown := set(faults) - {*usual, "database"}:
        sys.exit(f"unknown faults {sorted(unknown)}: choose from {sorted(set(usual))}")
    if "--database" in sys.argv:
        faults.append("database")
    try:
        play(seed, rounds, faults)
    except BaseException:
        if os.environ.get("LOGS"):
            sh(f'mkdir -p "$LOGS/{seed}"; cp {FOLDER}/*.out {FOLDER}/events "$LOGS/{seed}"')
        raise
    right(f"seed {seed}: the invariants held in each of {rounds} rounds")


if __name__ == "__main__":
    main()
