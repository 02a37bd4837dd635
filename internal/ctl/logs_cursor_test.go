package ctl

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

func TestFollowedLogsContinueAfterFailover(t *testing.T) {
	at := func(second int64) string { return time.Unix(second, 0).Format(time.RFC3339Nano) }
	log := []ops.LogLine{
		{Node: "n1", Time: at(5), Text: "cut-off"}, // The first response omits this line, as with -n.
		{Node: "n1", Time: at(5), Text: "old"},
		{Node: "n1", Time: at(6), Text: "stored"},
		{Node: "n1", Time: at(6), Text: "stored"},
		{Node: "n2", Time: at(20), Text: "same"},
		{Node: "n2", Time: at(20), Text: "same"},
		{Node: "n1", Time: at(30), Text: "ahead"},
		{Node: "n2", Time: at(20), Text: "same"},
		{Node: "n3", Time: at(15), Text: "behind"},
	}
	text, mux := startFakeCluster(t, &fake{replies: map[string]any{
		"supervisor.getVersion": apiVersion,
		"ops.locate":            []any{},
		"ops.on":                []any{nodeReply("n1", true), nodeReply("n2", true), nodeReply("n3", true)},
	}})
	// Each response gets one line further than the previous response, and then breaks.
	var requests atomic.Int32
	mux.HandleFunc("/ops/logs", func(w http.ResponseWriter, r *http.Request) {
		end := int(requests.Add(1)) + 1
		if end > len(log) {
			http.Error(w, "", http.StatusGone)
			return
		}
		w.Header().Set(rpc.ResumeTrailer, url.Values{"n1": {at(10)}}.Encode())
		resume, _ := url.ParseQuery(r.FormValue("resume"))
		for i, line := range log[:end] {
			since, _ := time.Parse(time.RFC3339Nano, cmp.Or(resume.Get(line.Node), resume.Get("n1"), r.FormValue("since")))
			written, _ := time.Parse(time.RFC3339Nano, line.Time)
			if !written.Before(since) && (i > 0 || !since.IsZero()) {
				json.NewEncoder(w).Encode(line)
			}
		}
		w.(http.Flusher).Flush()
		panic(http.ErrAbortHandler)
	})
	t.Setenv(loginVariable, text)
	got := runWithoutFile(t, "logs", "-f", "--no-prefix")
	if want := "old\nstored\nstored\nsame\nsame\nahead\nsame\nbehind\nerror:"; !strings.HasPrefix(got.out, want) {
		t.Errorf("got %+v, want an output that begins with %q", got, want)
	}
}
