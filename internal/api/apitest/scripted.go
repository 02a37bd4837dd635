package apitest

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
)

// ScriptedCluster is one node of a three-node cluster. The responses of n2 are scripted, and n3 is down.
type ScriptedCluster struct {
	*Cluster
	// Asked has the identifier of each node that was called, followed by the path for an HTTP request.
	Asked []string
	// Calls returns the response of n2 to a call.
	Calls func(method string, args []any) (any, error)
	// Lines holds the responses of n2 to successive log requests. If it is nil, n2 always sends the same line.
	Lines []*http.Response
}

// View implements api.Cluster.
func (w *ScriptedCluster) View() *cluster.View {
	self := &cluster.InstanceView{
		Identity: cluster.Identity{Identifier: "h1:1", Nick: "n1"},
		State:    cluster.InstanceRunning,
	}
	two := process.Namespec{Group: "two", Process: "two"}
	return &cluster.View{Self: self, Instances: []*cluster.InstanceView{self,
		{Identity: cluster.Identity{Identifier: "h2:1", Nick: "n2"}, State: cluster.InstanceRunning},
		{Identity: cluster.Identity{Identifier: "h3:1", Nick: "n3"}, State: cluster.InstanceStopped}},
		Applications: []*cluster.ApplicationView{{Name: "two", Processes: []*cluster.ProcessView{{Namespec: two}}}}}
}

// Request implements api.Cluster.
func (w *ScriptedCluster) Request(_ context.Context, _, identifier, path string, _ []byte) (*http.Response, error) {
	w.Asked = append(w.Asked, identifier+path)
	if len(w.Lines) > 0 {
		next := w.Lines[0]
		w.Lines = w.Lines[1:]
		return next, nil
	}
	return &http.Response{
		StatusCode: http.StatusOK,
		Body:       io.NopCloser(strings.NewReader(`{"time":"t","node":"n2","name":"two","text":"there"}`)),
	}, nil
}

// Call implements api.Cluster.
func (w *ScriptedCluster) Call(_ context.Context, identifier, method string, args ...any) (any, error) {
	w.Asked = append(w.Asked, identifier)
	return w.Calls(method, args)
}

// NewScriptedDaemon returns a daemon that runs the program cat on the node n1 of a ScriptedCluster, and its history.
func NewScriptedDaemon(t *testing.T) (*Daemon, *ScriptedCluster, *history.Log) {
	log, err := history.Open(t.TempDir(), history.Limits{}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(log.Close)
	log.SetNode("n1")
	w := &ScriptedCluster{}
	d := NewDaemon(t, "[program:cat]\ncommand=cat\nstartsecs=0\n", func(d *Daemon) {
		d.Deps.History = log
		AddCluster(&d.Deps, w, cluster.Config{})
	})
	return d, w, log
}
