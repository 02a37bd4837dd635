#!/bin/bash
# The Master knows why a program cannot be placed; who asks for the start must be told.
. "$(dirname "$0")/../lib.bash"
port=41350 nodes=1
echo "<root><application name='app'><programs><program name='web'><expected_loading>60</expected_loading></program><program name='db'><expected_loading>60</expected_loading></program></programs></application></root>" >"$d/rules.xml"
node 1 "rules_files=$d/rules.xml" <<'X'
[program:web]
command=sleep 1000
autostart=false
startsecs=0
[program:db]
command=sleep 1001
autostart=false
startsecs=0
[group:app]
programs=web,db
X
sed -i /^supvisors_list=/d "$d/1/s.conf"
cluster
at 1 start_process CONFIG app:web >/dev/null
said=$(
	at 1 start_process CONFIG app:db
	at 1 test_start_process CONFIG app:db
	at 1 sstatus app:db
)
grep -qF 'its expected load 60+60 would exceed 100' <<<"$said" && {
	echo "ok: $said"
	exit 0
}
echo "wrong: the log says '$(grep -o 'no resource available (.*' "$d/1/d.log" | tail -n 1)', supervisorctl only: $(head -n 1 <<<"$said")"
exit 1
