"""Generates the story of a seed.

The generator avoids rules for which Python Supvisors has no single outcome. The comments below name each such rule.
"""

from random import Random

from story import NODES, Action, Application, Kind, Program, Step, Story

DISTRIBUTIONS = ["ALL_INSTANCES", "ALL_INSTANCES", "SINGLE_INSTANCE", "SINGLE_NODE"]
LOAD_STRATEGIES = ["LESS_LOADED", "MOST_LOADED", "LESS_LOADED_NODE", "MOST_LOADED_NODE"]
STARTING_FAILURES = ["ABORT", "STOP", "CONTINUE"]
RUNNING_FAILURES = ["CONTINUE", "RESTART_PROCESS", "STOP_APPLICATION", "RESTART_APPLICATION"]
KIND_WEIGHTS: dict[Kind, int] = {"service": 10, "task": 8, "broken service": 1, "broken task": 1}


def generate_story(seed: int) -> Story:
    random = Random(seed)
    hosts = random.choice([(1, 2, 3), (1, 2, 3), (1, 1, 2), (1, 2, 2)])
    # Only one application has loads. With two, the placement would depend on which sequence advances first.
    names = ["a_1", "b_2", "c_3"]
    applications = tuple(_generate_application(random, name, has_loads=name == names[0]) for name in names)
    return Story(seed, hosts, applications, _generate_steps(random, applications))


def _pick_nodes(random: Random) -> str:
    return ",".join(random.sample(NODES, random.randint(1, 3)))


def _generate_application(random: Random, name: str, has_loads: bool) -> Application:
    count = random.randint(2, 4)
    # The original restarts the lost processes of one position in the order of a set, which matters if they have loads.
    positions = list(range(1, count + 1)) if has_loads else sorted(random.choices([1, 2, 3], k=count))
    kinds = random.choices(list(KIND_WEIGHTS), list(KIND_WEIGHTS.values()), k=count - 1)
    kinds.append("service")
    if random.random() < 0.2:
        positions.append(0)
        kinds.append("service")
    programs = tuple(
        _generate_program(random, f"{name[0]}{number}", kind, position, has_loads)
        for number, (kind, position) in enumerate(zip(kinds, positions), 1)
    )
    return Application(
        name=name,
        start_sequence=random.choice([0, 1, 1, 1, 2, 2]),
        distribution=random.choice(DISTRIBUTIONS),
        identifiers=random.choice(
            ["*", "*", "#", f"#,{_pick_nodes(random)}", _pick_nodes(random), _pick_nodes(random)]
        ),
        starting_strategy=random.choice(LOAD_STRATEGIES if has_loads else ["CONFIG"] * 7 + ["LOCAL"]),
        starting_failure_strategy=random.choice(STARTING_FAILURES),
        running_failure_strategy=random.choice(RUNNING_FAILURES),
        programs=programs,
    )


def _generate_program(random: Random, name: str, kind: Kind, position: int, has_loads: bool) -> Program:
    numprocs, identifiers = 1, random.choice(["*", _pick_nodes(random), _pick_nodes(random)])
    running_failure = random.choice(RUNNING_FAILURES) if random.random() < 0.25 else ""
    if kind in ("broken service", "broken task"):
        # With RESTART_APPLICATION, the original would restart the application forever.
        running_failure = random.choice(["CONTINUE", "RESTART_PROCESS", "STOP_APPLICATION"])
    elif random.random() < 0.3:
        numprocs = random.randint(2, 3)
        identifiers = random.choice("##@") + random.choice(["", f",{_pick_nodes(random)}"])
    return Program(
        name=name,
        kind=kind,
        numprocs=numprocs,
        identifiers=identifiers,
        start_sequence=position,
        stop_sequence=random.randint(1, 3) if random.random() < 0.2 else position,
        required=position > 0 and random.random() < 0.5,
        expected_loading=random.randint(1, 3) if has_loads else 0,
        starting_failure_strategy=random.choice(STARTING_FAILURES) if random.random() < 0.2 else "",
        running_failure_strategy=running_failure,
    )


def _generate_steps(random: Random, applications: tuple[Application, ...]) -> tuple[Step, ...]:
    """Returns a story in which one node is lost and returns, with random events before, between and after."""
    steps = [Step("boot")]
    steps += [Step("start_application", random.choice(NODES), a.name) for a in applications if not a.start_sequence]
    lost = random.choice(NODES)
    remaining = tuple(node for node in NODES if node != lost)
    for _ in range(random.randint(0, 2)):
        steps += _generate_episode(random, applications, NODES)
    steps.append(Step("lose", lost))
    if random.random() < 0.5:
        steps += _generate_episode(random, applications, remaining)
    steps.append(Step("return", lost))
    steps += _generate_episode(random, applications, NODES)
    return tuple(steps)


def _generate_episode(random: Random, applications: tuple[Application, ...], nodes: tuple[str, ...]) -> list[Step]:
    episodes: list[list[Action]] = [
        ["kill"],
        ["kill"],
        ["kill", "start_process"],
        ["stop_process"],
        ["stop_process", "start_process"],
        ["stop_application"],
        ["stop_application", "start_application"],
        ["restart_application"],
    ]
    application = random.choice(applications)
    service = random.choice([name for name, program in application.processes.items() if program.kind == "service"])
    return [
        Step(
            action=action,
            node="" if action == "kill" else random.choice(nodes),
            application=application.name,
            process="" if action.endswith("_application") else service,
        )
        for action in random.choice(episodes)
    ]
