#!/bin/bash
# Two programs share a log file. A token for one of them gets its own lines from logs, and the other's lines by no way.
# needs: curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=29900
url=http://127.0.0.1:$((port + 1))
host 1
guarded 1
for name in web db; do
	own 1 "[program:$name]" "command=sh -c 'echo line-of-$name; exec sleep 1000'" startsecs=0 "stdout_logfile=$d/shared.log"
done
boot 1
written() { [ "$(grep -c line-of "$d/shared.log")" = 2 ]; }
soon written || untried "the programs write nothing"
token=$(string svt "$(on 1 token create web --role read --programs web)")
[ -n "$token" ] || untried "no token"
limited() { me -s "$url" -u token -p "$token" "$@"; }
said=$(limited logs web)
[[ $said == *line-of-web* && $said != *line-of-db* ]] || wrong "logs prints: $said"
said=$(limited tail web)
[[ $said == *"supervisorctl logs web"* && $said != *line-of-db* ]] || wrong "tail prints: $said"
for path in ops/logs logtail/web supervisor/readProcessStdoutLog/web/0/0 "tail.html?processname=web" \
	ui/api/log{,/file,/search}"?process=web&channel=stdout&text=line"; do
	said=$(curl -s --noproxy '*' -m 5 -u "token:$token" "$url/$path")
	[[ $said == *line-of-web* || $said == *FORBIDDEN* ]] && [[ $said != *line-of-db* ]] || wrong "$path gives: $said"
done
[[ $(on 1 tail web) == *line-of-db* ]] || wrong "an admin's tail lacks the other program's line"
right "the token gets only the lines of its program"
