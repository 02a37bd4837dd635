package webui

import (
	"context"
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

// TestSwaggerUI executes requests in Swagger UI, at each kind of port that serves the page.
func TestSwaggerUI(t *testing.T) {
	b := newBrowser(t)
	ports := porttest.Free(t, 2)
	w := newWorld(t, 0, "username=ann\npassword=secret\n[rest]\nprefix=/api\nport=127.0.0.1:"+ports[0]+
		"\n[program:loose]\ncommand=/bin/cat\nautostart=false\nstartsecs=0\n")
	h := w.nodes[0]
	const local = "http://ann:secret@127.0.0.1:"
	gateway := h.Launch(h.Command(context.Background(), "rest", "-u", local+h.Port, "-p", ports[1]))
	defer gateway.Kill()
	h.answers()
	for name, site := range map[string]string{
		"node":      local + h.Port,
		"REST port": local + ports[0] + "/api",
		"gateway":   "http://127.0.0.1:" + ports[1],
	} {
		h.Until("the port of the "+name+" is open", func() bool {
			response, err := client.Head(site + "/swagger/")
			return err == nil && response.Body.Close() == nil
		})
		t.Run(name, func(t *testing.T) {
			tb := b.tab(t)
			tb.do(chromedp.Navigate(site + "/swagger/"))
			// Each click renders all visible operations again, so the test closes the two largest groups.
			tb.until("the groups are closed",
				`['ops', 'supvisors'].map((tag) => ui.layoutActions.show(['operations-tag', tag], false))`)
			executeOperation(tb, "supervisor-get_supervisor_getState", "RUNNING")
			executeOperation(tb, "supervisor-post_supervisor_startAllProcesses", "loose")
			tb.until("the page shows no error", `!T.find('.errors-wrapper')`)
			tb.calm()
			if err := h.Call(nil, "supervisor.stopProcess", "loose"); err != nil {
				t.Errorf("stop the process that the page has started: %v", err)
			}
		})
	}
}

// executeOperation sends a request with the values that Swagger UI proposes, and waits for a response that contains want.
func executeOperation(tb *tab, id, want string) {
	tb.t.Helper()
	block := "#operations-" + id
	tb.click(block+" .opblock-summary-method", "")
	tb.click(block+" .try-out__btn", "Try it out")
	tb.click(block+" .execute", "")
	response := block + " .live-responses-table tbody"
	tb.untilEqual(id+" succeeds", fmt.Sprintf("T.text(%s)", quote(response+" .response-col_status")), "200")
	tb.until(id+" shows its result", fmt.Sprintf("T.find(%s, %s)", quote(response), quote(want)))
}
