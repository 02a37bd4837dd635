package webui

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// desiredPrograms has a step, a program that is pinned to node_b, and replicas that are not ready while HOLD exists.
const desiredPrograms = `[user:ada]
password=pw
role=admin
[group:billing]
programs=migrate,ledger
[program:migrate]
command=true
autostart=false
autorestart=false
startsecs=0
[program:ledger]
command=cat
autostart=false
startsecs=0
[program:api]
command=cat
replicas=3
startsecs=0
ready_check=test ! -e HOLD
[program:mail]
command=cat
replicas=1
startsecs=0
`

const desiredRules = `<root><application name="billing"><start_sequence>1</start_sequence><programs>
<program name="migrate"><identifiers>node_a</identifiers><start_sequence>1</start_sequence><wait_exit>true</wait_exit></program>
<program name="ledger"><identifiers>node_b</identifiers><start_sequence>2</start_sequence></program>
</programs></application></root>`

// TestDesiredState checks that counts and colours compare what runs with what should run.
func TestDesiredState(t *testing.T) {
	b, hold := newBrowser(t), filepath.Join(t.TempDir(), "hold")
	w := configureWorld(t, 2, strings.ReplaceAll(desiredPrograms, "HOLD", hold))
	for _, h := range w.nodes {
		h.Write("rules.xml", desiredRules)
		h.boot()
	}
	h := w.nodes[0]
	h.answers()
	tb := b.tab(t)
	tb.as("ada")
	tb.visit(h.site + "ui/")
	tb.until("a finished step is not missing", `T.find('main .head', '5 of 5 processes running, 1 finished, 9 stopped')`)

	w.must(os.WriteFile(hold, nil, 0o644))
	restart := h.adminCommand(t, "restart", "api")
	w.must(restart.Start())
	tb.until("a rolling restart is not red", `T.find('#nav li', 'api').querySelector('.busy')?.innerText === 'restarting'`)
	tb.pictures("restarting")
	w.must(os.Remove(hold))
	w.must(restart.Wait())

	h.admin(t, "", "stop", "api:api_1")
	h.admin(t, "", "scale", "mail=0")
	tb.until("a stopped replica is visible", `T.find('.chip.idle', 'api_1') && /2 of 2\s+1 stopped/.test(T.find('.tally', 'api').innerText) &&
		T.find('main .head', '3 of 3 processes running, 1 finished, 10 stopped')`)
	tb.until("so is a program without replicas", `T.find('#nav a', 'mail') && T.find('.tally', 'no replicas')`)
	tb.click("#top [aria-label^=Commands]", "")
	tb.fill(".palette input", "mail")
	tb.until("the commands find it", `T.find('.palette li', 'Application mail')`)
	tb.keys("\x1b\x1b")

	if out, err := h.adminCommand(t, "drain", "node_b").CombinedOutput(); err == nil {
		t.Fatalf("the drain is not blocked: %s", out)
	}
	tb.until("a blocked drain names its process", `T.find('.nodehead', 'DRAINING').innerText.includes('waits for billing:ledger to leave') &&
		T.find('.warnings', 'node_b is DRAINING: it waits for billing:ledger to leave')`)
	tb.accessible("desired")
	tb.pictures("desired")
	tb.click("[aria-label='Why is node_b DRAINING?']", "")
	tb.until("so does its explanation", `T.text('dialog[open] .sentence').startsWith('node_b is DRAINING: it waits for billing:ledger to leave')`)
	tb.leave()
	h.admin(t, "", "stop", "billing:ledger")
	tb.until("the drain ends with that process, which is not missing", `T.find('.nodehead', 'DRAINED') &&
		T.find('.chip.idle:not(.hollow)', 'ledger')`)
	tb.calm()
}
