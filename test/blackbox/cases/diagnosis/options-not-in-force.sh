#!/bin/bash
# A user edits options and runs reread, reload or upgrade, none of which applies them. doctor should name each option
# with the command that applies it, and find nothing after that command.
. "$(dirname "$0")/../lib.bash"
write() { conf "$1" <<<$'[program:web]\ncommand=sleep 1000\nstartsecs=0\n'"$2"; }
changes() { ctl doctor | grep -A 1 '(changed)' | tr '\n' ' '; }
expect() { [[ $(changes) =~ $2 ]] || wrong "$1, doctor says: $(changes)"; }
upgrade() { ctl upgrade >"$d/upgrade" || untried "$(cat "$d/upgrade")"; }

write minprocs=50
up
reach web RUNNING
write minprocs=50 stopwaitsecs=3
ctl reread >/dev/null
expect "after reread" 'web: .*not in force.*stopwaitsecs.*supervisorctl update web'
upgrade
expect "after an upgrade" 'web: .*not in force.*stopwaitsecs'
write minprocs=50
expect "after the edit was undone" '^[^(]*\(changed\) [^ ]*s.conf was changed since it was read[^(]*$'
write minprocs=50 stopwaitsecs=3
ctl update web >/dev/null
expect "after update" '^$'

write $'minprocs=60\nstrip_ansi=true' stopwaitsecs=3
expect "after an edit of [supervisord]" 'minprocs of.*supervisorctl shutdown.*strip_ansi of.*supervisorctl reload'
before=$(ctl pid web)
ctl reload >/dev/null
reloaded() { is web RUNNING && [ "$(ctl pid web)" != "$before" ]; }
soon reloaded || untried "web does not run after the reload"
expect "after reload" '^[^(]*\(changed\)[^(]*minprocs of[^(]*$'
upgrade
expect "after reload and an upgrade" 'minprocs of'
kill "$pid"
wait "$pid"
up
expect "after a new start" '^$'
right "doctor names the options that are not in force"
