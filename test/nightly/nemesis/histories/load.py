"""Notices an overloaded machine, on which nodes lose each other by themselves, so that a verdict would mean nothing."""

import os
import threading
import time
from collections import deque
from pathlib import Path

SAMPLE_PERIOD = 0.25
# The nodes of a history lose each other after four seconds of silence, and a quarter of that is still safe.
LONGEST_STALL = 1.0
# The machine is also overloaded if so many tasks for each core want to run, on average over ten seconds.
MOST_TASKS_PER_CORE = 6


def count_runnable_tasks() -> int:
    return int(Path("/proc/loadavg").read_text().split()[3].partition("/")[0])


class LoadWatch:
    def __init__(self) -> None:
        self.overload = ""  # This describes the first overload. It is empty as long as there was none.
        threading.Thread(target=self._watch, daemon=True).start()

    def _watch(self) -> None:
        window = int(10 / SAMPLE_PERIOD)
        samples = deque([0] * window, maxlen=window)
        while not self.overload:
            before = time.monotonic()
            time.sleep(SAMPLE_PERIOD)
            stall = time.monotonic() - before - SAMPLE_PERIOD
            samples.append(count_runnable_tasks())
            tasks_per_core = sum(samples) / window / (os.cpu_count() or 1)
            if stall > LONGEST_STALL:
                self.overload = f"the machine has stalled for {stall:.1f} s"
            elif tasks_per_core > MOST_TASKS_PER_CORE:
                self.overload = f"{tasks_per_core:.0f} tasks have competed for each core"
