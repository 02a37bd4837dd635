package webui

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestOverviewOfManyProcesses shows five apps with 200 replicas on three nodes.
func TestOverviewOfManyProcesses(t *testing.T) {
	b, w := newBrowser(t), configureDemoWorld(t)
	h := w.nodes[0]
	for _, n := range w.nodes {
		n.boot()
	}
	h.answers()
	tb := b.tab(t)
	tb.as("ada")
	tb.visit(h.site + "ui/")
	tb.until("the cluster operates", `T.text('.pill') === 'OPERATION'`)
	for _, app := range []string{"accounts", "images", "mail", "reports", "search"} {
		config, dir := "[app:"+app+"]\n", t.TempDir()
		for program, replicas := range map[string]int{"api": 7, "consumer": 9, "worker": 24} {
			config += fmt.Sprintf("[program:%s]\ncommand=cat\nreplicas=%d\nstartsecs=0\n", program, replicas)
		}
		w.must(os.WriteFile(filepath.Join(dir, "supvisors.conf"), []byte(config), 0o644))
		h.admin(t, "", "deploy", "--soak", "0", "--parallel", "3", dir)
	}
	tb.until("all processes run", `T.find('main .head', '200 of 200 processes') && T.find('.fine') &&
		T.find('.totals', '5 deploys') && T.running('') === 200`)
	for _, screen := range []struct{ width, height int64 }{{width: 390, height: 844}, {width: 1440, height: 900}} {
		tb.do(chromedp.EmulateViewport(screen.width, screen.height))
		tb.until("the view fits the width", fmt.Sprintf(`!!T.find('.map') === %t`, screen.width > 390))
		height := get[int64](tb, `document.documentElement.scrollHeight`)
		t.Logf("at a width of %d pixels, the overview is %d pixels high", screen.width, height)
		if height > 2*screen.height {
			t.Errorf("the overview is higher than two screens of %d pixels", screen.height)
		}
		if chips := get[int](tb, `document.querySelectorAll('main :is(.chip, .tally)').length`); chips != 5*3*3 {
			t.Errorf("got %d chips, want one for each of 15 programs and 3 nodes", chips)
		}
	}
	tb.usable("many processes")
	tb.pictures("many-processes")
	if *screens != "" {
		tb.wholePictures("many-processes-whole")
	}

	tb.click(".map .chip", "worker")
	tb.until("a chip leads to its processes",
		`T.rows().length > 1 && T.rows().length < 24 && T.rows().every((name) => name.startsWith('accounts:worker_'))`)
	name := get[string](tb, `T.rows()[0]`)
	tb.click("#nav a", "Overview")
	for range 4 {
		pid := get[int](tb, `fetch('ui/api/snapshot').then((r) => r.json()).then((s) => s.applications
			.flatMap((a) => a.processes).find((p) => p.name === `+quote(name)+`).at.find((c) => c.pid).pid)`)
		h.admin(t, "", "signal", "KILL", name)
		tb.until("the replica runs again", fmt.Sprintf(`import('./ui/static/store.js').then((m) => { T.store = m; }) &&
			T.store.findProcess(%s).at.some((c) => c.state === 'RUNNING' && c.pid !== %d)`, quote(name), pid))
	}
	tb.until("a replica in trouble has its own chip", `T.find('.map .chip.warn', 'worker_') && T.running('') === 199`)
	tb.pictures("many-processes-flapping")
	tb.calm()
}
