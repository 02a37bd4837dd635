package webui

import (
	"encoding/json"
	"fmt"
	"testing"
)

// TestLoss kills nodes: one that is looked at, then the one that serves the page.
func TestLoss(t *testing.T) {
	b := newBrowser(t)
	w := newCluster(t)
	serving, lost, other := w.nodes[0], w.nodes[2], w.nodes[1]
	lost.must("supervisor.startProcess", loose, true)
	tb := b.open(t, serving.site+"ui/")
	tb.until("the process is on the map", `T.find('.map .chip', 'loose')`)
	list := b.open(t, serving.site+"ui/processes")
	list.until("it runs", `T.state('loose') === 'RUNNING'`)

	lost.Kill()
	tb.until("the map tells what is lost", `T.find('.hatch', 'Lost') && T.find('.hatch li', 'loose')`)
	tb.until("the first sentence names what is down", `T.find('.loss:not(.safe) h2', 'is down (loose)')`)
	tb.until("the top tells of it", `T.find('#top .counts a', '1 node lost')`)
	tb.until("the top is not green, and the day has the loss", `!T.find('.pill .good') && T.find('.totals', '1 lost node')`)
	tb.until("the node is LOST or FAILED in the list", fmt.Sprintf(`/LOST|FAILED|ISOLATED/.test([...document.querySelectorAll('#nav li')].find((l) => l.innerText.includes('%s')).innerText)`, lost.name))
	t.Logf("the lost node: %s", tb.text(".hatch"))
	list.until("the process is not shown as running", `T.state('loose') && T.state('loose') !== 'RUNNING'`)
	t.Logf("what it held: %s", get[string](list, `T.row('loose').innerText.replace(/\s+/g, ' ')`))
	tb.visit(serving.site + "ui/nodes/" + lost.name)
	tb.until("its page tells the same", `T.find('.hatch', 'Lost') && T.find('.hatch li', 'loose')`)
	tb.click("main header [data-do=why]", "Why?")
	tb.until("it is said why", `T.text('dialog[open] .sentence').includes('there has been no contact since')`)
	tb.leave()
	tb.click(".tabs a", "History")
	tb.until("the others know of it", `T.find('.note', 'records of node_c are missing') && T.find('.moment', 'node_c is')`)
	tb.visit(serving.site + "ui/processes/loose/loose?tab=crashes")
	tb.until("its crash reports are missing", `T.find('.note', 'The crash reports of node_c are missing')`)
	tb.pictures("missing-crashes")
	tb.visit(serving.site + "ui/events")
	tb.until("so is its history", `T.find('.note', 'The records of node_c are missing')`)
	tb.pictures("missing-history")
	tb.until("the failover is incomplete", `T.find('.failover summary', 'no new start is recorded for loose')`)
	tb.until("the events tell of it", fmt.Sprintf(`T.find('.moment', '%s')`, lost.name))

	tb.visit(serving.site + "ui/processes?q=shop")
	serving.Kill()
	tb.until("the page tells that its node is gone", `T.find('[role=alert]', 'does not respond') && T.text('.lamp').startsWith('stale')`)
	tb.untilEqual("it links to the remaining node", `[...document.querySelectorAll('[role=alert] a')].map((a) => a.href).join()`, other.site+"ui/processes?q=shop")
	tb.click("[role=alert] a", other.name)
	tb.until("the other node goes on with the same page", fmt.Sprintf(`location.href === '%sui/processes?q=shop' && T.live() && T.rows().length === 2`, other.site))
	tb.until("the other node knows of both losses", `T.find('#top .counts a', '2 nodes lost')`)
	tb.calm()
}

// TestRestart restarts the daemon that serves a page: the page comes back by itself, with all that has changed meanwhile.
func TestRestart(t *testing.T) {
	b := newBrowser(t)
	w := newCluster(t)
	serving, other := w.nodes[0], w.nodes[1]
	tb := b.open(t, serving.site+"ui/processes")
	get[bool](tb, `window.loaded = true`)
	events := b.open(t, serving.site+"ui/events")
	serving.Kill()
	tb.until("the page has noticed", `!T.live()`)
	other.must("supervisor.startProcess", loose, true)
	serving.boot()
	tb.until("it is live again", `T.live()`)
	w.operating(w.nodes...)
	tb.until("it is in operation", `T.text('.pill').includes('OPERATION')`)
	tb.until("what has happened meanwhile is there", `T.state('loose') === 'RUNNING'`)
	other.must("supervisor.stopProcess", loose, true)
	tb.until("what happens now too", `T.state('loose') === 'STOPPED'`)
	events.until("so do the events", `T.live() && T.find('.moment', 'loose')`)
	tb.until("the page is what the snapshot is", agrees)
	if !get[bool](tb, `window.loaded === true`) {
		t.Error("the page was loaded again")
	}
	if got := get[json.RawMessage](tb, `(async () => { const s = await (await fetch('ui/api/snapshot')).json(); return [...new Set(s.moments.map((m) => m.id))].length === s.moments.length; })()`); string(got) != "true" {
		t.Error("moments have the same number twice")
	}
	tb.calm()
	events.calm()
}

// agrees is whether rows, node list and applications are those of a fresh snapshot. It asks anew each time that it is looked at.
const agrees = `(() => {
	if (!window.asking) window.asking = fetch('ui/api/snapshot', { cache: 'no-store' }).then((r) => r.json()).then((s) => { window.fresh = s; window.asking = null; });
	const s = window.fresh;
	if (!s) return false;
	const want = s.applications.flatMap((a) => a.processes.map((p) => p.name + ' ' + p.state)).sort().join();
	const nodes = s.nodes.every((n) => [...document.querySelectorAll('#nav li')].some((l) => l.innerText.includes(n.nick) && l.innerText.includes(n.state)));
	return nodes && want === T.rows().map((n) => n + ' ' + T.state(n)).sort().join();
})()`
