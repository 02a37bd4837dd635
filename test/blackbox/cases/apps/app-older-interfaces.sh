#!/bin/bash
# A user deploys two versions of an app with replicas and a job that fails. The device API, the agent API, the classic page and the events should
# show the app as it is. In a real Prometheus, the job should raise its alert, and Grafana's panels for apps should have data.
# needs: curl jq prometheus promtool
# weight: 3
examples=$(realpath "$(dirname "$0")/../../../../examples/observability")
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2 device=$((port + 10)) agent=$((port + 14)) prometheus=127.0.0.1:$((port + 19))
for n in 1 2; do
	member $n <<-X
		[rest:device]
		port=127.0.0.1:$((device + n))
		apis=device
		$login
		[rest:agent]
		port=127.0.0.1:$((agent + n))
		apis=agent
		$login
		[device]
		allow=fleet
		lock_dir=$d/$n/locks
	X
done
form
cat >prometheus.yml <<X
global: {scrape_interval: 2s, evaluation_interval: 2s}
rule_files: [$examples/alerts.yml]
scrape_configs:
  - job_name: supvisors
    basic_auth: {username: ops, password: case-password}
    static_configs: [{targets: ['127.0.0.1:$((port + 1))', '127.0.0.1:$((port + 2))']}]
X
prometheus --config.file=prometheus.yml --storage.tsdb.path=tsdb --web.listen-address="$prometheus" >prometheus.log 2>&1 &
curl -sN --noproxy '*' -u ops:case-password "http://127.0.0.1:$((port + 1))/events?type=event" >stream &
await "the event stream does not open" test -s stream

commit() { get $((device + $1)) /v2/applications/state | jq -r .shop.commit; }
commits_agree() { [ "$(commit 1)" = "$(commit 2)" ]; }
agent_shows() { [ "$(get $((agent + 1)) "$1" | jq -r "$2" | xargs)" = "$3" ]; }
has_data() { promtool query instant "http://$prometheus" "$1" 2>/dev/null | grep -q '=>'; }
job_states() { sed -n 's/^data: //p' stream | jq 'select(.name == "job_0") | .state' | xargs; }
job_has_run() { [ "$(job_states | grep -ow 100 | wc -l)" = "$1" ]; }
post() { curl -sS --fail-with-body --noproxy '*' -u ops:case-password -H 'Content-Type: application/json' -d "$3" "http://127.0.0.1:$((device + $1))$2"; }
job_is_listed_once() { [ "$(for n in 1 2; do get $((port + n)) '/?message='; done | grep -c '>shop:job_0<')" = 1 ]; }

app v1 <<<$'[app:shop]\n[program:web]\ncommand=./bin/web\nreplicas=4\n[program:job]\ncommand=/bin/false\nschedule=0 3 29 2 *'
app v2 <v1/supvisors.conf
must 0 ship 1 v1
await "one version has two commits" commits_agree
first=$(commit 1)
must 0 ship 1 v2
await "one version has two commits" commits_agree
[ "$(commit 1)" != "$first" ] || wrong "two versions have the same commit"
await "the agent API has wrong definitions" agent_shows /service '.definitions | .active[], .archived[] | .version' '2.0.0 1.0.0'
await "the agent API has a wrong instance" agent_shows /service '.instances.active[].version' 2.0.0
await "the agent API has a wrong agreement" agent_shows /agreement '.agreements.active[].workload_to_run.version' 2.0.0
await "the classic pages do not list the idle job once" job_is_listed_once

must 0 post 2 /v2/applications/shop/start-service '{"serviceName": "job_0"}'
await "start-service does not run the job once" job_has_run 1
must 0 post 1 /v2/applications/shop/restart-service '{"serviceName": "job_0"}'
await "restart-service does not run the job once" job_has_run 2
must 0 post 1 /supervisor/v2/applications/shop/start-service '{"appId": "shop", "data": {"serviceName": "job_0"}}'
await "a request for all nodes does not run the job once" job_has_run 3
[ -z "$(job_states | xargs -n 1 | uniq -d)" ] || wrong "events of the job are repeated: $(job_states)"
await "the failed job raises no alert" has_data 'ALERTS{alertname="SupvisorsJobFailed", alertstate="firing"}'
mapfile -t queries < <(jq -r '.panels[].targets[]?.expr | select(test("supvisors_(replicas|rollout|job|spare|process_last_run)_"))
	| gsub("[$]job"; "supvisors") | gsub("[$]instance"; ".+")' "$examples/grafana-dashboard.json")
[ ${#queries[@]} -gt 0 ] || wrong "Grafana has no panel for apps"
for query in "${queries[@]}"; do await "Grafana shows nothing for $query" has_data "$query"; done
now "the job has run too often" job_has_run 3
app idle <<<$'[app:idle]\n[program:spare]\ncommand=./bin/web\nreplicas=0'
must 0 ship 1 idle
await "the metrics lack an app without a process" has_data 'supvisors_application_state{application="idle"} == 0'
right "all interfaces show the app, and ${#queries[@]} queries have data"
