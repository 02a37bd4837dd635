#!/bin/bash
# supvisors check finds the mistakes in the options of replicas, and accepts their right neighbours.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
try() {
	printf '[group:shop]\nprograms=web\n[program:web]\ncommand=/bin/sleep 1000\n%b\n' "$1" | member 1 "$2"
	said=$("$SUPERVISORD" check -c "$d/1/s.conf" 2>&1)
	[ $? -le 1 ]
} # 1: warnings
good() { try "$@" || wrong "check refuses '${1//\\n/ }': $(grep -vE '^(warning|note|$)' <<<"$said" | head -n 1)"; }
bad() { ! try "$@" || wrong "check finds no error in '${1//\\n/ }' $2"; }
names() {
	local word
	for word; do grep -qF "$word" <<<"$said" || wrong "the error does not name $word: $(grep -vE '^(warning|note|$)' <<<"$said" | head -n 1)"; done
}
good 'autostart=true'
for lines in replicas=0 replicas=1000 replicas=all 'replicas=3\nnumprocs=1' 'replicas=1\nschedule=@daily' 'replicas=all\nschedule=@daily' \
	'replicas=2\nmax_per_node=1\nexclusive=true\nport=8000\nservice=web'; do good "$lines"; done
for lines in replicas=-1 replicas=1001 replicas=many; do
	bad "$lines"
	names replicas
done
bad 'replicas=2\nschedule=@daily'
bad 'replicas=3\nnumprocs=2\nprocess_name=web_%(process_num)d'
names replicas numprocs
rules '<application name="shop"><programs><program name="web"><start_sequence>1</start_sequence></program></programs></application>'
good 'autostart=false' "rules_files=$d/rules.xml"
bad 'replicas=3' "rules_files=$d/rules.xml"
names s.conf rules.xml
rules '<application name="blog"><programs><program name="web"><start_sequence>1</start_sequence></program></programs></application>'
good 'replicas=3' "rules_files=$d/rules.xml"
right "check names each mistake with replicas, and accepts what is right"
