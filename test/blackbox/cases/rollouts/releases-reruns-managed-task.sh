#!/bin/bash
# A managed application has two manual tasks. One ends before startsecs, which makes it FATAL, and the other still runs.
# Neither deploy nor apply may run them again, or fail because of them.
. "$(dirname "$0")/../lib.bash"
port=31770 nodes=2
for n in 1 2; do
	mkdir -p "$d/srv$n"
	printf '[release:shop]\npath=%s\n' "$d/srv$n" | node $n
	sed -i 's/^\[supervisord\]/&\nfleet=true/' "$d/$n/s.conf"
done
mkdir "$d/set" "$d/release"
touch "$d/runs" "$d/release/file"
echo "<root><application name='shop'><start_sequence>1</start_sequence><programs><program name='web'><start_sequence>1</start_sequence></program></programs></application></root>" >"$d/set/rules.xml"
# apply VERSION changes the sections of web and quick.
apply() {
	cat >"$d/set/shop.conf" <<X
[group:shop]
programs=web,quick,slow
[program:web]
command=sleep 100$1
autostart=false
startsecs=0
[program:quick]
command=sh -c "echo quick >>$d/runs" $1
autostart=false
startsecs=60
startretries=0
[program:slow]
command=sh -c "echo slow >>$d/runs; exec sleep 1000"
autostart=false
autorestart=false
startsecs=0
X
	at 1 apply --yes --soak 0 "$d/set"
}
runs() { sort "$d/runs" | xargs; }
ran_once() { [ "$(runs)" = "quick slow" ]; }
cluster
apply 1 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
at 2 start shop:quick shop:slow >/dev/null
soon ran_once || wrong "the runs are '$(runs)'"
at 1 deploy shop "$d/release" --soak 0 >"$d/o" || wrong "deploy fails: $(tail -n 2 "$d/o" | xargs -0)"
apply 2 >"$d/o" || wrong "apply fails: $(tail -n 2 "$d/o" | xargs -0)"
ran_once && right "each task ran once"
wrong "the user started each task once, and the runs are '$(runs)'"
