# shellcheck shell=bash
# Evaluates the alerting rules of examples/observability on the metrics of real daemons. Source it after lib.bash.
declare d
command -v promtool >/dev/null || skip "needs promtool: sudo apt-get install prometheus"
alerting_rules=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../../../examples/observability/alerts.yml")

# scrape N CURL_ARGS...: stores the metrics of node N, or the fact that the node does not answer.
scrape() {
	mkdir -p "$d/scrapes"
	if curl -sf "${@:2}" >"$d/scraped"; then
		echo 'up 1' | cat - "$d/scraped" >"$d/scrapes/n$1"
	else
		# Prometheus remembers the earlier samples of the node.
		echo 'up 0' >>"$d/scrapes/n$1"
	fi
}

# firing MINUTES: prints the names of the alerts that fire if the stored metrics stay as they are for so long. It leaves
# out the alert for the disks of this machine.
firing() {
	python3 - "$alerting_rules" "$1" "$d"/scrapes/* >"$d/rules-test.json" <<-'X'
		import json, os, sys, time
		rules, minutes, series = sys.argv[1], sys.argv[2], []
		for path in sys.argv[3:]:
		    samples = dict(line.rsplit(None, 1) for line in open(path) if line.startswith(('up ', 'supvisors_')))
		    for name, text in samples.items():
		        family, _, labels = name.rstrip('}').partition('{')
		        if family.startswith(('supvisors_host_', 'supvisors_rpc_')): continue
		        value = float(text) - (time.time() if family.endswith('_time_seconds') else 0)
		        has_ended = samples['up'] == '0' and family != 'up'
		        series.append({'series': f'{family}{{job="supvisors",instance="{os.path.basename(path)}",{labels}}}',
		                       'values': f'{value:f} stale' if has_ended else f'{value:f}+0x{minutes}'})
		query = {'expr': 'ALERTS{alertstate="firing"}', 'eval_time': f'{minutes}m', 'exp_samples': []}
		json.dump({'rule_files': [rules], 'tests': [{'interval': '1m', 'input_series': series, 'promql_expr_test': [query]}]},
		          sys.stdout)
	X
	local output
	output=$(promtool test rules "$d/rules-test.json" 2>&1) && return
	grep -q 'alertname=' <<<"$output" || echo "promtool fails: $output"
	grep -oP 'alertname="Supvisors\K\w+' <<<"$output" | sort -u | paste -sd' '
}
