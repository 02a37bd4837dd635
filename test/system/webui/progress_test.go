package webui

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestPageOfStartingApplication follows a start sequence whose step first runs, and then fails.
func TestPageOfStartingApplication(t *testing.T) {
	b := newBrowser(t)
	w := configureWorld(t, 1, `[group:billing]
programs=api,cleanup,database,migrate
[program:api]
command=cat
autostart=false
[program:cleanup]
command=cat
autostart=false
[program:database]
command=cat
autostart=false
[program:migrate]
command=sh -c 'until test -e @DIR@/fail; do sleep 0.1; done; exit 1'
autostart=false
autorestart=false
startsecs=0
`)
	h := w.nodes[0]
	h.Write("rules.xml", `<root><application name="billing"><start_sequence>1</start_sequence><programs>
<program name="database"><start_sequence>1</start_sequence><required>true</required></program>
<program name="migrate"><start_sequence>2</start_sequence><wait_exit>true</wait_exit><required>true</required></program>
<program name="api"><start_sequence>3</start_sequence><required>true</required></program>
</programs></application></root>`)
	h.boot()
	h.comes("billing:migrate", "RUNNING")
	tb := b.open(t, h.site+"ui/apps/billing")
	tb.untilEqual("the application is starting", `T.text('.appsummary')`,
		"billing is starting. 2 processes are running, 1 more should run.")
	tb.untilEqual("the rows are in sequence", `[...document.querySelectorAll('tr[data-row] th a')].map((a) => a.innerText).join()`,
		"database,migrate,api,cleanup")
	tb.until("its badges are not red", `T.find('main .head .busy', 'starting') && T.find('#nav .busy', 'starting')`)
	tb.pictures("starting")
	h.Write("fail", "")
	tb.until("a failed step is no normal start", `T.find('.wrong', 'migrate') && !T.find('.appsummary', 'is starting')`)
	tb.calm()
}

// checkedApp has replicas that are ready while the file "ready" exists, and healthy while the file "alive" exists.
const checkedApp = `[app:store]
[program:web]
command=sh -c 'until test -e GATES/crash; do sleep 0.1; done; sleep 1.2; exit 1'
ready_check=test -e GATES/ready
alive_check=test -e GATES/alive
alive_period=0.5
alive_action=none
replicas=2
startsecs=0
`

// watchCounts collects in T.counts each pair of counts that the problem and the table of replicas show together.
const watchCounts = `(() => {
	T.counts = new Set();
	const countIn = (css) => /\d+ of \d+/.exec(T.find(css, ' of ')?.innerText)?.[0];
	new MutationObserver(() => {
		const pair = [/\d+ of \d+(?= replicas serve)/.exec(T.text('.wrong'))?.[0], countIn('.replicas .group')];
		if (pair.every(Boolean)) T.counts.add(pair.join(' and '));
	}).observe(document, { subtree: true, childList: true, characterData: true });
	return true;
})()`

// TestPageOfChangingApp follows the page of an app through a deploy, failing health checks and a crash loop.
func TestPageOfChangingApp(t *testing.T) {
	b, w := newBrowser(t), newAppWorld(t)
	h, dir := w.nodes[0], t.TempDir()
	config := strings.ReplaceAll(checkedApp, "GATES", h.Path("."))
	w.must(os.WriteFile(filepath.Join(dir, "supvisors.conf"), []byte(config), 0o644))
	h.answers()
	h.Write("alive", "")
	tb := b.tab(t)
	tb.as("ada")
	tb.visit(h.site + "ui/apps/store")
	tb.until("the cluster operates", `T.text('.pill') === 'OPERATION'`)
	deploy := h.adminCommand(t, "deploy", "--soak", "0", "--parallel", "3", dir)
	w.must(deploy.Start())
	tb.until("the progress comes first", `T.find('.appsummary + .panels .turns') && T.find('.turns').getBoundingClientRect().bottom < 450 &&
		T.find('.replicas') && document.querySelectorAll('.rollout').length === 1`)
	h.Write("ready", "")
	w.must(deploy.Wait())
	tb.until("an ended roll-out follows the charts", `T.find('.appcharts ~ .panels .rollout', 'done') &&
		document.querySelectorAll('.rollout').length === 1`)

	get[bool](tb, watchCounts)
	w.must(os.Remove(h.Path("alive")))
	tb.until("an unhealthy replica does not count", `T.counts.has('0 of 2 and 0 of 2')`)
	h.Write("alive", "")
	tb.until("both replicas serve again", `T.find('.replicas .group .good', '2 of 2')`)
	h.Write("crash", "")
	tb.until("the counts follow the crash loop", `T.find('.wrong', 'FLAPPING') && T.counts.size > 1`)
	for _, pair := range get[[]string](tb, `[...T.counts]`) {
		if problem, table, _ := strings.Cut(pair, " and "); problem != table {
			t.Errorf("the problem says %s while the table says %s", problem, table)
		}
	}
	tb.calm()
}
