#!/bin/bash
# A script runs restart_sequence, start_application and restart_application. They must end with 1 if a required program has
# failed, and with 0 for an application of successful steps, and for one that is starting or running already.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43700 nodes=2
rules "$(application shop 0 "$(required db 1 n1)$(required migrate 2 n1 "$WAIT_EXIT")$(required web 3 n1)")
	$(application batch 0 "$(required report 1 n2 "$WAIT_EXIT")")
	$(application feed 1 "$(required fetch 1 n2 "$WAIT_EXIT")")"
configure < <(group shop db step:migrate web && group batch step:report && group feed step:fetch)
touch "$d/fetch.fails"
cluster

ends_with 1 'feed:fetch: ERROR' at 1 restart_sequence
rm "$d/fetch.fails"
ends_with 0 'completed: True' at 1 restart_sequence

ends_with 0 '^batch started: True$' at 1 start_application CONFIG batch
ends_with 0 '^batch restarted: True$' at 1 restart_application CONFIG batch
touch "$d/report.fails"
ends_with 1 NOT_RUNNING at 1 start_application CONFIG batch

hold migrate
submit first 1 start_application CONFIG shop
soon sees 2 RUNNING shop:migrate || untried "the migration does not start: $(reply first)"
submit second 2 start_application CONFIG shop
soon 2 has_ended second && wrong "the second command has not waited for the sequence: $(reply second)"
release migrate
soon has_ended first && soon has_ended second || timed_out "the commands do not end: $(events)"
has_succeeded first && has_succeeded second || wrong "a complete start has failed: $(reply first); $(reply second)"
ends_with 0 ALREADY_STARTED at 2 start_application CONFIG shop

touch "$d/migrate.fails"
ends_with 1 'shop:migrate: ERROR.*code 1' at 2 restart_application CONFIG shop
ends_with 1 'shop:migrate: ERROR' at 1 start_application CONFIG shop
right "each exit status has told the result of the sequence"
