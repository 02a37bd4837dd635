package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/rpc"
)

// account is a login with the rights that it should have.
type account struct {
	kind           string
	user, password string
	role           rpc.Access
	isLimited      bool // It has only the program "own".
}

const (
	portLogins = "username=ops\npassword=pw\nread_only_username=guest\nread_only_password=pw\n"

	userSections = members + `[user:lena]
password=pw
role=operate
programs=own
[user:nora]
password=pw
role=admin
nodes=node1
`

	// samplePrograms are "other", which runs, and "own" and "spare", which are stopped.
	samplePrograms = `[program:other]
command=@SELF@ play idle
startsecs=0
[program:own]
command=@SELF@ play idle
autostart=false
startsecs=0
[program:spare]
command=@SELF@ play idle
autostart=false
startsecs=0
`
)

// startPair starts a cluster of node1 and node2. Each text continues the section [inet_http_server] of its node, and
// clusterOptions continues [rpcinterface:supvisors] of both.
func startPair(t *testing.T, clusterOptions string, texts ...string) *daemontest.Cluster {
	t.Helper()
	return startPairWithRules(t, "<root/>", clusterOptions, texts...)
}

func startPairWithRules(t *testing.T, rules, clusterOptions string, texts ...string) *daemontest.Cluster {
	t.Helper()
	c := newCluster(t, 2)
	list := fmt.Sprintf("<node1>127.0.0.1:%s,<node2>127.0.0.1:%s", c.Nodes[0].Port, c.Nodes[1].Port)
	for i, node := range c.Nodes {
		node.Write("conf", basics+texts[i]+"[rpcinterface:supvisors]\nsupvisors_list="+list+
			"\nsynchro_options=LIST\nrules_files=@DIR@/rules.xml\n"+clusterOptions)
		node.Write("rules.xml", rules)
		c.Start(i)
	}
	c.AwaitAgreement(0, 1)
	return c
}

// accountsOf returns a login of each kind at a node with portLogins and userSections.
func accountsOf(h *daemontest.Host) []account {
	h.T.Helper()
	all := []account{
		{kind: "read-only login of the port", user: "guest", password: "pw", role: rpc.Read},
		{kind: "login of the port", user: "ops", password: "pw", role: rpc.Admin},
		{kind: "user read", user: "rita", password: "pw", role: rpc.Read},
		{kind: "user operate", user: "otto", password: "pw", role: rpc.Act},
		{kind: "user admin", user: "ada", password: "pw", role: rpc.Admin},
		{kind: "user with programs", user: "lena", password: "pw", role: rpc.Act, isLimited: true},
	}
	for i, a := range all[2:] {
		options := rpc.Map{{Name: "role", Value: a.role.Role()}}
		if a.isLimited {
			options = append(options, rpc.Member{Name: "programs", Value: []any{"own"}})
		}
		a.kind, a.user = strings.Replace(a.kind, "user", "token", 1), "token"
		if err := h.Call(&a.password, "ops.token_create", fmt.Sprint("t", i), options); err != nil {
			h.T.Fatal(err)
		}
		all = append(all, a)
	}
	return all
}

func dial(t *testing.T, url, user, password string) *rpc.Client {
	t.Helper()
	client, err := rpc.NewClient(rpc.ClientConfig{URL: url, User: user, Password: password})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return client
}

// viaProxy returns the URL of a proxy to a node. The node cannot identify the clients of a proxy, so they stand for
// other users of the host and for other hosts.
func viaProxy(t *testing.T, site string) string {
	t.Helper()
	target, err := url.Parse(site)
	if err != nil {
		t.Fatal(err)
	}
	handler := httputil.NewSingleHostReverseProxy(target)
	handler.ErrorLog = log.New(t.Output(), "", 0)
	proxy := httptest.NewServer(handler)
	t.Cleanup(proxy.Close)
	return proxy.URL
}

// callOn calls a method on another node, and returns the code of the fault from either node, or 0.
func callOn(ctx context.Context, client *rpc.Client, node, method string, args []any) int {
	var answers []ops.NodeAnswer
	if err := client.Call(ctx, "ops.on", &answers, node, method, args); err != nil {
		return codeOf(err)
	}
	return answers[0].Code
}

// tooManyArgs make every method fail before it acts, but after the check of the role.
var tooManyArgs = slices.Repeat([]any{1}, 9)

// sampleArgs returns valid arguments for a method. They name the program "other", or "spare" if it must be stopped.
func sampleArgs(t *testing.T, method string) []any {
	t.Helper()
	switch method {
	case "ops.plan":
		return []any{rpc.Map{{Name: "file", Value: "/missing.conf"}}}
	case "ops.upgrade":
		return []any{"/missing"}
	case "ops.plan_set", "ops.apply":
		return []any{rpc.Map{}, rpc.Map{{Name: "a.conf", Value: ""}}}
	case "supvisors.start_any_process":
		return []any{"CONFIG", "spare"}
	case "supvisors.start_args": // Only extra arguments reach other nodes.
		return []any{"other", "other"}
	}
	table, err := api.Remote(methods.Declarations(), nil)
	if err != nil {
		t.Fatal(err)
	}
	m, _ := table.Lookup(method)
	samples := map[rpc.Kind]any{
		rpc.String: "other", rpc.Any: "CONFIG", rpc.Int: 0, rpc.Double: 1.0, rpc.Boolean: false, rpc.Array: []any{},
	}
	args := []any{}
	for _, param := range m.Params {
		if !param.Optional {
			args = append(args, samples[param.Kind])
		}
	}
	return args
}

func wantRefusal(t *testing.T, what string, code int, isRefused bool) {
	t.Helper()
	if got := code == rpc.Forbidden; got != isRefused {
		t.Errorf("%s: refused = %v (code %d), want %v", what, got, code, isRefused)
	}
}

// TestMethodAuthorization calls every method as every kind of caller, on the caller's node and on another one.
// A caller that should be let in sends too many arguments where the call would change something.
func TestMethodAuthorization(t *testing.T) {
	t.Parallel()
	c := startPair(t, "cluster_secret=0123456789abcdef\n", portLogins+userSections+samplePrograms, samplePrograms)
	guarded, open := c.Nodes[0], c.Nodes[1]
	ctx := t.Context()

	var methods []string
	if err := guarded.Call(&methods, "system.listMethods"); err != nil {
		t.Fatal(err)
	}
	for _, method := range methods {
		if _, ok := methodRules[method]; !ok {
			t.Fatalf("the method %s has no entry in methodRules", method)
		}
	}
	if len(methods) != len(methodRules) {
		t.Fatalf("the daemon has %d methods, but methodRules has %d", len(methods), len(methodRules))
	}
	canBeForwarded := func(method string) bool {
		return method != "ops.on" && method != "system.multicall" && method != "ops.secret_set" &&
			method != "ops.secret_import"
	}

	for _, a := range accountsOf(guarded.Host) {
		t.Run(a.kind, func(t *testing.T) {
			client := dial(t, guarded.URL(), a.user, a.password)
			for method, rule := range methodRules {
				args, isRefused := tooManyArgs, a.role < rule.role
				if a.isLimited && (!rule.forLimitedUsers || rule.role == rpc.Read) {
					args, isRefused = sampleArgs(t, method), isRefused || !rule.forLimitedUsers
				}
				wantRefusal(t, method, codeOf(client.Call(ctx, method, nil, args...)), isRefused)
				if canBeForwarded(method) {
					wantRefusal(t, method+" on node2", callOn(ctx, client, "node2", method, args), isRefused)
				}
			}
		})
	}

	outsiders := map[string]struct {
		client    *rpc.Client
		otherNode string
	}{
		"admin of one node":                {client: dial(t, guarded.URL(), "nora", "pw"), otherNode: "node2"},
		"caller on a port without a login": {client: dial(t, open.URL(), "", ""), otherNode: "node1"},
	}
	for kind, outsider := range outsiders {
		t.Run(kind, func(t *testing.T) {
			for method, rule := range methodRules {
				args := tooManyArgs
				if rule.reachesOtherNodes {
					args = sampleArgs(t, method)
				}
				wantRefusal(t, method, codeOf(outsider.client.Call(ctx, method, nil, args...)), rule.reachesOtherNodes)
				if canBeForwarded(method) {
					code := callOn(ctx, outsider.client, outsider.otherNode, method, tooManyArgs)
					wantRefusal(t, method+" on "+outsider.otherNode, code, true)
				}
			}
		})
	}
	open.Stop()
	guarded.Stop()
}

// TestCallersWithoutLogin checks that only root and the daemon's user reach the files of the host without a login,
// also through another node.
func TestCallersWithoutLogin(t *testing.T) {
	t.Parallel()
	c := startPair(t, "", samplePrograms, samplePrograms)
	node := c.Nodes[0]
	var token string
	if err := node.Call(&token, "ops.token_create", "ci", rpc.Map{{Name: "role", Value: "admin"}}); err != nil {
		t.Fatal(err)
	}
	proxy := viaProxy(t, node.URL())
	for _, tt := range []struct {
		name, site, user, password string
		isVerified                 bool
	}{
		{name: "the daemon's user", site: node.URL(), isVerified: true},
		{name: "an unknown client", site: proxy},
		{name: "a token that any host could have added", site: proxy, user: "token", password: token},
	} {
		t.Run(tt.name, func(t *testing.T) {
			client := dial(t, tt.site, tt.user, tt.password)
			for method, rule := range methodRules {
				if !rule.needsVerifiedCaller {
					wantRefusal(t, method, codeOf(client.Call(t.Context(), method, nil, tooManyArgs...)), false)
					continue
				}
				args := sampleArgs(t, method)
				wantRefusal(t, method, codeOf(client.Call(t.Context(), method, nil, args...)), !tt.isVerified)
				wantRefusal(t, method+" on node2", callOn(t.Context(), client, "node2", method, args), !tt.isVerified)
			}
			for _, rule := range routeRules {
				if !rule.isForPeers {
					status := statusOf(t, tt.site, rule.request, basicAuth(tt.user, tt.password))
					wantRefusal(t, rule.request, status, rule.needsLogin || rule.needsVerifiedCaller && !tt.isVerified)
				}
			}
		})
	}
	c.Nodes[1].Stop()
	node.Stop()
}

func basicAuth(user, password string) func(*http.Request) {
	return func(r *http.Request) {
		if user != "" {
			r.SetBasicAuth(user, password)
		}
	}
}

// statusOf sends a request, given as a verb and a path, and returns the status without waiting for the body.
func statusOf(t *testing.T, site, request string, prepare func(*http.Request)) int {
	t.Helper()
	verb, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequestWithContext(t.Context(), verb, site+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Close = true
	r.Header.Set("Content-Type", "application/json")
	prepare(r)
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatalf("%s: %v", request, err)
	}
	resp.Body.Close()
	return resp.StatusCode
}

// TestRouteAuthorization sends a request to every route as every kind of caller.
func TestRouteAuthorization(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	edgePort := porttest.Free(t, 1)[0]
	// The port has no login of its own, so the cluster has no secret.
	conf := strings.Replace(clustered, "user=root\n", "user=root\naudit=true\n", 1)
	edge := "[rest]\nport=127.0.0.1:" + edgePort + "\napis=device,agent\n[device]\nallow=purge,fleet\n"
	h.Write("conf", conf+userSections+samplePrograms+edge)
	cmd := h.Command(context.Background(), "-n", "-c", h.Path("conf"))
	cmd.Env = append(cmd.Env, withTrial+"=1")
	d := h.Launch(cmd)
	h.Until("the daemon answers", func() bool { return h.Call(nil, "supervisor.getPID") == nil })

	var patterns []string
	listed := send(t, nil, http.MethodGet, h.URL()+"/trial/routes", "Authorization", "ada:pw")
	if err := json.Unmarshal([]byte(listed.text), &patterns); err != nil {
		t.Fatalf("routes: %v: %s", err, listed.text)
	}
	for _, pattern := range patterns {
		key := strings.TrimSuffix(pattern, "/*")
		_, isListed := routeRules[key]
		_, isEdge := edgeRouteRules[key]
		if !isListed && !isEdge && !slices.Contains(publicRoutes, key) && !strings.HasPrefix(key, "/trial") {
			t.Errorf("the route %s has no entry in routeRules", pattern)
		}
	}

	accounts := slices.DeleteFunc(accountsOf(h), func(a account) bool { return a.user == "ops" || a.user == "guest" })
	for site, rules := range map[string]map[string]routeRule{h.URL(): routeRules, "http://127.0.0.1:" + edgePort: edgeRouteRules} {
		for _, rule := range rules {
			t.Run(rule.request, func(t *testing.T) { checkRoute(t, site, rule, accounts) })
		}
	}

	self := "127.0.0.1:" + h.Port
	stranger := gossip.NewKeyring("", "127.0.0.1:1")
	for _, rule := range routeRules {
		if rule.isForPeers {
			status := statusOf(t, h.URL(), rule.request, func(r *http.Request) { stranger.Sign(r, self, nil) })
			wantRefusal(t, rule.request+" of a host that knows no secret", status, !rule.isEssential)
		}
	}
	d.Stop()
}

func checkRoute(t *testing.T, site string, rule routeRule, accounts []account) {
	for kind, login := range map[string]func(*http.Request){
		"no login":      basicAuth("", ""),
		"a wrong token": basicAuth("token", "svt_wrong"),
	} {
		if status := statusOf(t, site, rule.request, login); status != http.StatusUnauthorized {
			t.Errorf("%s: status %d, want 401", kind, status)
		}
	}
	for _, a := range accounts {
		status := statusOf(t, site, rule.request, basicAuth(a.user, a.password))
		if isUnauthorized := status == http.StatusUnauthorized; isUnauthorized != rule.isForPeers {
			t.Errorf("%s: status %d, want 401 = %v", a.kind, status, rule.isForPeers)
		}
		wantRefusal(t, a.kind, status, !rule.isForPeers && (a.role < rule.role || a.isLimited && !rule.forLimitedUsers))
	}
	if rule.isForPeers || strings.HasPrefix(rule.request, "GET ") {
		return
	}
	status := statusOf(t, site, rule.request, func(r *http.Request) {
		r.SetBasicAuth("ada", "pw")
		r.Header.Set("Sec-Fetch-Site", "cross-site")
	})
	wantRefusal(t, "an admin's browser on a page of another site", status, true)
}
