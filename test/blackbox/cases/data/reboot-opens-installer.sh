#!/bin/bash
# An app keeps plain files. The refused deploy dictates shared, and the next one says that the app is
# sticky. The app waits while its host reboots. It stops being sticky once that folder is disposable.
# A file that it writes in HOME just before a shutdown also makes it wait.
# weight: 3
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
is_free() { sv 1 data shop | grep -q 'not sticky'; }
is_waiting() { sv "$(other "$home")" apps | grep -q "shop waits for its data node n$home"; }
shut_down() {
	local pid
	pid=$(daemon "$home")
	kill "$pid"
	wait "$pid"
}
gates
form
own=written_files=refuse
version v1
launch v1
home=$(place)
must 0 sv 1 run shop --nodes "n$home" -- sh -c 'mkdir pages; date >pages/start.txt' </dev/null
ends_with 1 'shared=pages/ ' ship 1 v1
own+=$'\nshared=pages/'
version v1 '' max_per_node=1
ends_with 0 "shop is sticky: it runs only on n$home" ship 1 v1
shut_down
await "the app does not wait for its host" is_waiting
back "$home"
await "the app does not return to its files" on web "n$home"
own+=$'\ndisposable=pages/'
version v1 '' max_per_node=1
must 0 ship 1 v1
await "disposable files keep the app sticky" is_free
date >"$(seat HOME)/late.txt"
shut_down
await "the app leaves a file that is newer than the last search" is_waiting
right "the app does not start without the files that it needs"
