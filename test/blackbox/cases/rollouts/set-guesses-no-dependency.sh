#!/bin/bash
# New programs with rules that no depends_on names must start after the replicas: a consumer of a new queue, which must not
# disturb its running application, and an optional step.
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=43420 nodes=2
mkdir "$d/set"
for n in $(seq $nodes); do fleet_node "$n" </dev/null; done
cluster
apply() { at 1 apply --yes --soak 1 "$d/set"; }
shop() { # shop [PROGRAMS]
	{
		logged_program api autostart=false
		printf '[group:shop]\nprograms=api%s\n' "$1"
	} >"$d/set/shop.conf"
}
echo '<root><application name="shop"><start_sequence>1</start_sequence><starting_failure_strategy>STOP</starting_failure_strategy><programs>
	<program name="api"><start_sequence>1</start_sequence><required>true</required></program>
	<program name="consumer"><start_sequence>2</start_sequence><required>true</required></program>
	</programs></application></root>' >"$d/set/shop.xml"
shop
apply >/dev/null || untried "the first set fails"

shop ,consumer
logged_program consumer autostart=false >"$d/set/consumer.conf"
logged_program queue replicas=2 >"$d/set/queue.conf"
ends_with 0 'is in use' apply
log_is 'begin api,begin queue,begin queue,begin consumer'

: >"$d/log"
logged_program queue replicas=2 environment=VERSION=2 >"$d/set/queue.conf"
logged_step warm >"$d/set/warm.conf"
lone_rule warm '<wait_exit>true</wait_exit>' >"$d/set/warm.xml"
ends_with 0 'is in use' apply
log_is '((begin|end) queue,){4}done warm'
right "the consumer and the optional step start after the replicas"
