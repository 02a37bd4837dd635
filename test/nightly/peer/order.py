"""Reduces the events of a step to the order that the rules determine."""

from itertools import groupby, permutations

from outcome import Event, Outcome
from story import Application, Story


def group_events(application: Application, events: list[Event]) -> list[list[Event]]:
    """Groups consecutive events of one position in a sequence. Each group is sorted, because its events race.

    The end of a wait_exit program belongs to the position of its start. A sequence that does not wait for the end
    therefore has different groups.
    """

    def position(event: Event) -> tuple[str, int]:
        program = application.processes[event.process]
        return ("stop", program.stop_sequence) if event.verb == "stop" else ("start", program.start_sequence)

    return [sorted(group) for _, group in groupby(events, position)]


def find_overtakes(story: Story, outcome: Outcome) -> set[tuple[str, str]]:
    """Returns the pairs of applications in which the first began before the second had finished, despite a higher
    start_sequence."""
    moments = {
        application: [
            index
            for index, event in enumerate(outcome.events)
            if event.verb != "stop" and event.process in application.processes
        ]
        for application in story.applications
    }
    started = [application for application in moments if moments[application] and application.start_sequence]
    return {
        (later.name, earlier.name)
        for later, earlier in permutations(started, 2)
        if later.start_sequence > earlier.start_sequence and moments[later][0] < moments[earlier][-1]
    }
