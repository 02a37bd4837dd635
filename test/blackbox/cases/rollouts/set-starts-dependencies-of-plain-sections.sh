#!/bin/bash
# Plain sections name new programs in depends_on: one with rules, which needs another, and a plain one on the last node.
# One apply must start each program after those that it needs.
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=43020 nodes=2
mkdir "$d/set"
for n in $(seq $nodes); do fleet_node "$n" </dev/null; done
cluster
apply() { at 1 apply --yes --soak 1 "$d/set"; }
{
	logged_program proxy nodes=n1 depends_on=api
	logged_program api autostart=false depends_on=store
	logged_program store autostart=false
} >"$d/set/site.conf"
lone_rule api >"$d/set/api.xml"
lone_rule store '<identifiers>n2</identifiers>' >"$d/set/store.xml"
ends_with 0 'is in use' apply
log_is 'begin store,begin api,begin proxy'

: >"$d/log"
{
	logged_program mailer depends_on=cache
	logged_program cache nodes=n2
} >"$d/set/mail.conf"
ends_with 0 'is in use' apply
log_is 'begin cache,begin mailer,begin mailer'

: >"$d/log"
{
	logged_program feed nodes=n1 depends_on=index
	logged_program index nodes=n2 depends_on=disk
	logged_step format 4
	logged_program disk autostart=false
	printf '[group:vault]\nprograms=format,disk\n'
} >"$d/set/feed.conf"
echo '<root><application name="vault"><start_sequence>1</start_sequence><programs>
	<program name="format"><start_sequence>1</start_sequence><wait_exit>true</wait_exit><required>true</required></program>
	<program name="disk"><start_sequence>2</start_sequence></program></programs></application></root>' >"$d/set/vault.xml"
ends_with 0 'is in use' apply
log_is 'done format,begin disk,begin index,begin feed'
right "the new dependencies of plain sections start first"
