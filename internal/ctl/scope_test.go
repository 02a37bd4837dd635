package ctl

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/access/login"
	"github.com/supvisors/supvisors/internal/ctl/console"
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

func TestSelectionWithNodeDown(t *testing.T) {
	onNode := func(node, group, name string) map[string]any {
		info := runningProcess(group, name)
		info["node"] = node
		info["pid"] = 42
		return info
	}
	p1, p2 := onNode("n1", "p1", "p1"), onNode("n2", "p2", "p2")
	web, smtp := onNode("n1", "shop", "web"), onNode("n1", "mail", "smtp")
	replica := onNode("n1", "api", "web_0")
	down := map[string]any{"node": "n3", "value": "", "code": 0, "error": "it is lost"}
	for _, tt := range []struct {
		line         string
		want         string
		exitWhenDown int
	}{
		{line: "stop p*", want: "p2: stopped", exitWhenDown: exitStatusUnknown},
		{line: "start p*", want: "p2: started", exitWhenDown: exitStatusUnknown},
		{line: "restart --rolling p*", want: "p2: started", exitWhenDown: exitStatusUnknown},
		{line: "signal HUP p*", want: "p2: signalled", exitWhenDown: exitStatusUnknown},
		{line: "clear p*", want: "p2: cleared", exitWhenDown: exitStatusUnknown},
		{line: "pid p*", want: "42", exitWhenDown: exitStatusUnknown},
		{line: "status p*", want: "p2", exitWhenDown: exitStatusUnknown},
		{line: "status !p1", want: "p2", exitWhenDown: exitStatusUnknown},
		{line: "status p2:* --json", want: "p2", exitWhenDown: exitStatusUnknown},
		{line: "stop mail:*", want: "mail:smtp: stopped", exitWhenDown: exitStatusUnknown},
		{line: "stop shop:*", want: "shop:web: stopped", exitWhenDown: exitSuccess},
		{line: "status shop:*", want: "shop:web", exitWhenDown: exitSuccess},
		{line: "status api:*", want: "api:web_0", exitWhenDown: exitSuccess},
		{line: "stop p2", want: "p2: stopped", exitWhenDown: exitSuccess},
	} {
		for _, isDown := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, down=%v", tt.line, isDown), func(t *testing.T) {
				nodes := []any{nodeReply("n1", []any{p1, web, smtp, replica}), nodeReply("n2", []any{p2})}
				wantExit := exitSuccess
				if isDown {
					nodes = append(nodes, down)
					wantExit = tt.exitWhenDown
				}
				text, _ := startFakeCluster(t, &fake{replies: map[string]any{
					"ops.locate": []any{
						map[string]any{"group": "shop", "name": "web", "node": "n1", "running": []any{"n1"}},
						map[string]any{"group": "mail", "name": "smtp", "node": "n1", "running": []any{"n1"}},
						map[string]any{"group": "mail", "name": "only_on_n3", "node": "n1", "running": []any{}},
					},
					"ops.replicas": []any{
						map[string]any{"group": "api", "name": "web", "replicas": []any{map[string]any{"name": "web_0"}}},
					},
					"ops.status":                   []any{p1, p2, web, smtp, replica},
					"ops.on":                       []any{nodeReply("n1", true)},
					"supervisor.getAllProcessInfo": []any{p1, web, smtp, replica},
					"supervisor.getAllConfigInfo":  []any{},
					"supervisor.stopProcess":       true,

					`ops.on ["all", "supervisor.getState"]`:            nodes,
					`ops.on ["n1", "ops.getJobs", []]`:                 []any{nodeReply("n1", []any{})},
					`ops.on ["n2", "ops.getJobs", []]`:                 []any{nodeReply("n2", []any{})},
					`ops.on ["all", "supervisor.getAllProcessInfo"]`:   nodes,
					`ops.on ["n1", "supervisor.getProcessInfo", [p1]]`: []any{nodeReply("n1", p1)},
					`ops.on ["n2", "supervisor.getProcessInfo", [p2]]`: []any{nodeReply("n2", p2)},
				}})
				t.Setenv(loginVariable, text)
				got := runWithoutFile(t, strings.Fields(tt.line)...)
				if got.exit != wantExit || !strings.Contains(got.out, tt.want) {
					t.Errorf("got %+v, want status %d and %q", got, wantExit, tt.want)
				}
			})
		}
	}
}

func TestMaintailReadsAllNodes(t *testing.T) {
	text, _ := startFakeCluster(t, &fake{replies: map[string]any{
		"ops.on": []any{nodeReply("n1", true), nodeReply("n2", true)},
		`ops.on ["n1", "supervisor.getVersion", []]`:     []any{nodeReply("n1", apiVersion)},
		`ops.on ["n2", "supervisor.getVersion", []]`:     []any{nodeReply("n2", apiVersion)},
		`ops.on ["n1", "supervisor.readLog", [-1600 0]]`: []any{nodeReply("n1", "one")},
		`ops.on ["n2", "supervisor.readLog", [-1600 0]]`: []any{nodeReply("n2", "two")},
	}})
	t.Setenv(loginVariable, text)
	if got := runWithoutFile(t, "maintail"); got.exit != exitSuccess || got.out != "n1 one\nn2 two\n" {
		t.Errorf("got %+v, want the logs of both nodes", got)
	}
	if got := runWithoutFile(t, "maintail", "-f"); got.exit != exitInvalidArgs {
		t.Errorf("-f: got %+v, want a request for --nodes", got)
	}
}

func TestStatusHasOneRowForSingleJob(t *testing.T) {
	type object = map[string]any
	for isOnAllNodes, want := range map[bool]int{false: 1, true: 2} {
		text, _ := startFakeCluster(t, &fake{replies: object{
			"ops.on":     []any{nodeReply("n1", true), nodeReply("n2", true)},
			"ops.locate": []any{},
			"ops.replicas": []any{
				object{"group": "shop", "name": "mail", "job": true, "all": isOnAllNodes, "replicas": []any{object{"name": "mail"}}},
			},
			"ops.status": []any{
				object{"group": "shop", "name": "mail", "node": "n1", "start": 1},
				object{"group": "shop", "name": "mail", "node": "n2", "start": 2},
			},
		}})
		t.Setenv(loginVariable, text)
		got := runWithoutFile(t, "status")
		if strings.Count(got.out, "shop:mail") != want || !strings.Contains(got.out, "n2") {
			t.Errorf("on all nodes = %t: got %+v, want %d rows, including the last run on n2", isOnAllNodes, got, want)
		}
	}
}
