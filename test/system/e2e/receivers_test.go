package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// TestReceiverInDoctor follows a webhook that refuses, is repaired, and goes down.
func TestReceiverInDoctor(t *testing.T) {
	t.Parallel()
	const marker = "MARKER"
	var isRepaired atomic.Bool
	chat := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		if !isRepaired.Load() {
			http.Error(w, "no hook at "+r.URL.Path, http.StatusNotFound)
		}
	}))
	defer chat.Close()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+"[notify:chat]\nurl="+chat.URL+"/hooks/"+marker+"\n")
	defer h.Start().Stop()

	check := func(what, got, want string) {
		t.Helper()
		if !strings.Contains(got, want) || strings.Contains(got, marker) {
			t.Errorf("%s: got %q, want %q and no secret", what, got, want)
		}
	}
	sendTest := func(name string) string { return fmt.Sprint(h.Call(nil, "ops.notify_test", name)) }
	diagnose := func() string {
		var found []doctor.Problem
		h.MustCall(&found, "ops.doctor")
		var texts []string
		for _, problem := range found {
			if problem.Check == doctor.Notify {
				texts = append(texts, problem.Problem)
			}
		}
		return fmt.Sprintf("%d: %s", len(texts), texts)
	}
	check("unknown name", sendTest("mail"), "no section [notify:mail]")
	check("refusal", sendTest("chat"), "404 Not Found: no hook at ***")
	check("doctor after the refusal", diagnose(), "1: [[notify:chat] refused a message")
	isRepaired.Store(true)
	check("success", sendTest("chat"), "<nil>")
	check("doctor after the success", diagnose(), "0: []")
	chat.Close()
	check("doctor without a server", diagnose(), "connection refused")
	check("history", fmt.Sprint(historyOf(h)), "no hook at ***")
}

func TestFailedJobIsNotifiedByDefault(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+"[program:backup]\ncommand=/bin/false\nschedule=* * * * * *\n"+
		"[notify:ops]\ngather=0\ncommand=/bin/sh -c 'cat >> @DIR@/messages'\n")
	defer h.Start().Stop()
	h.Until("a message arrives", func() bool { return strings.Contains(h.Read("messages"), "backup is EXITED") })
}
