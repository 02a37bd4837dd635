#!/bin/bash
# The next run of a job lies beyond the end of a leap year. Its zone has summer time, and rules instead of dates, as the
# built-in zones do. The daemon should plan the run, and end when it is asked to.
. "$(dirname "$0")/../lib.bash"
mkdir "$d/zones"
export ZONEINFO=$d/zones
# The script writes the zone. A case cannot set the clock, so the script also prints a schedule whose first match is at
# or after the end of the next leap year. With */N, the day of the month and the day of the week must both match.
schedule=$(
	python3 - "$ZONEINFO/Here" <<'X'
import datetime, struct, sys

def block(transition):
    counts = struct.pack(">6I", 0, 0, 0, 1, 1, 4)
    return b"TZif2" + bytes(15) + counts + transition + b"\0" + struct.pack(">iBB", 3600, 0, 0) + b"CET\0"

with open(sys.argv[1], "wb") as zone:
    zone.write(block(bytes(4)) + block(bytes(8)) + b"\nCET-1CEST,M3.5.0,M10.5.0/3\n")

today = datetime.date.today()
year_end = datetime.date(today.year + -today.year % 4, 12, 31)
for run in (year_end + datetime.timedelta(days) for days in range(365)):
    earlier = (today + datetime.timedelta(days) for days in range((run - today).days))
    matches = [day for day in earlier if (day.month, day.weekday()) == (run.month, run.weekday()) and day.day in (1, run.day)]
    if run.day > 16 and not matches:
        print(f"0 12 */{run.day - 1} {run.month} {run.isoweekday()}")
        break
X
)
conf <<X
[program:report]
command=true
schedule=$schedule
schedule_timezone=Here
X
up
is_planned() { timeout 5 "$SUPERVISORCTL" -c "$d/s.conf" status report | grep -q 'next run'; }
soon is_planned || wrong "the job with the schedule $schedule gets no next run"
kill "$pid"
has_ended() { ! kill -0 "$pid"; }
soon has_ended || wrong "the daemon does not end"
right "the job with the schedule $schedule has a next run"
