package webui

import (
	"encoding/json"
	"os/exec"
	"testing"

	"github.com/chromedp/chromedp"
)

// phase is what the programs of a node do for a time: their states from its begin on, and how many cores they use.
type phase struct {
	Seconds int
	Load    map[string]float64
	States  map[string]string
}

// lived gives a node that is down the past of a daemon that ran up to this moment. What writes it belongs to another module.
func (h *host) lived(phases ...phase) {
	h.w.t.Helper()
	past, err := json.Marshal(map[string]any{"Dir": h.Path("pid.state"), "Phases": phases})
	h.w.must(err)
	if out, err := exec.Command("go", "-C", "../../..", "test", "./internal/state/history/usage", "-count=1", "-run", "^TestPast$", "-past", string(past)).CombinedOutput(); err != nil {
		h.w.t.Fatalf("%v\n%s", err, out)
	}
}

// TestCompareFormerReplicas checks that Compare finds the downtime of replicas that no node has any more.
func TestCompareFormerReplicas(t *testing.T) {
	b := newBrowser(t)
	h := newWorld(t, 0, "[program:mail]\ncommand=/bin/cat\nstartsecs=0\n").nodes[0]
	h.comes("mail", "RUNNING")
	h.Kill()
	h.lived(phase{5 * 60, nil, map[string]string{"shop:web_0": "FATAL", "shop:web_1": "FATAL", "shop:queue_0": "FATAL"}},
		phase{5 * 60, nil, map[string]string{"shop:web_0": "RUNNING", "shop:web_1": "RUNNING", "shop:queue_0": "RUNNING"}})
	h.boot()
	h.comes("mail", "RUNNING")

	tb := b.open(t, h.site+"ui/compare?p=shop,shop:*,shop:web,shop:web_1")
	tb.until("each name has the downtime of its replicas",
		`[...document.querySelectorAll('main tr[data-row]')].map((r) => parseInt(r.cells[3].innerText)).join() === '15,15,10,5'`)
}

// TestCompareAlone has a Supervisor without a cluster show what its programs did before it was started.
func TestCompareAlone(t *testing.T) {
	b := newBrowser(t)
	w := newWorld(t, 0, "[program:mail]\ncommand=/bin/cat\nstartsecs=0\n[program:index]\ncommand=/bin/cat\nautostart=false\n[program:idle]\ncommand=/bin/cat\nautostart=false\n")
	h := w.nodes[0]
	h.comes("mail", "RUNNING")
	h.Kill()
	h.lived(phase{30 * 3600, map[string]float64{"mail": 0.25, "index": 1.5}, map[string]string{"mail": "RUNNING", "index": "RUNNING"}},
		phase{18 * 60, map[string]float64{"mail": 0.25}, map[string]string{"index": "FATAL"}},
		phase{10 * 60, map[string]float64{"mail": 0.25, "index": 0.5}, map[string]string{"index": "RUNNING"}})
	h.boot()
	h.comes("mail", "RUNNING")

	tb := b.open(t, h.site+"ui/processes?sel=mail,index")
	tb.click(".bulk a", "Compare")
	tb.until("both are compared", `T.rows().join() === 'mail,index'`)
	tb.until("the last hour of the one is whole", `T.row('mail').cells[2].innerText === '100%'`)
	tb.until("the other one was missed", `T.row('index').cells[3].innerText.startsWith('18 m 00')`)
	tb.until("the bar tells it in words", `T.row('index').querySelector('[role=img]').getAttribute('aria-label').includes('down for 18 m')`)
	tb.until("both were measured", `T.find('.chart', 'CPU').innerText.includes('max 150') && T.find('.chart', 'Memory').innerText.includes('max 100')`)
	tb.choose("main select", "86400")
	tb.until("a day is less of it", `parseFloat(T.row('index').cells[2].innerText) > 98`)
	tb.until("the address has it", `location.search.includes('time=86400')`)
	tb.click("summary", "Values as a table")
	tb.until("the values can be read", `T.find('td', '25%') && T.find('td', '100 MB')`)
	tb.accessible("compare")
	tb.click("summary", "Values as a table")
	get[bool](tb, `(() => { scrollTo(0, 0); return true; })()`)
	tb.pictures("compare")
	tb.do(chromedp.EmulateViewport(390, 844, chromedp.EmulateMobile, chromedp.EmulateTouch))
	tb.until("it fits on a phone", `document.documentElement.scrollWidth <= 390 && T.seen(T.row('index').querySelector('.uptime'))`)

	tb.visit(h.site + "ui/nodes/supervisor/host?time=86400")
	tb.until("the host was recorded", `T.find('.chart', 'CPU usage') && T.find('.chart', 'Memory in use')`)
	tb.until("its disks were recorded", `T.find('.chart', 'Disk space in use').innerText.includes('/var/my data')`)
	tb.until("the host fits on a phone", `document.documentElement.scrollWidth <= 390`)
	tb.calm()
}
