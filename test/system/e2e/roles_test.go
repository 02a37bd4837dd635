package e2e

import (
	"io"
	"net/http"
	"os/user"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
	"github.com/supvisors/supvisors/rpc"
)

const members = "[user:rita]\npassword=pw\n[user:otto]\npassword=pw\nrole=operate\n[user:ada]\npassword=pw\nrole=admin\n"

// TestRoles has each role call each method of a node by each door. Nine arguments are too many for all: who may call a method is told so, and nothing happens.
func TestRoles(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", clustered+members+idle)
	d := h.Start()
	site := h.URL()
	users := []string{"rita", "otto", "ada"}
	nine := slices.Repeat([]any{1}, 9)
	for role, user := range users {
		client, err := rpc.NewClient(rpc.ClientConfig{URL: site, User: user, Password: "pw"})
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		var methods []string
		if err := client.Call(t.Context(), "system.listMethods", &methods); err != nil || len(methods) < 100 {
			t.Fatalf("%d methods, %v", len(methods), err)
		}
		for _, method := range methods {
			want := rpc.IncorrectParameters
			if methodRules[method].role > rpc.Access(role) {
				want = rpc.Forbidden
			}
			if got := codeOf(client.Call(t.Context(), method, nil, nine...)); got != want {
				t.Errorf("%s by XML-RPC as %s: %d, want %d", method, user, got, want)
			}
			var one []any
			call := rpc.Map{{Name: "methodName", Value: method}, {Name: "params", Value: nine}}
			if err := client.Call(t.Context(), "system.multicall", &one, []any{call}); err != nil || method != "system.multicall" && rpc.AsFault(asError(one[0])).Code != want {
				t.Errorf("%s in a multicall as %s: %v, %v", method, user, one, err)
			}
			if status, text := post(t, site+"/rpc/"+method, user, "[1,1,1,1,1,1,1,1,1]"); (status == 403) != (want == rpc.Forbidden) || status == 200 || status == 404 {
				t.Errorf("%s by REST as %s: %d %s", method, user, status, text)
			}
			if method == "ops.on" || method == "system.multicall" {
				continue
			}
			if method == "ops.secret_set" || method == "ops.secret_import" {
				// A secret is never forwarded, so the call fails as a whole for every role.
				if got := codeOf(client.Call(t.Context(), "ops.on", nil, "all", method, nine)); got != want {
					t.Errorf("%s by ops.on as %s: %d, want %d", method, user, got, want)
				}
				continue
			}
			var answers []struct {
				Code int `xmlrpc:"code"`
			}
			if err := client.Call(t.Context(), "ops.on", &answers, "all", method, nine); want == rpc.Forbidden && codeOf(err) != want || want != rpc.Forbidden && (err != nil || answers[0].Code != want) {
				t.Errorf("%s by ops.on as %s: %v, %v", method, user, answers, err)
			}
		}
	}
	d.Stop()
}

// TestRoleBeforeArguments: by REST, too, nobody is told what is wrong with a call that he may not make.
func TestRoleBeforeArguments(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", clustered+members+idle)
	d := h.Start()
	for _, tt := range []struct {
		path, body string
		able       int // for who may
	}{
		{"/supvisors/start_process/WHAT/idle", "", 404},
		{"/supvisors/start_process/CONFIG/idle?wait=perhaps", "", 400},
		{"/rpc/supervisor.stopProcess", "{", 400},
		{"/rpc/supervisor.stopProcess", `"idle"`, 400},
		{"/supervisor/sendProcessStdin/idle", strings.Repeat("x", 2<<20), 413},
	} {
		for user, want := range map[string]int{"rita": 403, "otto": tt.able} {
			if status, text := post(t, h.URL()+tt.path, user, tt.body); status != want {
				t.Errorf("%s as %s: %d %s", tt.path, user, status, text)
			}
		}
	}
	d.Stop()
}

// codeOf returns the code of a fault, 0 for none.
func codeOf(err error) int {
	if err == nil {
		return 0
	}
	return rpc.AsFault(err).Code
}

// asError returns the fault in an answer of a multicall.
func asError(value any) error {
	m, _ := value.(rpc.Map)
	code, _ := m.Get("faultCode")
	text, _ := m.Get("faultString")
	n, _ := code.(int)
	words, _ := text.(string)
	return &rpc.Fault{Code: n, Text: words}
}

// post sends JSON as a user with the password pw.
func post(t *testing.T, url, user, body string) (int, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	if user != "" {
		r.SetBasicAuth(user, "pw")
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(data)
}

// TestEveryAPIRequiresLogin checks that once a user is configured, every route requires a login, except the signed
// requests between nodes.
func TestEveryAPIRequiresLogin(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", clustered+members+idle)
	d := h.Start()
	site := h.URL()
	for _, path := range []string{"/", "/index.html", "/tail.html?processname=idle", "/ok.html", "/stylesheets/supervisor.css", "/ui/", "/ui/api/snapshot", "/ui/api/stream", "/ui/api/none",
		"/metrics", "/events", "/logtail/idle", "/mainlogtail", "/ops/logs", "/supervisor/getState", "/openapi.json", "/swagger/", "/RPC2", "/cluster/order", "/nothing"} {
		for _, verb := range []string{http.MethodGet, http.MethodPost} {
			if got := send(t, nil, verb, site+path); got.code != http.StatusUnauthorized {
				t.Errorf("%s %s: %d", verb, path, got.code)
			}
		}
	}
	d.Stop()
}

// TestUsersChange: users change with a reread that succeeds and with nothing else, an upgrade neither. The nick of a node is the one in supvisors_list.
func TestUsersChange(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	conf := strings.Replace(clustered, "list=127", "list=<one>127", 1)
	const one, two = "[user:one]\npassword=pw\nnodes=one\n", "[user:two]\npassword=pw\nnodes=one\n[user:far]\npassword=pw\nnodes=two\n"
	h.Write("conf", conf+one+idle)
	d := h.Start()
	known := func(when string, wanted ...string) {
		t.Helper()
		for _, user := range []string{"one", "two", "far"} {
			want := http.StatusUnauthorized
			if slices.Contains(wanted, user) {
				want = http.StatusOK
			}
			if got := send(t, nil, http.MethodGet, h.URL()+"/supervisor/getPID", "Authorization", user+":pw"); got.code != want {
				t.Errorf("%s, %s gets %d", when, user, got.code)
			}
		}
	}
	known("at the start", "one")
	h.Write("conf", conf+two+idle+"autostart=maybe\n")
	if err := h.Call(nil, "supervisor.reloadConfig"); codeOf(err) != rpc.CantReread {
		t.Error(err)
	}
	known("after a mistake", "one")
	h.Write("conf", conf+two+idle)
	if err := h.Call(nil, "supervisor.reloadConfig"); err != nil {
		t.Error(err)
	}
	known("after a reread", "two")
	d.Cmd.Process.Signal(syscall.SIGUSR1)
	h.AwaitLog("supervisord upgraded from", 1)
	known("after an upgrade", "two")
	d.Stop()
}

// TestTokenCost checks that a login with a token or a hashed password takes about as long as with a plaintext password.
func TestTokenCost(t *testing.T) {
	h := daemontest.NewHost(t)
	h.Write("conf", clustered+"[user:bea]\nrole=admin\npassword=$2b$10$kQ9vTzLr3nW8yXc5Jd2Mhe9WigQYUhmwtEOdi4DYjfKjahadgckDW\n[user:ada]\nrole=admin\npassword=pw\n"+idle)
	d := h.Start()
	site := h.URL()
	dial := func(user, password string) *rpc.Client {
		client, err := rpc.NewClient(rpc.ClientConfig{URL: site, User: user, Password: password})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { client.Close() })
		return client
	}
	ada := dial("ada", "pw")
	var token string
	if err := ada.Call(t.Context(), "ops.token_create", &token, "cost", rpc.Map{}); err != nil {
		t.Fatal(err)
	}
	clients := []*rpc.Client{ada, dial("token", token), dial("bea", "pw-bea")}
	took := [3]time.Duration{time.Hour, time.Hour, time.Hour}
	for range 40 { // the shortest of many turns is without what else the machine does
		for i, client := range clients {
			begin := time.Now()
			for range 20 {
				if err := client.Call(t.Context(), "supervisor.getState", nil); err != nil {
					t.Fatal(err)
				}
			}
			took[i] = min(took[i], time.Since(begin))
		}
	}
	ratio := func(i int) float64 { return float64(took[i]) / float64(took[0]) }
	t.Logf("getState takes %s; with a token %.2f times as long, with a hash %.2f times", took[0]/20, ratio(1), ratio(2))
	if ratio(1) > 5 || ratio(2) > 5 { // a hash that is computed at each call would take a hundred times as long
		t.Error("a login has become slow")
	}
	d.Stop()
}

// TestTokensAreNotRecorded checks that a token given in place of a name appears in neither the history nor the
// audit log.
func TestTokensAreNotRecorded(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", strings.Replace(basics, "user=root", "user=root\naudit=true", 1)+members+idle)
	d := h.Start()
	var token string
	if err := h.Call(&token, "ops.token_create", "ci"); err != nil {
		t.Fatal(err)
	}
	if got := send(t, nil, http.MethodGet, h.URL()+"/supervisor/getPID", "Authorization", token+":"); got.code != http.StatusUnauthorized {
		t.Error(got)
	}
	if err := h.Call(nil, "ops.token_revoke", token); err != nil {
		t.Error(err)
	}
	if err := h.Call(nil, "ops.token_list"); err != nil { // which looks, and leaves nothing
		t.Error(err)
	}
	records := historyOf(h)
	d.Stop()
	var got []string
	for _, r := range records {
		if r.Method != "" {
			got = append(got, r.Method+" "+r.Name+r.User)
		}
	}
	self, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{"ops.token_create ci" + self.Username, "login ***", "ops.token_revoke ***" + self.Username}; !slices.Equal(got, want) {
		t.Errorf("the history has %q", got)
	}
	if trail := h.Read("pid.state/audit.jsonl"); strings.Contains(trail, token) || !strings.Contains(trail, `["***",`) {
		t.Error(trail)
	}
}

// TestRefusalsAreKept: the history has each of them once, whichever part of the daemon has refused.
func TestRefusalsAreKept(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+"[user:sam]\npassword=pw\nprograms=other\n"+idle)
	d := h.Start()
	want := []string{"GET /logtail/idle", "GET /ops/audit", "GET /index.html", "POST /supervisor/getPID", "supervisor.readProcessStdoutLog", "supervisor.getProcessInfo"}
	for _, path := range []string{"/logtail/idle", "/ops/audit", "/index.html?action=stop&processname=idle", "/supervisor/getPID", "/tail.html?processname=idle", "/supervisor/getProcessInfo/idle"} {
		verb, more := http.MethodGet, []string{"Authorization", "sam:pw"}
		if path == "/supervisor/getPID" {
			verb, more = http.MethodPost, append(more, "Sec-Fetch-Site", "cross-site")
		}
		if got := send(t, nil, verb, h.URL()+path, more...); got.code != http.StatusForbidden {
			t.Errorf("%s: %d", path, got.code)
		}
	}
	records := historyOf(h)
	d.Stop()
	var got []string
	for _, r := range records {
		if r.Kind == history.Refused && r.User == "sam" {
			got = append(got, r.Method)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the history has %q", got)
	}
}

// TestTokensOfACluster: a token is good on each node as soon as it is made, and on none when it is revoked. A node that was away learns of both.
func TestTokensOfACluster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.Start(0)
	c.Start(1)
	c.AwaitAgreement(0, 1)
	client, err := rpc.NewClient(rpc.ClientConfig{URL: "http://127.0.0.1:" + c.Nodes[0].Port, User: "u", Password: "p"})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	create := func(name string) (token string) {
		if err := client.Call(t.Context(), "ops.token_create", &token, name, rpc.Map{}); err != nil {
			t.Fatal(err)
		}
		return token
	}
	status := func(token string) int {
		return send(t, nil, http.MethodGet, "http://127.0.0.1:"+c.Nodes[1].Port+"/supervisor/getPID", "Authorization", "token:"+token).code
	}
	first, second := create("first"), create("second")
	if a, b := status(first), status(second); a != 200 || b != 200 {
		t.Errorf("the other node answers %d and %d", a, b)
	}
	if err := client.Call(t.Context(), "ops.token_revoke", nil, "first"); err != nil || status(first) != 401 {
		t.Errorf("%v, and the other node answers %d", err, status(first))
	}
	c.Nodes[1].Stop()
	if err := client.Call(t.Context(), "ops.token_revoke", nil, "second"); err != nil {
		t.Fatal(err)
	}
	third := create("third")
	c.Start(1)
	c.AwaitAgreement(0, 1)
	wait.Until(t, timeout, "the node that was away knows both changes", func() bool {
		return status(second) == 401 && status(third) == 200
	})
	c.Nodes[1].Stop()
	c.Nodes[0].Stop()
}
