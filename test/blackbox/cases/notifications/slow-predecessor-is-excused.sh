#!/bin/bash
# The only host of an application loses power and returns, and its database starts slowly. The API that starts after the
# database is still shown as FATAL. doctor should say what it waits for, and its alert should be delayed.
# needs: curl
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=29810 nodes=3
rules "$(application shop 1 "$(optional db 1 n3)$(optional api 2 n3)" "$FAILOVER")"
configure < <(group shop slow:db api)
cluster
await_running shop:db shop:api
doctor_says() { at 1 doctor | grep -q "$1"; }
is_excused() { curl -sf "http://127.0.0.1:$((port + 1))/metrics" | grep -q '^supvisors_application_planned_outage.*"shop"'; }
crash 3
soon doctor_says 'shop:api.*No resource available' || untried "the API is not FATAL: $(at 1 doctor)"
is_excused && wrong "the loss of the host delays the alerts"
hold db
start 3
soon doctor_says 'shop:api.*waits for shop:db' || wrong "doctor does not name the database: $(at 1 doctor)"
soon is_excused || wrong "the slow database does not delay the alert: $(at 1 doctor)"
release db
soon sees 1 RUNNING shop:db shop:api || timed_out "shop does not return: $(events)"
right "the API is excused while it waits for the database"
