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

	"github.com/supvisors/supvisors/internal/auth"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/node/gossip"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/caller"
	"github.com/supvisors/supvisors/internal/service"
	"github.com/supvisors/supvisors/internal/service/doctor"
	"github.com/supvisors/supvisors/rpc"
)

// postAsPeer sends a value to a node, signed with a secret, and returns the status and the body of the response.
func (p *place) postAsPeer(secret, path string, value any) (int, string) {
	p.t.Helper()
	body, err := json.Marshal(value)
	if err != nil {
		p.t.Fatal(err)
	}
	r, err := http.NewRequestWithContext(p.t.Context(), http.MethodPost, p.url()+path, bytes.NewReader(body))
	if err != nil {
		p.t.Fatal(err)
	}
	gossip.NewTrust(secret, "127.0.0.1:1").Sign(r, "127.0.0.1:"+p.port, body)
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		p.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		p.t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

func (p *place) stateOf(name string) string {
	p.t.Helper()
	var info struct {
		State string `xmlrpc:"statename"`
	}
	if err := p.call(&info, "supervisor.getProcessInfo", name); err != nil {
		p.t.Fatal(err)
	}
	return info.State
}

// hasProblem reports whether doctor lists a problem of this check and severity that contains the text.
func (p *place) hasProblem(check doctor.Check, severity doctor.Severity, text string) bool {
	p.t.Helper()
	var problems []doctor.Problem
	if err := p.call(&problems, "ops.doctor"); err != nil {
		p.t.Fatal(err)
	}
	return slices.ContainsFunc(problems, func(found doctor.Problem) bool {
		return found.Check == check && found.Severity == severity && strings.Contains(found.Problem+found.Cure, text)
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
	for i, node := range c.nodes {
		node.write("conf", strings.Replace(node.read("conf"), "username=u\npassword=p\n", "", 1)+members+samplePrograms)
		c.start(i)
	}
	c.agreed(0, 1)
	c.happened("start node1")
	first, second := c.nodes[0], c.nodes[1]

	if got := second.run("check", "-c", second.path("conf")); got.code != 2 || !strings.Contains(got.stdout, "cluster_secret") {
		t.Errorf("check ended with %d and printed %q, want 2 and the remedy", got.code, got.stdout)
	}
	if !second.hasProblem(doctor.Access, doctor.Error, "cluster_secret") {
		t.Error("doctor lists no error that names cluster_secret")
	}

	repair := cluster.Cause{Why: cluster.ByFailure}
	for name, o := range map[string]cluster.Order{
		"stop":                          order(cluster.StopProcess, "other", repair),
		"start on request":              order(cluster.StartProcess, "app:only", cluster.Cause{}),
		"start of an unmanaged process": order(cluster.StartProcess, "spare", repair),
		"shutdown":                      order(cluster.ShutdownCluster, "", repair),
	} {
		if status, text := second.postAsPeer("", "/cluster/orders", o); !strings.Contains(text, "cluster_secret") {
			t.Errorf("%s: got %d %q, want a refusal that names cluster_secret", name, status, text)
		}
	}
	second.postAsPeer("", "/cluster/tokens", map[string][]auth.Token{"tokens": {{Name: "planted", Sum: "00", Role: "admin"}}})
	var tokens []service.TokenInfo
	if err := second.call(&tokens, "ops.token_list"); err != nil || len(tokens) > 0 {
		t.Errorf("tokens = %v, %v; want none", tokens, err)
	}
	if err := first.call(nil, "supvisors.stop_process", "other"); codeOf(err) != rpc.Forbidden {
		t.Errorf("stop_process: got %v, want FORBIDDEN", err)
	}
	for _, node := range c.nodes {
		if got := node.stateOf("other"); got != "RUNNING" {
			t.Errorf("other is %s, want RUNNING", got)
		}
	}

	first.stop()
	c.until("the program has moved", func() bool { return slices.Contains(c.lines(), "start node2") })
	second.stop()
}

// TestOrdersAreAuthorized checks the node that carries an order out, because the sender may run an earlier release.
func TestOrdersAreAuthorized(t *testing.T) {
	t.Parallel()
	const secret = "0123456789abcdef"
	p := newPlace(t)
	p.write("conf", clustered+"cluster_secret="+secret+"\n"+userSections+samplePrograms)
	d := p.start()
	p.until("other runs", func() bool { return p.stateOf("other") == "RUNNING" })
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
		if status, text := p.postAsPeer(secret, "/cluster/orders", o); !strings.Contains(text, "FORBIDDEN") {
			t.Errorf("%s: got %d %q, want FORBIDDEN", name, status, text)
		}
	}
	allowed := order(cluster.StartProcess, "spare", cluster.Cause{By: caller.Caller{User: "otto", Role: "operate"}})
	if status, text := p.postAsPeer(secret, "/cluster/orders", allowed); status != http.StatusNoContent {
		t.Errorf("an operator: got %d %q, want 204", status, text)
	}
	d.stop()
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
		client := dial(t, c.nodes[0].url(), tt.user, "pw")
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
			c.until(tt.program+" is stopped", func() bool {
				return c.nodes[0].call(nil, "supvisors.stop_process", tt.program) == nil
			})
		}
	}
	c.nodes[1].stop()
	c.nodes[0].stop()
}

// TestRemovedNodeRefusesTokens covers a node that no longer hears when a token is revoked.
func TestRemovedNodeRefusesTokens(t *testing.T) {
	t.Parallel()
	c := startPair(t, "", portLogins+"[program:talk]\ncommand=@SELF@ play talk\n", portLogins)
	createToken := func(node *running, name string) (token string) {
		if err := node.call(&token, "ops.token_create", name, rpc.Map{}); err != nil {
			t.Fatal(err)
		}
		return token
	}
	wantStatus := func(when, token string, want int) {
		t.Helper()
		if got := statusOf(t, c.nodes[1].url(), "GET /supervisor/getPID", basicAuth("token", token)); got != want {
			t.Errorf("%s: status %d, want %d", when, got, want)
		}
	}
	follow := func(path, user, password string) io.Reader {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, c.nodes[1].url()+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.SetBasicAuth(user, password)
		resp, err := (&http.Client{Timeout: patience}).Do(r)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { resp.Body.Close() })
		return resp.Body
	}
	token := createToken(c.nodes[0], "ci")
	c.until("node2 knows the token", func() bool {
		return statusOf(t, c.nodes[1].url(), "GET /supervisor/getPID", basicAuth("token", token)) == http.StatusOK
	})
	streams := map[string]io.Reader{
		"a token's stream":    follow("/events", "token", token),
		"a stream from node1": follow("/ops/logs?follow=true&nodes=node1", "ops", "pw"),
	}

	if err := c.nodes[0].call(nil, "ops.remove_node", "node2"); err != nil {
		t.Fatal(err)
	}
	for name, stream := range streams {
		if _, err := io.ReadAll(stream); err != nil && err != io.ErrUnexpectedEOF {
			t.Errorf("%s did not end: %v", name, err)
		}
	}
	wantStatus("after the removal", token, http.StatusUnauthorized)
	own := createToken(c.nodes[1], "own")
	c.nodes[1].stop()
	c.start(1)
	wantStatus("after a restart", token, http.StatusUnauthorized)
	wantStatus("a token from after the removal", own, http.StatusOK)
	if err := c.nodes[1].call(nil, "ops.undrain", "node2"); err != nil {
		t.Fatal(err)
	}
	wantStatus("back in the cluster", token, http.StatusOK)
	c.nodes[1].stop()
	c.nodes[0].stop()
}

// TestReturningNodeChecksAuthor deploys while a node is down on which the user has no access.
func TestReturningNodeChecksAuthor(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	for i, node := range c.nodes {
		node.mkdir("srv")
		node.write("conf", node.read("conf")+"[release:web]\npath=@DIR@/srv\n"+
			"[user:nora]\npassword=p\nrole=admin\nnodes=node1\n")
		c.start(i)
	}
	c.agreed(0, 1)
	first := c.nodes[0]
	if status, answer := first.put("nora", "1", "soak=0&without_missing=true"); status != http.StatusForbidden {
		t.Fatalf("a deploy while node2 is up: got %d %s, want 403", status, answer)
	}

	c.nodes[1].stop()
	c.agreed(0)
	var rollout service.Rollout
	if status, answer := first.put("nora", "1", "soak=0&without_missing=true"); json.Unmarshal(answer, &rollout) != nil || status != http.StatusOK {
		t.Fatalf("a deploy while node2 is down: got %d %s, want 200", status, answer)
	}
	first.ends(rollout, "done")

	c.start(1)
	second := c.nodes[1]
	c.until("node2 reports the refusal", func() bool { return second.hasProblem(doctor.Behind, doctor.Error, "nora") })
	if got := second.read("srv/current/version"); got != "" {
		t.Errorf("node2 has version %q, want none", got)
	}
	c.agreed(0, 1)
	first.ends(first.deploy("2", "soak=0"), "done")
	if got := second.read("srv/current/version"); got != "2\n" {
		t.Errorf("after an admin's deploy, node2 has version %q, want 2", got)
	}
	second.stop()
	first.stop()
}

func TestOpenPortIsReported(t *testing.T) {
	t.Parallel()
	const noLogin = "Server 'inet_http_server' running without any HTTP authentication checking"
	p := newPlace(t)
	conf := strings.Replace(basics, "user=root\n", "user=root\nfleet=true\n", 1)
	p.write("conf", conf+members)
	d := p.start()
	if log := p.read("log"); strings.Contains(log, noLogin) || p.hasProblem(doctor.Access, doctor.Warning, "") {
		t.Errorf("a port that users protect is reported as open:\n%s", log)
	}

	p.write("conf", conf+"[user:ann]\npassword=pw\nnodes=elsewhere\n")
	if err := p.call(nil, "supervisor.reloadConfig"); err != nil {
		t.Fatal(err)
	}
	check := p.run("check", "-c", p.path("conf"))
	p.logged(noLogin, 1)
	for _, text := range []string{"no [user:] section applies", "can run code by apply"} {
		p.logged(text, 1)
		has(t, "check", check.stdout, text)
		if !p.hasProblem(doctor.Access, doctor.Warning, text) {
			t.Errorf("doctor lacks the warning %q", text)
		}
	}
	d.stop()
}
