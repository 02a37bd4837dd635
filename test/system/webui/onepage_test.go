package webui

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestApplicationsShareOnePage compares an app with an application that has rules, before and after a node is lost.
func TestApplicationsShareOnePage(t *testing.T) {
	const app = "[app:store]\n[program:web]\ncommand=cat\nreplicas=3\nstartsecs=0\n" +
		"[program:site]\ncommand=cat\nreplicas=0\ndomain=http://store.test\n"
	b, w := newBrowser(t), configureAppWorld(t, appNodes+ingressOn)
	for _, h := range w.nodes {
		h.Write("rules.xml", strings.Replace(rules, "<required>",
			"<running_failure_strategy>RESTART_PROCESS</running_failure_strategy><required>", 1))
		h.boot()
	}
	h, dir := w.nodes[0], t.TempDir()
	h.answers()
	tb := b.tab(t)
	tb.as("ada")
	tb.visit(h.site + "ui/")
	tb.until("the cluster operates", `T.text('.pill') === 'OPERATION'`)
	w.must(os.WriteFile(filepath.Join(dir, "supvisors.conf"), []byte(app), 0o644))
	h.admin(t, "", "deploy", "--soak", "0", "--parallel", "3", dir)

	// In store, the program that serves the domain has no replicas, so the app is "partly stopped".
	for _, c := range []struct{ name, outcome string }{{"shop", "shop is served."}, {"store", "store is partly stopped."}} {
		name := c.name
		tb.visit(h.site + "ui/apps/" + name)
		tb.untilEqual(name+" has one word", fmt.Sprintf(`[...document.querySelectorAll(
			'main .head .st, #nav [href$="apps/%s"] .st')].map((e) => e.innerText).join()`, name), "ok,ok")
		tb.until("the outcome comes first", `T.text('main .head + *').startsWith(`+quote(c.outcome)+`)`)
		tb.until("the charts follow the processes", `T.find('main .wide ~ .appcharts .chart', 'Memory')`)
		tb.usable(name)
		if *screens != "" {
			tb.wholePictures("page-of-" + name)
		}
	}
	tb.until("the raw log is folded", `T.find('.rollout', 'is in use') && !/judged|: good/.test(T.text('.rollout'))`)
	checkButtonsStayInPlace(t, tb)

	w.nodes[2].KillAll()
	tb.until("the replicas run without the node", `T.find('.appsummary', '3 processes are running') &&
		T.find('.appsummary', 'node_c is lost') && T.find('.domains', 'no requests are known')`)
	tb.visit(h.site + "ui/apps/store")
	tb.until("all sections are loaded", `T.find('.chart', 'Memory') && T.find('.chart', 'Latency') && T.find('.versions li')`)
	tb.untilEqual("one note names the node", `[...document.querySelectorAll('main .note, main .domains')]
		.filter((e) => e.innerText.includes('node_c')).map((e) => e.ariaLabel).join()`, "State")
	if *screens != "" {
		tb.wholePictures("page-of-store-after-loss")
	}

	tb.click("#nav a", "shop")
	tb.until("each strategy is explained for a crash and for a lost node", `
		/RESTART_PROCESS\s+db.*crashes.*autorestart.*is lost.*another node/s.test(T.find('.pairs', 'RESTART_PROCESS').innerText) &&
		/CONTINUE\s+web.*is lost.*stays down/s.test(T.find('.pairs', 'CONTINUE').innerText)`)
	if *screens != "" {
		tb.wholePictures("page-of-shop-after-loss")
	}
	tb.calm()
}

// checkButtonsStayInPlace opens the page of the app store while the responses about apps are held back.
func checkButtonsStayInPlace(t *testing.T, tb *tab) {
	t.Helper()
	const places = `[...document.querySelectorAll('main .head .acts .b')]
		.map((e) => [e.innerText, e.getBoundingClientRect().x, e.getBoundingClientRect().y + scrollY].join(' ')).join()`
	tb.click("#nav a", "Help")
	get[bool](tb, `(() => {
		const fetchNow = fetch, gate = new Promise((resolve) => { window.openGate = resolve; });
		window.fetch = (url, options) => gate.then(() => fetchNow(url, options));
		return true;
	})()`)
	tb.click("#nav a", "store")
	tb.until("the page is loading", `T.text('h1') === 'store' && !T.find('.replicas')`)
	before := get[string](tb, places)
	get[bool](tb, `!openGate()`)
	tb.until("the page has loaded", `T.find('.replicas') && T.find('main .version')`)
	if after := get[string](tb, places); after != before {
		t.Errorf("the buttons have moved from\n%s to\n%s", before, after)
	}
}
