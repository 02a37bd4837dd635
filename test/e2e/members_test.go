package e2e

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/node/certs"
)

// fleetNode is a host with the configuration that all hosts of a fleet have, but for its name.
func fleetNode(t *testing.T, nick string) *running {
	p := newPlace(t)
	p.write("conf", strings.Replace(basics, "[supervisord]\n", "[supervisord]\nidentifier="+nick+"\nstate_dir=@DIR@/state\n", 1))
	return &running{place: p}
}

// states returns how a node sees the others, by their nicks.
func (p *place) states() map[string]string {
	var list []struct {
		Nick  string `xmlrpc:"nick_identifier"`
		State string `xmlrpc:"statename"`
	}
	all := map[string]string{}
	if p.call(&list, "supvisors.get_all_instances_info") == nil {
		for _, i := range list {
			all[i.Nick] = i.State
		}
	}
	return all
}

// together waits until nodes see each other RUNNING.
func together(t *testing.T, nodes ...*running) {
	t.Helper()
	for _, n := range nodes {
		n.until("the nodes see each other", func() bool {
			up := 0
			for _, state := range n.states() {
				if state == "RUNNING" {
					up++
				}
			}
			return up == len(nodes)
		})
	}
}

func (p *place) must(args ...string) string {
	p.t.Helper()
	r := p.run(args...)
	if r.code != 0 {
		p.t.Fatalf("%q: %d %s%s", args, r.code, r.stdout, r.stderr)
	}
	return r.stdout
}

func (p *place) joinToken(uses int) string {
	p.t.Helper()
	token := ""
	if err := p.call(&token, "ops.join_token", map[string]any{"uses": uses}); err != nil {
		p.t.Fatal(err)
	}
	return token
}

// TestHostsJoin is the first day of docs/cluster.md with more hosts: no file is copied, and one token is for all of them.
func TestHostsJoin(t *testing.T) {
	t.Parallel()
	first := fleetNode(t, "host0")
	before := first.read("conf")
	if r := first.run("cluster", "init", "-c", first.path("conf")); r.code != 1 || first.read("conf") != before {
		t.Errorf("nobody was asked: %+v", r)
	}
	has(t, "init", first.must("cluster", "init", "-c", first.path("conf"), "--yes"), "[rpcinterface:supvisors]", "cluster_identity = true", "ca.key")
	after, key := first.read("conf"), first.read("state/ca.key")
	first.must("cluster", "init", "-c", first.path("conf"), "--yes")
	if first.read("conf") != after || first.read("state/ca.key") != key {
		t.Error("a second init has changed something")
	}
	first.must("check", "-c", first.path("conf"))
	first = first.place.start()
	nodes := []*running{first}
	token := first.joinToken(3)
	for i := range 3 {
		n := fleetNode(t, fmt.Sprint("host", i+1))
		n.must("join", token, "-c", n.path("conf"), "--yes")
		nodes = append(nodes, n.place.start())
	}
	together(t, nodes...)

	late := fleetNode(t, "late")
	before = late.read("conf")
	if r := late.run("join", token, "-c", late.path("conf"), "--yes"); r.code != 1 || !strings.Contains(r.stderr, certs.ErrToken.Error()) || late.read("conf") != before {
		t.Errorf("a token that was used: %+v", r)
	}
	if _, err := os.Stat(late.path("state")); err == nil {
		t.Error("a host that was not let in has a state folder")
	}

	if err := nodes[1].call(nil, "ops.revoke", "host3"); err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes[:3] {
		if state := n.states()["host3"]; state != "ISOLATED" {
			t.Errorf("host3 is %s", state)
		}
	}
	nodes[3].logged("this instance is WITHDRAWN", 1)
	nodes[3].stop()
	nodes[3].must("join", first.joinToken(1), "-c", nodes[3].path("conf"), "--yes")
	nodes[3] = nodes[3].place.start()
	together(t, nodes...)
	for _, n := range nodes {
		n.stop()
	}
}

// TestCertificateEnds has a node be away when its certificate ends and the secret of gossip changes: it gets both and is back.
func TestCertificateEnds(t *testing.T) {
	t.Parallel()
	one, two := fleetNode(t, "one"), fleetNode(t, "two")
	one.must("cluster", "init", "-c", one.path("conf"), "--yes")
	one = one.place.start()
	two.must("join", one.joinToken(1), "-c", two.path("conf"), "--yes")
	two = two.place.start()
	together(t, one, two)
	two.stop()
	if err := one.call(nil, "ops.rotate_secret"); err != nil {
		t.Fatal(err)
	}
	node, err := certs.NewNode([]byte(two.read("state/ca.crt")), []byte(two.read("state/node.crt")), []byte(two.read("state/node.key")))
	if err != nil {
		t.Fatal(err)
	}
	authority, err := certs.OpenAuthority(one.path("state"))
	if err != nil {
		t.Fatal(err)
	}
	request, err := node.Request()
	if err != nil {
		t.Fatal(err)
	}
	ended, err := authority.Sign(request, time.Nanosecond)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(two.path("state/node.crt"), ended, 0o600); err != nil {
		t.Fatal(err)
	}
	if r := two.run("check", "-c", two.path("conf")); r.code != 1 || !strings.Contains(r.stdout, "node.crt") {
		t.Errorf("check: %+v", r)
	}
	two = two.place.start()
	together(t, one, two)
	two.logged("certificate of this node was renewed", 1)

	var image struct {
		Upgrades int `xmlrpc:"upgrades"`
	}
	if err := two.call(nil, "ops.upgrade", ""); err != nil {
		t.Fatal(err)
	}
	two.until("the next image answers", func() bool { return two.call(&image, "ops.info") == nil && image.Upgrades == 1 })
	together(t, one, two)
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	resp, err := client.Get("https://127.0.0.1:" + two.port + "/supervisor/getPID")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if body, _ := io.ReadAll(resp.Body); resp.StatusCode != http.StatusOK || resp.TLS.PeerCertificates[0].Subject.CommonName != "two" {
		t.Errorf("by TLS: %s %s", resp.Status, body)
	}
	one.stop()
	two.stop()
}

// TestConfiguredByHand: where users say who belongs to a cluster, the commands for certificates say so, and change nothing.
func TestConfiguredByHand(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.write("conf", basics+"[rpcinterface:supvisors]\ncluster_secret=s\n")
	before := p.read("conf")
	for _, args := range [][]string{{"cluster", "init"}, {"join", certs.Token{Address: "127.0.0.1:1", CA: "x", Secret: "x"}.String()}} {
		if r := p.run(append(args, "-c", p.path("conf"), "--yes")...); r.code != 1 || !strings.Contains(r.stderr, "cluster_secret") || p.read("conf") != before {
			t.Errorf("%q: %+v", args, r)
		}
	}
	r := p.start()
	for method, args := range map[string][]any{"ops.join_token": nil, "ops.revoke": {"x"}, "ops.rotate_secret": nil} {
		if err := r.call(nil, method, args...); err == nil || !strings.Contains(err.Error(), "by hand: cluster_secret in [rpcinterface:supvisors]") {
			t.Errorf("%s: %v", method, err)
		}
	}
	r.stop()
}
