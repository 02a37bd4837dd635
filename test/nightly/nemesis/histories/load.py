"""Notices an overloaded machine, on which nodes lose each other by themselves, so that a verdict would mean nothing.

Busy cores alone do no harm. What matters is how late a sleeping thread wakes, because the daemons' timers fare alike.
"""

import threading
import time
from collections import deque

SAMPLE_PERIOD = 0.25
# The nodes of a history lose each other after four seconds of silence, and a quarter of that is still safe.
LONGEST_STALL = 1.0
# The machine is also overloaded if this many samples in a row are late by so many seconds on average.
WINDOW = 40
LONGEST_MEAN_DELAY = 0.1


class LoadWatch:
    def __init__(self) -> None:
        self.overload = ""  # This describes the first overload. It is empty as long as there was none.
        threading.Thread(target=self._watch, daemon=True).start()

    def _watch(self) -> None:
        delays = deque([0.0] * WINDOW, maxlen=WINDOW)
        while not self.overload:
            before = time.monotonic()
            time.sleep(SAMPLE_PERIOD)
            delays.append(time.monotonic() - before - SAMPLE_PERIOD)
            if delays[-1] > LONGEST_STALL:
                self.overload = f"the machine has stalled for {delays[-1]:.1f} s"
            elif sum(delays) / WINDOW > LONGEST_MEAN_DELAY:
                self.overload = f"timers have fired {sum(delays) / WINDOW:.2f} s late on average"
