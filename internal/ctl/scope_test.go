package ctl

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/login"
	"github.com/supvisors/supvisors/rpc"
)

// startFakeCluster starts a server for the nodes n1, n2 and n3, and returns a login string for it. The server passes
// XML-RPC calls to daemon. The caller may add further routes to mux.
func startFakeCluster(t *testing.T, daemon *fake) (loginString string, mux *http.ServeMux) {
	mux = http.NewServeMux()
	mux.Handle("/", daemon)
	mux.HandleFunc("/rpc/ops.directory", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"revoked": [], "nodes": [{"name": "n1", "address": %q},
			{"name": "n2", "address": %[1]q}, {"name": "n3", "address": %[1]q}]}`, r.Host)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return login.Login{
		Nodes: []login.Node{{Name: "n1", Address: server.Listener.Addr().String()}},
		Trust: login.Trust{PlainHTTP: true},
		Token: "secret",
	}.Encode(), mux
}

// runWithoutFile runs supervisorctl without -c, so that contexts and SUPVISORS_LOGIN apply.
func runWithoutFile(t *testing.T, args ...string) result {
	var out, errOut outcome
	exit := run(t.Context(), append([]string{"supervisorctl"}, args...), &console.Console{}, &out, &errOut)
	return result{out: out.String(), errOut: errOut.String(), exit: exit}
}

// nodeReply returns an element of the result of ops.on.
func nodeReply(node string, value any) map[string]any {
	return map[string]any{"node": node, "value": value, "code": 0, "error": ""}
}

func runningProcess(group, name string) map[string]any {
	return map[string]any{"group": group, "name": name, "state": 20}
}

func TestPlanDoesNotAnnounceTarget(t *testing.T) {
	text, mux := startFakeCluster(t, &fake{replies: map[string]any{"supervisor.getVersion": apiVersion}})
	mux.HandleFunc("/ops/apps/shop", func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		io.WriteString(w, `{"state": "done"}`)
	})
	t.Setenv(loginVariable, text)
	enterFolder(t, map[string]string{"supvisors.conf": "[app:shop]\n", "supervisord.conf": "[supervisorctl]\n"})
	for line, want := range map[string]bool{"deploy": true, "deploy --plan": false} {
		got := runWithoutFile(t, strings.Fields(line)...)
		if got.exit != exitSuccess || strings.Contains(got.errOut, "acting on") != want {
			t.Errorf("%s: got %+v, want status 0 and announced = %v", line, got, want)
		}
	}
}

func TestRollingRestartStopsAcrossNodes(t *testing.T) {
	a, b := runningProcess("a", "a"), runningProcess("b", "b")
	daemon := &fake{replies: map[string]any{
		"ops.locate": []any{},
		"ops.on":     []any{nodeReply("n1", true)},
		`ops.on ["all", "supervisor.getAllProcessInfo"]`:  []any{nodeReply("n1", []any{a}), nodeReply("n2", []any{b})},
		`ops.on ["n1", "supervisor.getProcessInfo", [a]]`: []any{nodeReply("n1", a)},
		`ops.on ["n2", "supervisor.getProcessInfo", [b]]`: []any{nodeReply("n2", b)},
		`ops.on ["n1", "supervisor.startProcess", [a]]`:   map[string]any{"fault": []any{rpc.SpawnError, "SPAWN_ERROR"}},
	}}
	text, _ := startFakeCluster(t, daemon)
	t.Setenv(loginVariable, text)
	got := runWithoutFile(t, "restart", "--rolling", "a", "b")
	if got.exit == exitSuccess || !strings.Contains(got.out, "a: ERROR (spawn error)") {
		t.Errorf("got %+v, want a failure of a", got)
	}
	if calls := daemon.takeCalls(); slices.Contains(calls, `ops.on ["n2", "supervisor.stopProcess", [b]]`) {
		t.Errorf("b was stopped after a had failed: %q", calls)
	}
}

func TestHintNamesProcessOnce(t *testing.T) {
	web := record{{Name: "group", Value: "shop"}, {Name: "name", Value: "web"}}
	if got, want := nameHint([]record{web, web}, "web"), "did you mean shop:web?"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
