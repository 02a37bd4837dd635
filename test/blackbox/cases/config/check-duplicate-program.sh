#!/bin/bash
# A user copies a file in conf.d and forgets to rename [program:worker]. Only one of the two programs runs. "supvisors
# check" or the log of the daemon should name the program and the file whose section is replaced.
# Sources: Supervisor/supervisor#554, #1542
. "$(dirname "$0")/../lib.bash"
mkdir "$d/conf.d"
printf '[program:worker]\ncommand=sleep 1001\n' >"$d/conf.d/mail.conf"
printf '[program:worker]\ncommand=sleep 1002\n' >"$d/conf.d/sms.conf"
conf <<<$'[include]\nfiles=conf.d/*.conf'
said=$(check)
up
told=$({
	echo "$said"
	grep -E 'WARN|ERRO' "$d/d.log"
} | grep worker | grep mail.conf | head -n 1)
[ -n "$told" ] && right "$told"
wrong "two files have [program:worker], and one program is lost. check says '$(head -n 1 <<<"$said")', and the log has no warning"
