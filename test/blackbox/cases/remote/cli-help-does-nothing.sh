#!/bin/bash
# A newcomer asks each command for help, and mistypes flags, on a live cluster. Nothing happens to it.
# shellcheck disable=SC2086 # Each word of $line is an argument.
# needs: root unshare ip jq
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34980
first
running 1
soon eval 'on 1 sstate | grep -q OPERATION'
calls() { on 1 history -o json --since 1h | jq -s 'map(select(.kind == "command")) | length'; }
before="$(untouched) $(calls)"
commands='status start stop restart signal fg pid services top why history crashes crash doctor audit logs tail maintail clear plan apply fleet deploy releases
	update reread avail add remove upgrade reload shutdown backup version passwd token join-token revoke rotate-secret rotate-authority drain seize undrain remove-node open mcp
	completion sstate master instance_status sstatus local_status application_info conflicts strategies sversion start_application restart_application
	stop_application test_start_application start_process restart_process stop_process test_start_process start_any_process start_args start_process_args
	start_any_process_args all_start all_start_args enable disable update_numprocs lazy_update_numprocs application_rules process_rules reread_rules conciliate
	restart_sequence end_sync forget_instance sreload sshutdown loglevel stats_status enable_stats disable_stats stats_period login logout context dashboard'
for line in $commands 'stop p1' 'restart all' 'token create x' 'backup b.tgz' 'drain n1'; do
	for flag in --help -h; do
		said=$(on 1 $line $flag) && grep -qF -e "${line%% *}" <<<"$said" || wrong "$line $flag gives no help with status 0: $(last "$said")"
	done
done
sleep 1
[ "$(untouched) $(calls)" = "$before" ] && [ -z "$(ls)" ] || wrong "asking for help has done something: $(on 1 history -n 1)"
for line in 'stop p1 --bogus' 'restart --roling p1' 'signal TERM p1 -x' 'sshutdown --force' 'sshutdown n2' 'sreload n2' 'reread_rules now'; do
	said=$(on 1 $line) && wrong "$line ends with 0: $(last "$said")"
	sleep 0.3
	[ "$(untouched) $(calls)" = "$before" ] || wrong "$line is not refused before anything is done: $(last "$said" 2)"
done
for line in 'restart --nodes --rolling' 'status --nodes' 'logs --nodes --grep --since --no-prefix' 'deploy --soak --first --parallel --back' 'token --role --programs --expires --login'; do
	set -- $line
	said=$(on_terminal "$SUPERVISORCTL" -c "$d/1/s.conf" help "$1")
	for flag in "${@:2}"; do grep -qF -e "$flag" <<<"$said" || wrong "help $1 does not list $flag"; done
done
right "--help and -h only print, wrong words are refused first, and help lists the flags"
