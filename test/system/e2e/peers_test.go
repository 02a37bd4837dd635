package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/rpc"
)

// postAsPeer sends a value to a node, signed with a secret, and returns the status and the body of the response.
func postAsPeer(h *daemontest.Host, secret, path string, value any) (int, string) {
	h.T.Helper()
	body, err := json.Marshal(value)
	if err != nil {
		h.T.Fatal(err)
	}
	r, err := http.NewRequestWithContext(h.T.Context(), http.MethodPost, h.URL()+path, bytes.NewReader(body))
	if err != nil {
		h.T.Fatal(err)
	}
	gossip.NewKeyring(secret, "127.0.0.1:1").Sign(r, "127.0.0.1:"+h.Port, body)
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		h.T.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		h.T.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

func stateOf(h *daemontest.Host, name string) string {
	h.T.Helper()
	var info struct {
		State string `xmlrpc:"statename"`
	}
	if err := h.Call(&info, "supervisor.getProcessInfo", name); err != nil {
		h.T.Fatal(err)
	}
	return info.State
}

// hasProblem reports whether doctor lists a problem of this check and severity that contains the text.
func hasProblem(h *daemontest.Host, check doctor.Check, severity doctor.Severity, text string) bool {
	h.T.Helper()
	var problems []doctor.Problem
	if err := h.Call(&problems, "ops.doctor"); err != nil {
		h.T.Fatal(err)
	}
	return slices.ContainsFunc(problems, func(found doctor.Problem) bool {
		return found.Check == check && found.Severity == severity && strings.Contains(found.Problem+found.Hint, text)
	})
}

// order returns an order that no node refuses for its term.
func order(action cluster.Action, name string, cause cluster.Cause) cluster.Order {
	return cluster.Order{From: "127.0.0.1:1", Term: 1 << 40, Action: action, Namespec: process.ParseNamespec(name), Cause: cause}
}

// TestClusterWithUsersAndNoSecret checks that such a cluster still fails over, but obeys no stranger.
func TestClusterWithUsersAndNoSecret(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	for i, node := range c.Nodes {
		node.Write("conf", strings.Replace(node.Read("conf"), "username=u\npassword=p\n", "", 1)+members+samplePrograms)
		c.Start(i)
	}
	c.AwaitAgreement(0, 1)
	awaitLockLines(c, "start node1")
	first, second := c.Nodes[0], c.Nodes[1]

	if got := second.Run("check", "-c", second.Path("conf")); got.Code != 2 || !strings.Contains(got.Stdout, "cluster_secret") {
		t.Errorf("check ended with %d and printed %q, want 2 and the remedy", got.Code, got.Stdout)
	}
	if !hasProblem(second.Host, doctor.Access, doctor.Error, "cluster_secret") {
		t.Error("doctor lists no error that names cluster_secret")
	}

	repair := cluster.Cause{Kind: cluster.ByFailure}
	for name, o := range map[string]cluster.Order{
		"stop":                          order(cluster.StopProcess, "other", repair),
		"start on request":              order(cluster.StartProcess, "app:only", cluster.Cause{}),
		"start of an unmanaged process": order(cluster.StartProcess, "spare", repair),
		"shutdown":                      order(cluster.ShutdownCluster, "", repair),
	} {
		if status, text := postAsPeer(second.Host, "", "/cluster/orders", o); !strings.Contains(text, "cluster_secret") {
			t.Errorf("%s: got %d %q, want a refusal that names cluster_secret", name, status, text)
		}
	}
	postAsPeer(second.Host, "", "/cluster/tokens", map[string][]auth.Token{"tokens": {{Name: "planted", Sum: "00", Role: "admin"}}})
	var tokens []ops.TokenInfo
	if err := second.Call(&tokens, "ops.token_list"); err != nil || len(tokens) > 0 {
		t.Errorf("tokens = %v, %v; want none", tokens, err)
	}
	if err := first.Call(nil, "supvisors.stop_process", "other"); codeOf(err) != rpc.Forbidden {
		t.Errorf("stop_process: got %v, want FORBIDDEN", err)
	}
	for _, node := range c.Nodes {
		if got := stateOf(node.Host, "other"); got != "RUNNING" {
			t.Errorf("other is %s, want RUNNING", got)
		}
	}

	first.Stop()
	c.Until("the program has moved", func() bool { return slices.Contains(lockLines(c), "start node2") })
	second.Stop()
}

// TestOrdersAreAuthorized checks the node that carries an order out, because the sender may have allowed too much.
func TestOrdersAreAuthorized(t *testing.T) {
	t.Parallel()
	const secret = "0123456789abcdef"
	h := daemontest.NewHost(t)
	h.Write("conf", clustered+"cluster_secret="+secret+"\n"+userSections+samplePrograms)
	d := h.Start()
	h.Until("other runs", func() bool { return stateOf(h, "other") == "RUNNING" })
	for name, tt := range map[string]struct {
		by        caller.Caller
		extraArgs string
	}{
		"a user of another node":           {by: caller.Caller{User: "nora", Role: "admin"}},
		"a user who may only read here":    {by: caller.Caller{User: "rita", Role: "admin"}},
		"a caller without a login":         {by: caller.Caller{Address: "127.0.0.1", Anonymous: true}},
		"an operator with extra arguments": {by: caller.Caller{User: "token:ci", Role: "operate"}, extraArgs: "-x"},
		"a user limited by the first node": {by: caller.Caller{User: "unknown", Role: "admin", Nodes: "node1"}},
	} {
		o := order(cluster.StartProcess, "spare", cluster.Cause{By: tt.by})
		o.ExtraArgs = tt.extraArgs
		if status, text := postAsPeer(h, secret, "/cluster/orders", o); !strings.Contains(text, "FORBIDDEN") {
			t.Errorf("%s: got %d %q, want FORBIDDEN", name, status, text)
		}
	}
	allowed := order(cluster.StartProcess, "spare", cluster.Cause{By: caller.Caller{User: "otto", Role: "operate"}})
	if status, text := postAsPeer(h, secret, "/cluster/orders", allowed); status != http.StatusNoContent {
		t.Errorf("an operator: got %d %q, want 204", status, text)
	}
	d.Stop()
}

func TestExtraArgsNeedAdmin(t *testing.T) {
	t.Parallel()
	program := func(name string, allowsArgs bool) string {
		return fmt.Sprintf("[program:%s]\ncommand=@SELF@ play idle\nautostart=false\nstartsecs=0\nallow_extra_args=%v\n",
			name, allowsArgs)
	}
	common := portLogins + members + program("open", true) + program("closed", false)
	c := startPair(t, "", common+program("mixed", true), common+program("mixed", false))
	for _, tt := range []struct {
		user, program, args string
		want                int
	}{
		{user: "otto", program: "closed", args: "-x", want: rpc.Forbidden},
		{user: "otto", program: "mixed", args: "-x", want: rpc.Forbidden},
		{user: "otto", program: "closed"},
		{user: "otto", program: "open", args: "-x"},
		{user: "ada", program: "closed", args: "-x"},
		{user: "ops", program: "closed", args: "-x"},
	} {
		client := dial(t, c.Nodes[0].URL(), tt.user, "pw")
		for method, args := range map[string][]any{
			"supvisors.start_args":        {tt.program, tt.args},
			"supvisors.start_process":     {"CONFIG", tt.program, tt.args},
			"supvisors.restart_process":   {"CONFIG", tt.program, tt.args},
			"supvisors.start_any_process": {"CONFIG", tt.program, tt.args},
		} {
			err := client.Call(t.Context(), method, nil, args...)
			if codeOf(err) != tt.want {
				t.Errorf("%s%v as %s: got %v, want code %d", method, args, tt.user, err, tt.want)
			}
			if err != nil {
				continue
			}
			c.Until(tt.program+" is stopped", func() bool {
				return c.Nodes[0].Call(nil, "supvisors.stop_process", tt.program) == nil
			})
		}
	}
	c.Nodes[1].Stop()
	c.Nodes[0].Stop()
}

// TestRemovedNodeRefusesTokens covers a node that no longer hears when a token is revoked.
func TestRemovedNodeRefusesTokens(t *testing.T) {
	t.Parallel()
	c := startPair(t, "", portLogins+"[program:talk]\ncommand=@SELF@ play talk\n", portLogins)
	createToken := func(node *daemontest.Daemon, name string) (token string) {
		if err := node.Call(&token, "ops.token_create", name, rpc.Map{}); err != nil {
			t.Fatal(err)
		}
		return token
	}
	wantStatus := func(when, token string, want int) {
		t.Helper()
		if got := statusOf(t, c.Nodes[1].URL(), "GET /supervisor/getPID", basicAuth("token", token)); got != want {
			t.Errorf("%s: status %d, want %d", when, got, want)
		}
	}
	follow := func(path, user, password string) io.Reader {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, c.Nodes[1].URL()+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.SetBasicAuth(user, password)
		resp, err := (&http.Client{Timeout: timeout}).Do(r)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { resp.Body.Close() })
		return resp.Body
	}
	token := createToken(c.Nodes[0], "ci")
	c.Until("node2 knows the token", func() bool {
		return statusOf(t, c.Nodes[1].URL(), "GET /supervisor/getPID", basicAuth("token", token)) == http.StatusOK
	})
	streams := map[string]io.Reader{
		"a token's stream":    follow("/events", "token", token),
		"a stream from node1": follow("/ops/logs?follow=true&nodes=node1", "ops", "pw"),
	}

	if err := c.Nodes[0].Call(nil, "ops.remove_node", "node2"); err != nil {
		t.Fatal(err)
	}
	for name, stream := range streams {
		if _, err := io.ReadAll(stream); err != nil && err != io.ErrUnexpectedEOF {
			t.Errorf("%s did not end: %v", name, err)
		}
	}
	wantStatus("after the removal", token, http.StatusUnauthorized)
	own := createToken(c.Nodes[1], "own")
	c.Nodes[1].Stop()
	c.Start(1)
	wantStatus("after a restart", token, http.StatusUnauthorized)
	wantStatus("a token from after the removal", own, http.StatusOK)
	if err := c.Nodes[1].Call(nil, "ops.undrain", "node2"); err != nil {
		t.Fatal(err)
	}
	wantStatus("back in the cluster", token, http.StatusOK)
	c.Nodes[1].Stop()
	c.Nodes[0].Stop()
}

// TestReturningNodeChecksAuthor deploys while a node is down on which the user has no access.
func TestReturningNodeChecksAuthor(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	for i, node := range c.Nodes {
		makeDir(node.Host, "srv")
		node.Write("conf", node.Read("conf")+"[release:web]\npath=@DIR@/srv\n"+
			"[user:nora]\npassword=p\nrole=admin\nnodes=node1\n")
		c.Start(i)
	}
	c.AwaitAgreement(0, 1)
	first := c.Nodes[0]
	if status, answer := putRelease(first.Host, "nora", "1", "soak=0&without_missing=true"); status != http.StatusForbidden {
		t.Fatalf("a deploy while node2 is up: got %d %s, want 403", status, answer)
	}

	c.Nodes[1].Stop()
	c.AwaitAgreement(0)
	var rollout ops.Rollout
	if status, answer := putRelease(first.Host, "nora", "1", "soak=0&without_missing=true"); json.Unmarshal(answer, &rollout) != nil || status != http.StatusOK {
		t.Fatalf("a deploy while node2 is down: got %d %s, want 200", status, answer)
	}
	awaitRollout(first.Host, rollout, "done")

	c.Start(1)
	second := c.Nodes[1]
	c.Until("node2 reports the refusal", func() bool { return hasProblem(second.Host, doctor.Behind, doctor.Error, "nora") })
	if got := second.Read("srv/current/version"); got != "" {
		t.Errorf("node2 has version %q, want none", got)
	}
	c.AwaitAgreement(0, 1)
	awaitRollout(first.Host, deployRelease(first.Host, "2", "soak=0"), "done")
	if got := second.Read("srv/current/version"); got != "2\n" {
		t.Errorf("after an admin's deploy, node2 has version %q, want 2", got)
	}
	second.Stop()
	first.Stop()
}

func TestOpenPortIsReported(t *testing.T) {
	t.Parallel()
	const noLogin = "Server 'inet_http_server' running without any HTTP authentication checking"
	h := daemontest.NewHost(t)
	conf := strings.Replace(basics, "user=root\n", "user=root\nfleet=true\n", 1)
	h.Write("conf", conf+members)
	d := h.Start()
	if log := h.Read("log"); strings.Contains(log, noLogin) || hasProblem(h, doctor.Access, doctor.Warning, "") {
		t.Errorf("a port that users protect is reported as open:\n%s", log)
	}

	h.Write("conf", conf+"[user:ann]\npassword=pw\nnodes=elsewhere\n")
	if err := h.Call(nil, "supervisor.reloadConfig"); err != nil {
		t.Fatal(err)
	}
	check := h.Run("check", "-c", h.Path("conf"))
	h.AwaitLog(noLogin, 1)
	for _, text := range []string{"no [user:] section applies", "can run code by apply"} {
		h.AwaitLog(text, 1)
		has(t, "check", check.Stdout, text)
		if !hasProblem(h, doctor.Access, doctor.Warning, text) {
			t.Errorf("doctor lacks the warning %q", text)
		}
	}
	d.Stop()
}
