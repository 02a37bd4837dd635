#!/bin/bash
# With restore_state=true, a user stops and starts programs with rules, and all hosts lose power at once. The commands should
# survive that and an sreload, and no finished step should run again. Without the option, the rules alone should decide.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=41940 nodes=2
rules "$(application shop 1 "$(required migrate 1 '*' "$WAIT_EXIT")$(optional worker 2 '*')")
	$(application lab 0 "$(required restore 1 '*' "$WAIT_EXIT")$(optional ui 2 n2)")
	$(application site 1 "$(required setup 1 '*' "$WAIT_EXIT")$(optional web 2 n2)$(optional tool 0 n2)")
	$(application eager 0 '')"
configure <<X
$(group shop step:migrate worker)
$(group lab step:restore ui)
$(group site step:setup web tool)
X
printf '[program:eager]\ncommand=sh %s eager %%(here)s\nstartsecs=0\n' "$d/program" >>"$d/1/s.conf"
sed -i '/^\[supervisord\]/a restore_state=true' "$d"/[12]/s.conf
cluster
await_running shop:worker site:web eager
at 1 start_application CONFIG lab >/dev/null || untried "lab does not start"
at 1 start_args site:tool -v >/dev/null || untried "tool does not start"
at 2 stop_process eager >/dev/null || untried "eager does not stop"
await_running lab:ui site:tool
at 1 stop_application shop >/dev/null || untried "shop does not stop"

# expect WHEN checks which programs have started, once the last ones are running.
expect() {
	local started
	soon sees 1 RUNNING lab:ui site:web site:tool && soon settled || wrong "after $1, programs are missing: $(events)"
	soon happened 'start ui' && soon happened 'start web' && soon happened 'start tool'
	started=$(grep ^start "$d/events" | cut -d' ' -f2 | sort | xargs)
	[ "$started" = "setup tool ui web" ] || wrong "after $1, these programs have started: $started"
	happened 'start tool n2' || wrong "after $1, tool runs where its rules forbid it: $(events)"
	grep -qa -- -v "/proc/$(at 2 pid site:tool)/cmdline" || wrong "after $1, tool has lost its arguments"
}
crash 1
crash 2
forget_events
cluster
expect "a power cut"
at 2 why shop:worker | grep -q 'a user has stopped' || wrong "why does not name the stop: $(at 2 why shop:worker)"

forget_events
at 1 sreload >/dev/null || untried "sreload fails"
soon happened 'start setup' || wrong "sreload runs no step: $(events)"
expect sreload

crash 1
crash 2
sed -i /^restore_state/d "$d"/[12]/s.conf
forget_events
cluster
soon happened 'start worker' || wrong "without the option, shop stays stopped: $(events)"
happened 'start ui' && wrong "without the option, lab starts"
[ -z "$(find "$d" -name managed.json)" ] || wrong "the outdated file is kept"
right "the commands survive with restore_state, and only with it"
