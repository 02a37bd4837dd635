package webui

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

const outageApp = `[app:store]
[program:web]
command=sh web.sh
replicas=1
startsecs=0
autorestart=false
[program:queue]
command=cat
replicas=12
startsecs=0
[program:report]
command=true
schedule=@every 100d
`

// TestOutage checks that the pages of an app stay true while its processes and nodes fail.
func TestOutage(t *testing.T) {
	b, w := newBrowser(t), newAppWorld(t)
	h, dir := w.nodes[0], filepath.Join(t.TempDir(), "store")
	w.must(os.Mkdir(dir, 0o755))
	w.must(os.WriteFile(filepath.Join(dir, "supvisors.conf"), []byte(outageApp), 0o644))
	deploy := func(script string) {
		w.must(os.WriteFile(filepath.Join(dir, "web.sh"), []byte(script), 0o644))
		h.admin(t, "", "deploy", "--soak", "0", "--parallel", "3", dir)
	}
	h.answers()
	tb := b.tab(t)
	tb.as("ada")
	tb.visit(h.site + "ui/apps/store")
	tb.until("the cluster operates", `T.text('.pill') === 'OPERATION'`)
	deploy("until test -e " + h.Path("crash") + "; do sleep 0.1; done; exit 1")
	h.Write("crash", "")
	tb.until("the roll-out is shown as past", `T.find('[aria-label=Roll-out]', '1 process has a problem now') &&
		T.find('[aria-label=Roll-out]', 'first deployed') && T.find('.turns', 'passed') && !T.find('.turns .good')`)
	tb.until("the crashed replica is red", `T.find('.chip.bad', 'web_0')`)
	tb.pictures("outage")

	tb.click("[data-do=scale]", "")
	for count, want := range map[string]bool{"abc": false, "1001": false, "0": true, "default": true} {
		tb.fill("dialog[open] input", count)
		if got := get[bool](tb, `T.find('dialog[open] form').checkValidity()`); got != want {
			t.Errorf("the count %q is accepted: %v, want %v", count, got, want)
		}
	}
	tb.leave()

	tb.do(chromedp.EmulateViewport(390, 844))
	tb.until("the name of a node has one line", `T.find('tr', 'queue_0').querySelector('[data-head=Node] a').getClientRects().length === 1`)
	tb.do(chromedp.EmulateViewport(1440, 900))

	tb.until("the next version gets a later second than the crash", fmt.Sprint("Date.now() / 1000 > ", time.Now().Unix()+1))
	// The page's own list of versions falls behind, as it does briefly at the end of each deploy.
	get[bool](tb, `(() => {
		const fetchNow = fetch;
		window.fetch = (url, options) => (url.endsWith('/ops/releases') ? new Promise(() => {}) : fetchNow(url, options));
		return true;
	})()`)
	deploy("exec cat")
	tb.click("[data-do=rollback]", "")
	tb.until("the dialog is current", `T.find('dialog[open]', 'Version 2 is replaced by version 1')`)
	tb.until("the dialog warns", `T.find('dialog[open]', 'store:web_0 was failing before version 2')`)
	tb.accessible("rollback")
	tb.pictures("rollback")
	tb.leave()

	tb.visit(h.site + "ui/nodes/node_a")
	tb.click("main button", "Drain")
	tb.until("no node is promised", `/queue_\d+ ends on node_a and starts on another node/.test(T.text('dialog[open]'))`)
	tb.until("the job is listed", `T.find('dialog[open] li', 'store:report_0 has its next run on another node')`)
	tb.leave()

	tb.visit(h.site + "ui/apps/store")
	w.nodes[1].Kill()
	w.nodes[2].Kill()
	tb.until("a dead node is not green", `T.find('.turns li:not(.good)', 'node_c') && T.find('.appsummary', 'node_c are lost')`)
	tb.until("neither is a job without a majority", `T.find('.chip.warn', 'report_0') &&
		T.find('[aria-label=Replicas] .warn', 'blocked')`)
	tb.pictures("minority")
	tb.click(".chip", "report_0")
	tb.until("the page of the job agrees", `T.find('.big .warn', 'BLOCKED')`)
	checkNewestFailureIsVisible(t, tb)
	tb.calm()
}

func checkNewestFailureIsVisible(t *testing.T, tb *tab) {
	get[bool](tb, `import('./ui/static/notices.js').then(async ({ withNotice }) => {
		const error = new Error('ABNORMAL_TERMINATION: ' + 'The replica has failed. '.repeat(50));
		for (let i = 1; i <= 5; i++) await withNotice('Action ' + i, () => Promise.reject(error));
		return true;
	})`)
	if text := tb.toast("failed", "Action 5"); strings.Contains(text, "ABNORMAL_TERMINATION") {
		t.Errorf("the notice has the name of the fault: %s", text)
	}
	tb.until("the notices leave the page free", `T.point(T.find('.toast')) && T.find('#toasts').scrollHeight < 300`)
	tb.accessible("notices")
	tb.pictures("notices")
	tb.click("#toasts button", "4 earlier failures")
	tb.toast("failed", "Action 1")
	tb.click("#toasts .earlier button", "Dismiss")
	tb.until("only the newest is left", `document.querySelectorAll('.toast').length === 1`)
}

func TestChartsOfYoungProcess(t *testing.T) {
	b, h := newBrowser(t), newWorld(t, 0, "[program:old]\ncommand=cat\n[program:young]\ncommand=cat\n").nodes[0]
	h.comes("young", "RUNNING")
	h.Kill()
	h.lived(phase{Seconds: 7 * 3600, Load: map[string]float64{"old": 0.1}, States: map[string]string{"old": "RUNNING"}},
		phase{Seconds: 60, Load: map[string]float64{"old": 0.8}},
		phase{Seconds: 600, Load: map[string]float64{"old": 0.1}},
		phase{Seconds: 600, Load: map[string]float64{"young": 0.1}, States: map[string]string{"young": "RUNNING"}},
		phase{Seconds: 180, Load: map[string]float64{"young": 0.9}},
		phase{Seconds: 600, Load: map[string]float64{"young": 0.1}})
	h.boot()
	h.comes("young", "RUNNING")
	tb := b.open(t, h.site+"ui/processes/young/young?tab=stats&time=86400")
	tb.until("a short peak is not averaged away", `T.find('.chart', 'max 90') && T.find('.legend', 'charts show 1 hour')`)
	tb.pictures("young")
	tb.visit(h.site + "ui/processes/old/old?tab=stats&time=86400")
	tb.until("a long chart keeps a short peak", `T.find('.chart', '10-minute peaks') && T.find('.chart', 'max 80')`)
	tb.calm()
}
