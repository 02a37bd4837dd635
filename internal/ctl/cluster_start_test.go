package ctl

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/rpc"
)

func TestMayStartTogether(t *testing.T) {
	s := processStarter{managed: operation.NewLocations([]operation.Location{
		{Group: "shop", Name: "db", StartSequence: 1}, {Group: "shop", Name: "cache", StartSequence: 1},
		{Group: "shop", Name: "web", StartSequence: 2}, {Group: "blog", Name: "db", StartSequence: 1},
	})}
	for pair, want := range map[[2]string]bool{
		{"shop:cache", "shop:db"}: true, {"shop:db", "shop:web"}: false, {"blog:db", "shop:db"}: false,
		{"pool:w_9", "pool:w_10"}: true, {"pool:db", "pool:web"}: false, {"pool1:*", "pool2:*"}: false,
	} {
		if got := s.mayStartTogether(pair[0], pair[1]); got != want {
			t.Errorf("%q: got %t, want %t", pair, got, want)
		}
	}
}

func TestStartProcessStartsOneSequenceTogether(t *testing.T) {
	place := func(name string, sequence int) any {
		return map[string]any{"group": "shop", "name": name, "start_sequence": sequence}
	}
	daemon := &fake{replies: map[string]any{
		"supvisors.get_api_version": supvisorsVersion, "supvisors.start_process": true,
		"ops.locate": []any{place("db", 1), place("web_0", 2), place("web_1", 2)},
	}}
	// The starts of web_0 and web_1 wait for each other.
	meeting := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if bytes.Contains(body, []byte("shop:web_")) {
			select {
			case meeting <- struct{}{}:
			case <-meeting:
			case <-time.After(testTimeout):
				t.Error("a copy of web started alone")
			}
		}
		daemon.ServeHTTP(w, r)
	}))
	defer server.Close()
	got := runWith(t, "", "-s", server.URL, "start_process", "CONFIG", "shop:web_1", "shop:db", "shop:web_0")
	if want := (result{out: "shop:db started: True\nshop:web_0 started: True\nshop:web_1 started: True\n"}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	// The two starts of web and the two queries for unsaved changes follow.
	if calls := daemon.takeCalls(); slices.Index(calls, `supvisors.start_process [0, "shop:db"]`) != len(calls)-5 {
		t.Errorf("got the requests %q, want the start of db before those of web", calls)
	}
}

func TestRestartSequenceExplainsThatNothingStarted(t *testing.T) {
	server := httptest.NewServer(&fake{replies: map[string]any{
		"supvisors.get_api_version": supvisorsVersion,
		"supvisors.restart_sequence": map[string]any{
			"fault": []any{rpc.AbnormalTermination, "ABNORMAL_TERMINATION: failed to trigger start sequence"},
		},
	}})
	defer server.Close()
	got := runWith(t, "", "-s", server.URL, "restart_sequence")
	if got.out != "ERROR (ABNORMAL_TERMINATION: failed to trigger start sequence)\n" || got.exit != exitGeneric ||
		!strings.Contains(got.errOut, "nothing that the cluster can start") {
		t.Errorf("got %+v, want Supvisors' error, and the reason on standard error", got)
	}
}
