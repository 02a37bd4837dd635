#!/bin/bash
# A QUORUM database is an application of its own. One set moves it into shop, and adds a migration between it and web. The
# two names must never run at once, and the migration must follow the new name.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
mkdir "$d/set"
bare
rule() { echo "<program name='$1'><start_sequence>$2</start_sequence><required>true</required>$3</program>"; }
application() { echo "<application name='$1'><start_sequence>1</start_sequence><programs>$2</programs></application>"; }
section() { printf '[program:%s]\ncommand=%s\nautostart=false\n%s\n' "$1" "$d/probe $2" "$3"; }
quorum='<partition_policy>QUORUM</partition_policy>'

echo "<root>$(application pg "$(rule pg 2 "$quorum")")$(application shop "$(rule web 3)")</root>" >"$d/set/rules.xml"
printf '%s\n' $'[group:shop]\nprograms=web' "$(section pg linger=1)" "$(section web)" >"$d/set/a.conf"
must 0 sv 1 apply --yes --soak 0 "$d/set"
await "the programs do not start" named "" "pg web"

step=$(rule migrate 2 '<wait_exit>true</wait_exit><step_scope>CLUSTER</step_scope>')
echo "<root>$(application shop "$(rule db 1 "$quorum")$step$(rule web 3)")</root>" >"$d/set/rules.xml"
printf '%s\n' $'[group:shop]\nprograms=db,migrate,web' "$(section db '' ready_check=log:ready)" "$(section web delay=0)" \
	"$(section migrate job $'autorestart=false\nstartsecs=0')" >"$d/set/a.conf"
mark
must 0 sv 1 apply --yes --soak 0 "$d/set"
await "the new programs do not run" named "" "db web"
order=$(events 'begin|gone|job' | cut -d' ' -f2,3 | paste -sd,)
now "the order is $order" test "$order" = 'gone pg,begin db,job migrate,gone web,begin web'
right "the old database has stopped before the new one began"
