#!/bin/bash
# Every front end starts or restarts an application whose required step fails, and restarts an app whose new processes
# fail. The program after the step must stay down, the app must keep its other replicas, and the failure must be named.
# needs: curl jq
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2 edge=$((port + 10))
rules '<application name="erp"><programs>
<program name="db"><start_sequence>1</start_sequence><required>true</required></program>
<program name="migrate"><start_sequence>2</start_sequence><required>true</required><wait_exit>true</wait_exit></program>
<program name="ui"><start_sequence>3</start_sequence></program></programs></application>'
script "$d/bin/db" 'exec sleep 999'
script "$d/bin/migrate" "touch $d/flags/migrated; [ ! -e $d/flags/bad-migration ]"
for n in 1 2; do
	member $n "rules_files=$d/rules.xml" <<-X
		[rest]
		port=127.0.0.1:$((edge + n))
		apis=device,agent
		$login
		[device]
		allow=fleet
		lock_dir=$d/$n/locks
		[group:erp]
		programs=db,migrate,ui
		$(printf '[program:%s]\ncommand=%s\nautostart=false\nautorestart=false\nstartsecs=0\n' \
			db "$d/bin/db" migrate "$d/bin/migrate" ui 'sleep 999')
	X
done
form

# The front ends. Each prints its report, and fails if it reports a failure.
send() { curl -sS -m 60 --fail-with-body --noproxy '*' -u ops:case-password "${@:3}" "http://127.0.0.1:$(($1))$2"; }
post() { send "$1" "$2" -H 'Content-Type: application/json' -d "$3"; }
ended_job() { get port+1 /ui/api/jobs | jq -ec ".. | objects | select(.id == $1 and .state != \"running\")"; }
button() {
	local id
	id=$(post port+1 /ui/api/jobs "{\"action\": \"$1\", \"target\": \"$2\", \"node\": \"$3\"}" | jq .id)
	soon ended_job "$id"
	ended_job "$id" | jq -e '.text, .state == "done"'
}
operation() { post port+1 "/ops/$1" "{\"names\": [\"$2\"]}" | jq -ec '.events, .ok'; }
device() { post edge+1 "$1" '{"appId": "erp"}'; }
agreement() { get edge+1 /agreement | jq -er '.agreements.active[] | select(.agreement_terminated_time == 0) | .current_agreement_id'; }
# The agent API responds before the restart, so the status is its report.
cancel_agreement() {
	soon agreement
	send edge+1 "/agreement/$(agreement)" -X DELETE
	soon all_see db FATAL
	sv 1 status erp:db
}

all_see() { for n in 1 2; do sv "$n" sstatus "erp:$1" | grep -qw "$2" || return 1; done; }
# prepare STATE: erp is running on n1, is spread with ui on n2, or lacks ui after a migration that has finished or has failed.
prepare() {
	chmod +x "$d/bin/db"
	rm -f "$d/flags/bad-migration"
	local status=0
	[ "$1" != failed ] || { touch "$d/flags/bad-migration" && status=1; }
	must $status sv 1 restart_application CONFIG erp
	[[ $1 =~ running|failed ]] || must 0 sv 1 stop_process erp:ui
	[[ $1 == running ]] || await "ui does not stop" all_see ui STOPPED
	[[ $1 != spread ]] || must 0 sv 2 start erp:ui
	[[ $1 =~ finished|failed ]] || await "ui does not run" all_see ui RUNNING
	rm "$d/flags/migrated"
}

# Each row has the state before, the part that is broken, a pattern for the report, and the front end.
while read -ru 3 before broken report front_end; do
	echo "$before $broken: $front_end"
	read -ra command <<<"$front_end"
	case $broken in
	nothing)
		prepare "$before"
		ends_with 0 "$report" "${command[@]}"
		await "$front_end does not start ui" all_see ui RUNNING
		[ "$before" = running ] || [ ! -e "$d/flags/migrated" ] || wrong "$front_end repeats the finished migration"
		continue
		;;
	db | migrate)
		prepare "$before"
		if [ "$broken" = db ]; then chmod -x "$d/bin/db"; else touch "$d/flags/bad-migration"; fi
		said=$("${command[@]}" 2>&1) && wrong "$front_end reports success: $said"
		soon all_see ui STOPPED || wrong "$front_end starts ui although $broken has failed"
		;;
	successor)
		if [ ! -d v1 ]; then
			app v1 <<<$'[app:shop]\n[program:web]\ncommand=./bin/start\nreplicas=4\nstartretries=0'
			script v1/bin/start "[ ! -e $d/flags/bad-successor ] && exec ./bin/web"
			must 0 ship 1 v1
		fi
		rm -f "$d/flags/bad-successor"
		must 0 sv 1 start shop
		await "the app is not complete" runs web 4
		touch "$d/flags/bad-successor"
		mark
		said=$("${command[@]}" 2>&1) && wrong "$front_end reports success: $said"
		[ "$(most_down web)" = 1 ] || wrong "$front_end stops $(most_down web) replicas"
		;;
	esac
	[[ $said =~ $report ]] || wrong "$front_end does not report '$report': $said"
done 3<<'X'
running  db        erp:db.*FATAL                cancel_agreement
running  nothing   ui:.stopped.*db:.stopped.*db:.started.*migrate:.started.*ui:.started sv 2 restart erp:*
finished nothing   started.erp:ui               button start_application erp
finished nothing   started.erp:ui               button start_group erp n1
finished nothing   ^erp:ui.started:.True$       sv 1 start_process CONFIG erp:*
running  migrate   program.erp:migrate          sv 1 restart erp:*
running  migrate   program.erp:migrate          sv 2 restart erp:*
running  migrate   program.erp:migrate          sv 2 restart --nodes n1 erp:*
running  migrate   program.erp:migrate          sv 2 restart erp:* unknown
spread   migrate   program.erp:migrate          sv 1 restart erp:*
spread   migrate   program.erp:migrate          sv 1 restart --nodes all erp:*
spread   migrate   program.erp:migrate          sv 1 restart --nodes all erp:* unknown
running  db        db:.ERROR..file.is.not.exec  sv 2 restart erp:*
running  migrate   program.erp:migrate          operation restart erp:*
running  migrate   erp:migrate:.ERROR           sv 1 restart_application CONFIG erp
failed   migrate   program.erp:migrate          sv 1 start_process CONFIG erp:*
failed   migrate   program.erp:migrate          button start_application erp
failed   migrate   program.erp:migrate          button start_group erp n1
failed   migrate   program.erp:migrate          button start_all erp n1
running  migrate   erp:migrate                  button restart_application erp
running  db        program.erp:db               button restart_group erp n1
failed   migrate   program.erp:migrate          device /v1/apps/erp/start
failed   migrate   program.erp:migrate          device /supervisor/v1/apps/erp/start
running  db        program.erp:db               device /v1/restart
running  successor web_                         button restart_group shop n2
running  successor web_                         button restart_application shop
running  successor web_                         operation restart shop
running  successor web_                         sv 1 restart shop
X
right "every front end halts at the failure, and names it"
