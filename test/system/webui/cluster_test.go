package webui

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// shopApp has the shape of the demo's app, because the README shows its failover.
const shopApp = `[app:shop]
[program:db]
command=cat
nodes=node3
startsecs=0
[program:web]
command=cat
replicas=3
startsecs=0
[program:worker]
command=cat
replicas=2
startsecs=0
`

// configureDemoWorld prepares three nodes with the names of the demo, and without programs or rules.
func configureDemoWorld(t *testing.T) *world {
	t.Helper()
	w := configureAppWorld(t, "[user:ada]\npassword=pw\nrole=admin\n")
	for _, h := range w.nodes {
		conf, err := os.ReadFile(h.Path("conf"))
		w.must(err)
		head, _, _ := strings.Cut(string(conf), "[group:shop]")
		_, tail, _ := strings.Cut(string(conf), fleetOn)
		edits := strings.NewReplacer("node_a", "node1", "node_b", "node2", "node_c", "node3", "rules_files", ";")
		h.Write("conf", edits.Replace(head+fleetOn+tail))
	}
	return w
}

const isMapOnFirstScreen = `T.find('.map').getBoundingClientRect().bottom < 900 && !T.find('.nodetable')`

// TestClusterOverview follows a cluster from its first node through two deploys to the loss of its Master.
func TestClusterOverview(t *testing.T) {
	b, w := newBrowser(t), configureDemoWorld(t)
	master, h, dir := w.nodes[0], w.nodes[1], t.TempDir()
	h.boot()
	h.answers()
	tb := b.tab(t)
	tb.as("ada")
	tb.visit(h.site + "ui/")
	tb.until("the awaited nodes are named", `/SYNCHRONIZATION no Master/.test(T.text('main .head')) &&
		T.find('.synchronization', 'waits for node1, node3.') && !T.find('.fine')`)
	contains(t, "the page without scripts", get[string](tb, `fetch('ui/').then((r) => r.text())`),
		"waiting for node1, node3")
	tb.usable("synchronization")
	tb.pictures("synchronization")
	master.boot()
	tb.until("one node is left", `T.find('.synchronization', 'waits for node3.')`)
	w.nodes[2].boot()
	tb.until("the state and the Master are named",
		`/OPERATION Master node1/.test(T.text('main .head')) && !T.find('.synchronization')`)

	file := filepath.Join(dir, "supvisors.conf")
	w.must(os.WriteFile(file, []byte(strings.Replace(shopApp, "\n", "\nprepare=false\n", 1)), 0o644))
	if out, err := h.adminCommand(t, "deploy", dir).CombinedOutput(); err == nil {
		t.Fatalf("the broken version was deployed:\n%s", out)
	}
	w.must(os.WriteFile(file, []byte(shopApp), 0o644))
	h.admin(t, "", "deploy", "--soak", "0", "--parallel", "3", dir)
	tb.until("a node has its state, load, processes and release",
		`/RUNNING.*%.*%\s+[1-9] up\s+release \d+\.\d+/s.test(T.find('.nodehead', 'node3').innerText)`)
	tb.until("the nodes are shown once, on the first screen", isMapOnFirstScreen)
	if *screens != "" {
		tb.wholePictures("healthy")
	}

	const hasOneRowEach = `document.querySelectorAll('.deploy').length === 2 && T.find('.deploy .st.warn') &&
		!T.find('.moments > .moment', 'of shop') && !T.find('.moments > .moment', 'db_0 is STARTING')`
	tb.click("#nav a", "History")
	tb.until("each deploy is one row", hasOneRowEach)
	tb.pictures("deploys")
	tb.click(".deploy summary", "version 2 of shop is in use")
	tb.until("the row opens to its steps", `T.find('.deploy li', 'is good') && T.find('.deploy li', 'db_0 is RUNNING')`)
	tb.usable("deploy")
	tb.pictures("deploy")

	master.KillAll()
	tb.until("the loss is noticed", `T.find('#top .counts a', '1 node lost')`)
	tb.visit(h.site + "ui/")
	tb.until("the replicas have moved", `/OPERATION Master node2.* 6 of 6 processes/.test(T.text('main .head'))`)
	tb.until("the deploys still count", `T.find('.totals', '2 deploys') && T.find('.totals', '1 lost node')`)
	tb.until("the lost node shows no old load", `/LOST[^%]*$/.test(T.find('.nodehead', 'LOST').innerText)`)
	tb.until("the outcome comes first", `/^node1 is lost; its (process runs|\d processes run) elsewhere$/.test(T.text('main h2')) &&
		T.find('.loss.safe li', 'cannot reach node1') && !T.find('.note.unknown')`)
	tb.until("the map is still on the first screen", isMapOnFirstScreen)
	tb.usable("failover")
	tb.pictures("first-screen")
	if *screens != "" {
		tb.until("all is counted", `T.running('shop:web') === 3 && T.running('shop:worker') === 2 && !T.find('.tally') &&
			T.find('.subject', 'version 2')`)
		tb.wholePictures("failover")
	}
	tb.click("#nav a", "History")
	tb.until("the deploys keep their rows", `document.querySelectorAll('.deploy').length === 2`)
	tb.until("the failover is one row", `T.find('.failover summary', 'ran again elsewhere') &&
		!T.find('.moments > .moment', 'its node was lost') && !T.find('.moments > .moment', 'for the failure') &&
		!T.find('.failover .st.bad')`)
	tb.pictures("failover-history")
	tb.click(".failover summary", "node1 was lost")
	tb.until("the row opens to its steps", `T.find('.failover li', 'node1 is lost') && T.find('.failover li', 'is RUNNING') &&
		T.find('.failover li', 'node2 is the Master')`)
	tb.pictures("failover-steps")
	tb.visit(h.site + "ui/history?level=bad")
	tb.until("a filter shows plain entries", `T.find('.moments > .moment', 'node1 is lost') && !T.find('.failover')`)
	tb.calm()
}

func TestTableOfManyNodes(t *testing.T) {
	const names = `[...document.querySelectorAll('.nodehead b a, .nodetable th a')].map((a) => a.innerText.slice(5, 7)).join()`
	b, w := newBrowser(t), newWorld(t, 1, "")
	w.operating(w.nodes...)
	tb := b.open(t, w.crowd(100))
	tb.untilEqual("the lost node and the Master come first", names, "07,00,01,02,03,04,05,06")
	tb.pictures("first-nodes")
	tb.click("main button", "Show all 100 nodes")
	tb.until("all nodes are listed", `T.rows().length === 100`)
	tb.pictures("all-nodes")
	tb.fill("main .search", "rack-12")
	tb.untilEqual("the search selects nodes", names, "96,97,98,99")
	tb.usable("nodes")
	tb.calm()
}
