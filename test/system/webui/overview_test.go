package webui

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// gatedApp has replicas that are ready while the file "ready" exists, and that crash while the file "crash" exists.
const gatedApp = `[app:store]
[program:web]
command=sh -c 'until test -e GATES/crash; do sleep 0.1; done; sleep 0.2; echo no column price; exit 1'
ready_check=test -e GATES/ready
replicas=3
startsecs=0
startretries=1
[program:mailer]
command=cat
exclusive=true
startsecs=0
[program:report]
command=false
schedule=@every 100d
`

// watchProblemRow collects in T.lapses each state of the page that lacks the alarm, the single row or its button.
const watchProblemRow = `(() => {
	const button = T.find('.wrong [data-do=rollback]');
	T.lapses = [];
	new MutationObserver(() => {
		const isSteady = button.isConnected && document.querySelectorAll('.wrong li').length === 1 &&
			document.title.startsWith('(1!)') && !T.find('.pill .good');
		if (!isSteady) T.lapses.push(document.title + T.text('main').slice(0, 300));
	}).observe(document, { subtree: true, childList: true });
	return true;
})()`

// TestOverviewOfFailures follows the overview through crashes of all replicas, their start, and the loss of the majority.
func TestOverviewOfFailures(t *testing.T) {
	b, w := newBrowser(t), newAppWorld(t)
	h, dir := w.nodes[0], t.TempDir()
	deploy := func(config string) {
		config = strings.ReplaceAll(config, "GATES", h.Path("."))
		w.must(os.WriteFile(filepath.Join(dir, "supvisors.conf"), []byte(config), 0o644))
		h.admin(t, "", "deploy", "--soak", "0", "--parallel", "3", dir)
	}
	h.answers()
	h.Write("ready", "")
	tb := b.tab(t)
	tb.as("ada")
	tb.visit(h.site + "ui/")
	tb.until("the cluster operates", `T.text('.pill') === 'OPERATION'`)
	deploy(gatedApp)
	tb.until("the map has the job once", `T.find('.fine') && T.text('.map').match(/report_0/g).length === 1`)
	_ = h.adminCommand(t, "start", "store:report").Run() // The run may fail before or after the command ends.
	tb.until("a first version offers no rollback", `T.find('.subject', 'version 1') &&
		T.find('.wrong li', 'store:report') && !T.find('[data-do=rollback]')`)

	deploy(strings.Replace(gatedApp, "program:report", "program:export", 1))
	tb.until("the second version runs", `T.find('.fine') && T.find('.subject', 'version 2')`)
	w.must(os.Rename(h.Path("ready"), h.Path("crash")))
	tb.until("the crash is shown", `T.find('.wrong [data-do=rollback]') && T.find('.counts a', '1 problem')`)
	get[bool](tb, watchProblemRow)
	w.until("the cluster gives up", func() string {
		out, _ := h.adminCommand(t, "apps", "store").CombinedOutput()
		if strings.Count(string(out), "it has failed on") != 3 {
			return "apps prints: " + string(out)
		}
		return ""
	})
	tb.until("the row has the cause and the impact", `T.find('.wrong button', 'Start 3') && T.find('.wrong', 'no column price') &&
		T.find('.wrong', 'exit status 1') && T.find('.wrong', '0 of 3 replicas serve')`)
	if lapses := get[[]string](tb, `T.lapses`); len(lapses) > 0 {
		t.Errorf("the problem row was not steady: %q", lapses)
	}
	contains(t, "the page without scripts", get[string](tb, `fetch('ui/').then((r) => r.text())`),
		"<title>(1!)", "<b>store:web</b>", "supervisorctl rollback store")
	tb.usable("failing")
	tb.pictures("failing")

	// The cluster retries by itself. Only a start of several processes asks, so they must fail until the question is open.
	tb.click(".wrong [data-do=start]", "Start 3")
	tb.until("the question is open", `document.querySelector('dialog[open]')`)
	w.must(os.Remove(h.Path("crash")))
	tb.agree()
	h.Write("ready", "")
	tb.until("all replicas run", `T.find('.fine') && T.running('store:web') === 3 && !T.find('.tally', 'web')`)

	w.must(os.Remove(h.Path("ready")))
	scale := h.adminCommand(t, "scale", "store:web=4")
	w.must(scale.Start())
	tb.until("a scale is neither good nor bad", `T.find('.awaited', 'store:web') && T.find('.tally .busy', '3 of 4') &&
		T.find('.pill .busy') && document.querySelector('link[rel=icon]').href.includes('4263d7')`)
	h.Write("ready", "")
	w.must(scale.Wait())

	w.nodes[1].KillAll()
	w.nodes[2].KillAll()
	tb.until("the counts admit their gap", `/history of node_[bc], node_[bc] is/.test(T.text('[aria-label="Last 24 hours"] .gap'))`)
	tb.until("the banner names the effect", `T.find('.note.bad', 'Exclusive processes cannot run')`)
	tb.until("the job does not look healthy", `T.find('.tally .warn', 'blocked')`)
	tb.click("#nav a", "Services")
	tb.until("the waiting process is listed", `T.find('.rows li', 'store:mailer').innerText.includes('waits for')`)
}
