#!/bin/bash
# The complete file of docs/apps/app-file.md, on three nodes that have nothing but fleet=true. Only the user and the port are others, and gunicorn is a probe.
# needs: curl
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
script "$d/bin/gunicorn" 'exec python3 app.py "listen=${2#:}"'
mkdir -p "$d/shop/uploads"
cd "$d/shop" || exit 1
cat >supvisors.conf <<X
[app:shop]
user=$me
prepare=./bin/install
prepare_once=./bin/migrate
shared=uploads/
sticky=false

[program:web]
command=gunicorn -b :%(port)d --threads 4 app:app
replicas=3
port=$((port + 10))
service=web
ready_check=http://127.0.0.1:%(port)d/health

[program:worker]
command=python3 worker.py
replicas=2

[program:report]
command=python3 report.py
schedule=0 3 * * *
X
script bin/install "echo \$CASE_NODE >>$d/flags/installed"
script bin/migrate "echo \$CASE_NODE >>$d/flags/migrated"
echo "open('$d/flags/reported', 'a').write('x')" >report.py
code() {
	probe app.py "$1"
	probe worker.py "$1"
	echo "import sys; print('$1', sys.argv[1], sys.stdin.read().upper())" >manage.py
}
serves() {
	local k
	for k in $(seq 0 $(($1 - 1))); do [ "$(get port+10+k /)" = "web_$k $2" ] || return 1; done
	runs web "$1" "$2" && runs worker 2 "$2"
}
code v1
bare
must 0 sv 2 deploy
now "deploy ended with 0, but three web and two workers do not serve" serves 3 v1
now "web is not on each node" on web "n1 n2 n3"
[ "$(sort "$d/flags/installed" | xargs) $(wc -l <"$d/flags/migrated")" = "n1 n2 n3 1" ] || wrong "prepare did not run on each node, or prepare_once not once"
must 0 sv 3 apps
now "apps is not what runs" honest 3
now "apps does not say ok, version 1" told 3 'shop["state"] == "ok" and shop["version"] == 1'
must 0 sv 1 scale shop:web=5
now "scale ended with 0, but five do not serve" serves 5 v1
n=$(node_of web_0)
echo picture >"$(fact "$(pid_of web_0)" cwd)/uploads/a.png"
code v2
must 0 sv 2 deploy --soak 1
now "after the second deploy, five of v2 do not serve" serves 5 v2
[ "$(cat "$(fact "$(pid_of web_0)" cwd)/uploads/a.png" 2>&1)" = picture ] || wrong "the upload on n$n did not outlive its version"
must 0 sv 3 rollback shop
now "after rollback, five of v1 do not serve" serves 5 v1
[ "$(wc -l <"$d/flags/migrated")" = 2 ] || wrong "two deploys and a rollback ran prepare_once $(wc -l <"$d/flags/migrated") times"
must 0 sv 1 run shop:web -- python3 manage.py shell <<<hello
grep -qx 'v1 shell HELLO' <<<"$said" || wrong "run printed: $said"
[ ! -e "$d/flags/reported" ] || [[ $(date +%H%M) == 030[0-2] ]] || wrong "the nightly job has run at a deploy"
m=$(master)
off "$m"
await "after the loss of the Master, five do not serve" serves 5 v1
once
right "deploy, apps, scale, deploy, rollback, run and a failover, from one file"
