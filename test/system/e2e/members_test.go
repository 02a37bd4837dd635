package e2e

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// fleetNode is a host with the configuration that all hosts of a fleet have, but for its name.
func fleetNode(t *testing.T, nick string) *daemontest.Daemon {
	h := daemontest.NewHost(t)
	h.Write("conf", strings.Replace(basics, "[supervisord]\n", "[supervisord]\nidentifier="+nick+"\nstate_dir=@DIR@/state\n", 1))
	return &daemontest.Daemon{Host: h}
}

// nodeStates returns how a node sees the others, by their nicks.
func nodeStates(h *daemontest.Host) map[string]string {
	var list []struct {
		Nick  string `xmlrpc:"nick_identifier"`
		State string `xmlrpc:"statename"`
	}
	all := map[string]string{}
	if h.Call(&list, "supvisors.get_all_instances_info") == nil {
		for _, i := range list {
			all[i.Nick] = i.State
		}
	}
	return all
}

// together waits until nodes see each other RUNNING.
func together(t *testing.T, nodes ...*daemontest.Daemon) {
	t.Helper()
	for _, n := range nodes {
		n.Until("the nodes see each other", func() bool {
			up := 0
			for _, state := range nodeStates(n.Host) {
				if state == "RUNNING" {
					up++
				}
			}
			return up == len(nodes)
		})
	}
}

func newJoinToken(h *daemontest.Host, uses int) string {
	h.T.Helper()
	token := ""
	if err := h.Call(&token, "ops.join_token", map[string]any{"uses": uses}); err != nil {
		h.T.Fatal(err)
	}
	return token
}

// TestHostsJoin runs "Create a cluster" of docs/cluster/nodes.md with more hosts. They share one token and copy no file.
func TestHostsJoin(t *testing.T) {
	t.Parallel()
	first := fleetNode(t, "host0")
	before := first.Read("conf")
	if r := first.Run("cluster", "init", "-c", first.Path("conf")); r.Code != 1 || first.Read("conf") != before {
		t.Errorf("nobody was asked: %+v", r)
	}
	has(t, "init", first.MustRun("cluster", "init", "-c", first.Path("conf"), "--yes"), "[rpcinterface:supvisors]", "cluster_identity = true")
	after, key := first.Read("conf"), first.Read("state/ca.key")
	first.MustRun("cluster", "init", "-c", first.Path("conf"), "--yes")
	if first.Read("conf") != after || first.Read("state/ca.key") != key {
		t.Error("a second init has changed something")
	}
	first.MustRun("check", "-c", first.Path("conf"))
	first = first.Host.Start()
	nodes := []*daemontest.Daemon{first}
	token := newJoinToken(first.Host, 3)
	for i := range 3 {
		n := fleetNode(t, fmt.Sprint("host", i+1))
		n.MustRun("join", token, "-c", n.Path("conf"), "--yes")
		nodes = append(nodes, n.Host.Start())
	}
	together(t, nodes...)

	late := fleetNode(t, "late")
	before = late.Read("conf")
	if r := late.Run("join", token, "-c", late.Path("conf"), "--yes"); r.Code != 1 || !strings.Contains(r.Stderr, certs.ErrToken.Error()) || late.Read("conf") != before {
		t.Errorf("a token that was used: %+v", r)
	}
	if _, err := os.Stat(late.Path("state")); err == nil {
		t.Error("a host that was not let in has a state folder")
	}

	if err := nodes[1].Call(nil, "ops.revoke", "host3"); err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes[:3] {
		if state := nodeStates(n.Host)["host3"]; state != "ISOLATED" {
			t.Errorf("host3 is %s", state)
		}
	}
	nodes[3].AwaitLog("this instance is WITHDRAWN", 1)
	nodes[3].Stop()
	// A node without the authority's key gets the token from a node that has the key.
	withoutKey := nodes[1]
	if _, err := os.Stat(withoutKey.Path("state/ca.key")); err == nil {
		withoutKey = nodes[2]
	}
	nodes[3].MustRun("join", newJoinToken(withoutKey.Host, 1), "-c", nodes[3].Path("conf"), "--yes")
	nodes[3] = nodes[3].Host.Start()
	together(t, nodes...)
	for _, n := range nodes {
		n.Stop()
	}
}

// TestEnrollWithRestart turns two running daemons into a cluster. The reload of each fails at first, because its
// port is taken, and the same command then finishes the work.
func TestEnrollWithRestart(t *testing.T) {
	t.Parallel()
	enroll := func(words ...string) (*daemontest.Daemon, string) {
		h := daemontest.NewHost(t)
		withoutPort, _, _ := strings.Cut(basics, "[inet_http_server]")
		h.Write("conf", withoutPort)
		d := h.Start()
		// The commands must not wait for an election that these options put off.
		h.Write("conf", basics+"[rpcinterface:supvisors]\nsynchro_options=USER\n")
		taken, err := net.Listen("tcp", "127.0.0.1:"+h.Port)
		if err != nil {
			t.Fatal(err)
		}
		args := append(words, "-c", h.Path("conf"), "--name", "n"+h.Port, "--yes", "--restart")
		if r := h.Run(args...); r.Code != 1 || !strings.Contains(r.Stderr, "same command again") {
			t.Errorf("with a port that is taken: %+v", r)
		}
		taken.Close()
		out := h.MustRun(args...)
		if again := h.MustRun(args...); !strings.Contains(again, "nothing was changed") || strings.Contains(again, "svj_") {
			t.Errorf("after success: %s", again)
		}
		if status, _ := (visitor{}).ask(t, "GET", h.URL()+"/supervisor/getPID", "", ""); status != http.StatusUnauthorized {
			t.Errorf("without a login: status %d", status)
		}
		return d, out
	}
	first, out := enroll("cluster", "init")
	has(t, "init", out, "supvisors join svj_", "supervisorctl login svc_")
	second, _ := enroll("join", newJoinToken(first.Host, 1))
	if state := nodeStates(second.Host)["n"+first.Port]; state != "RUNNING" {
		t.Errorf("join has ended while the first node is %q", state)
	}
	second.Stop()
	first.Stop()
}

// TestCertificateEnds has a node be away when its certificate ends and the secret of gossip changes: it gets both and is back.
func TestCertificateEnds(t *testing.T) {
	t.Parallel()
	one, two := fleetNode(t, "one"), fleetNode(t, "two")
	one.MustRun("cluster", "init", "-c", one.Path("conf"), "--yes")
	one = one.Host.Start()
	two.MustRun("join", newJoinToken(one.Host, 1), "-c", two.Path("conf"), "--yes")
	two = two.Host.Start()
	together(t, one, two)
	two.Stop()
	if err := one.Call(nil, "ops.rotate_secret"); err != nil {
		t.Fatal(err)
	}
	node, err := certs.NewNode([]byte(two.Read("state/ca.crt")), []byte(two.Read("state/node.crt")), []byte(two.Read("state/node.key")))
	if err != nil {
		t.Fatal(err)
	}
	authority, err := certs.OpenAuthority(one.Path("state"))
	if err != nil {
		t.Fatal(err)
	}
	request, err := node.RenewalRequest()
	if err != nil {
		t.Fatal(err)
	}
	ended, err := authority.Sign(request, time.Nanosecond)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(two.Path("state/node.crt"), ended, 0o600); err != nil {
		t.Fatal(err)
	}
	if r := two.Run("check", "-c", two.Path("conf")); r.Code != 1 || !strings.Contains(r.Stdout, "node.crt") {
		t.Errorf("check: %+v", r)
	}
	two = two.Host.Start()
	together(t, one, two)
	two.AwaitLog("certificate of this node was renewed", 1)

	var image struct {
		Upgrades int `xmlrpc:"upgrades"`
	}
	if err := two.Call(nil, "ops.upgrade", ""); err != nil {
		t.Fatal(err)
	}
	two.Until("the next image answers", func() bool { return two.Call(&image, "ops.info") == nil && image.Upgrades == 1 })
	together(t, one, two)
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	var token string
	two.MustCall(&token, "ops.token_create", "reader")
	resp, err := client.Get("https://token:" + token + "@127.0.0.1:" + two.Port + "/supervisor/getPID")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if body, _ := io.ReadAll(resp.Body); resp.StatusCode != http.StatusOK || resp.TLS.PeerCertificates[0].Subject.CommonName != "two" {
		t.Errorf("by TLS: %s %s", resp.Status, body)
	}
	one.Stop()
	two.Stop()
}

// TestConfiguredByHand: where users say who belongs to a cluster, the commands for certificates say so, and change nothing.
func TestConfiguredByHand(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+"[rpcinterface:supvisors]\ncluster_secret=s\n")
	before := h.Read("conf")
	for _, args := range [][]string{{"cluster", "init"}, {"join", certs.Token{Address: "127.0.0.1:1", CA: "x", Secret: "x"}.String()}} {
		if r := h.Run(append(args, "-c", h.Path("conf"), "--yes")...); r.Code != 1 || !strings.Contains(r.Stderr, "cluster_secret") || h.Read("conf") != before {
			t.Errorf("%q: %+v", args, r)
		}
	}
	r := h.Start()
	for method, args := range map[string][]any{"ops.join_token": nil, "ops.revoke": {"x"}, "ops.rotate_secret": nil} {
		if err := r.Call(nil, method, args...); err == nil || !strings.Contains(err.Error(), "by hand: cluster_secret in [rpcinterface:supvisors]") {
			t.Errorf("%s: %v", method, err)
		}
	}
	r.Stop()
}
