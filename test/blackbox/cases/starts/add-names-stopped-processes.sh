#!/bin/bash
# An install script runs stop, remove and add on a host. The stop has reached a process on another host, which must run
# again. After a stop by name, add must say that the process stays stopped.
# Before that, "clear" must accept the name of the application.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44160 nodes=2
rules "$(application shop 1 "$(optional db 1 n1)")"
configure < <(group shop db)
cluster
await_running shop:db

for n in 1 2; do
	ends_with 0 'shop:db: cleared' at "$n" clear shop
	ends_with 0 'shop:db: cleared' at "$n" clear 'shop:*'
done

ends_with 0 '' at 2 remove shop
ends_with 0 '' at 2 add shop
grep -q warning <<<"$said" && wrong "add warns although db runs: $said"
ends_with 0 '' at 2 stop 'shop:*'
soon sees 2 STOPPED shop:db || untried "db does not stop"
ends_with 0 '' at 2 remove shop
ends_with 0 '' at 2 add shop
grep -q warning <<<"$said" && wrong "add warns after the stop of the group: $said"
soon sees 2 RUNNING shop:db || wrong "db stays down after the install script"

ends_with 0 '' at 2 stop shop:db
ends_with 0 '' at 2 remove shop
ends_with 0 'warning: .* stay stopped .*: shop:db' at 2 add shop
right "add undoes only the stop of the group"
