"""Plays the story of one seed on the daemon in $SUPERVISORD, and prints the outcomes as JSON.

The harness reads $SUPERVISORD when it is imported, so each play needs a process of its own.
"""

import os
import signal
import sys
import time
from xmlrpc.client import Fault

from generate import generate_story
from outcome import Copy, Event, Outcome, encode_outcomes
from story import Step
from story_cluster import StoryCluster

from cluster_harness import ABNORMAL_TERMINATION, ALREADY_STARTED, NOT_RUNNING, UP, Node, wait_until
from waiting import SLOW

# A step is over when the cluster has been idle for this many seconds. The original postpones some reactions until
# its next tick, which comes every 5 seconds.
QUIET = 6 * SLOW


def play_step(cluster: StoryCluster, step: Step) -> Outcome:
    cluster.mark()
    if step.action == "boot":
        for node in cluster.nodes:
            node.start()
    elif step.action == "lose":
        Node.kill(cluster[step.node])  # Host.kill would also kill the other node of a shared host.
    elif step.action == "return":
        cluster[step.node].start()
    elif step.action == "kill":
        for copy, pid in read_pids(cluster).items():
            if copy.process == step.process:
                os.killpg(pid, signal.SIGKILL)
    else:
        send_request(cluster, step)
    wait_quiet(cluster, step)
    events = [Event(verb, process, node) for _, verb, process, node, _ in cluster.activity()]
    return Outcome(events, sorted(read_pids(cluster)), cluster.master().nick)


def send_request(cluster: StoryCluster, step: Step) -> None:
    application = next(a for a in cluster.story.applications if a.name == step.application)
    arguments = [f"{step.application}:{step.process}" if step.process else step.application]
    if step.action not in ("stop_application", "stop_process"):
        arguments.insert(0, application.starting_strategy)
    try:
        getattr(cluster[step.node].supvisors, step.action)(*arguments)
    except Fault as fault:
        # The generator does not know what will run, so a story may stop a stopped process or start a broken one.
        if fault.faultCode not in (ABNORMAL_TERMINATION, ALREADY_STARTED, NOT_RUNNING):
            raise


def read_pids(cluster: StoryCluster) -> dict[Copy, int]:
    """Asks each node for its own processes, so that a wrong view of the cluster cannot hide a copy."""
    return {
        Copy(info["name"], node.nick): info["pid"]
        for node in cluster.up()
        for info in node.supervisor.getAllProcessInfo()
        if info["pid"]
    }


def is_idle(cluster: StoryCluster) -> bool:
    """Reports whether every live node is in OPERATION, knows which nodes are alive, and has no job."""
    expected = {node.ident: "RUNNING" if node.alive() else "STOPPED" for node in cluster.nodes}
    return all(
        state["fsm_statename"] == "OPERATION"
        and state["instance_states"] == expected
        and not state["starting_jobs"]
        and not state["stopping_jobs"]
        for state in (node.supvisors.get_supvisors_state() for node in cluster.up())
    )


def wait_quiet(cluster: StoryCluster, step: Step) -> None:
    def stays_idle() -> bool:
        if not is_idle(cluster):
            return False
        size = os.path.getsize(cluster.log)
        time.sleep(QUIET)
        return is_idle(cluster) and os.path.getsize(cluster.log) == size

    time.sleep(1)  # Most reactions have begun by then, which saves a second period of QUIET.
    wait_until(stays_idle, UP, f"an idle cluster after the step '{step}'", period=1)


def main() -> None:
    story = generate_story(int(sys.argv[1]))
    cluster = StoryCluster(story)  # The harness closes the cluster when this process exits.
    print(encode_outcomes([play_step(cluster, step) for step in story.steps]))


if __name__ == "__main__":
    main()
