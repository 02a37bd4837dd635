#!/bin/bash
# A unit has a default in Environment, and a file that overrides it. An admin sets the variable in the file after the
# import. The program should get the new value, in its environment and in its arguments.
. "$(dirname "$0")/../lib.bash"
cat >"$d/web" <<X
#!/bin/sh
echo "\$PORT \$1" >$d/port
exec sleep 100
X
chmod +x "$d/web"
cat >"$d/web.service" <<X
[Service]
Environment=PORT=8080
EnvironmentFile=-$d/default
ExecStart=$d/web \$PORT
[Install]
WantedBy=multi-user.target
X
"$SUPERVISORD" import "$d/web.service" >"$d/i.conf" || wrong "the import ended with $?"
conf <"$d/i.conf"
up
soon grep -x '8080 8080' "$d/port" || timed_out "without the file, the program has: $(cat "$d/port")"
echo PORT=9090 >"$d/default"
ctl restart web
soon grep -x '9090 9090' "$d/port" || timed_out "with the file, the program has: $(cat "$d/port")"
right "the file overrides the default"
