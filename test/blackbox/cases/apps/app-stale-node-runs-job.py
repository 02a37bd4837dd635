#!/usr/bin/env python3
# A node is cut off during a deploy, and its prepare then fails. The job must run the new version, on another node.
# needs: root ip unshare setpriv


from hosts import FOLDER, cluster, cut, heal, need, right, wait, whole, wrong
from probes import app, events, flag

JOB = "[program:report]\ncommand=./probe job 0\nschedule=*/2 * * * * *\n"
PREPARE = f'prepare=sh -c "test ! -e {FOLDER}/flags/broken-$PROBE_HOST"'

hosts = cluster()
hosts[0].must(app("v1", JOB, PREPARE))
wait(lambda: events("job"), "a run of the job")
stale = next(host for host in hosts if host.name == events("job")[-1].host)
rest = [host for host in hosts if host is not stale]
cut(stale)
need(whole(*rest), "the majority does not continue")
rest[0].must(app("v2", JOB, PREPARE))
flag(f"broken-{stale}")
earlier = len(events("job"))
heal(stale)
need(whole(*hosts), "the network does not heal")
healed = len(events("job"))
wait(lambda: len(events("job")) >= healed + 3, "three more runs")
if old := [run for run in events("job")[earlier:] if run.code != "v2"]:
    wrong(f"version 2 is in use, but the job ran as {old}")
right("the job runs the version in use")
