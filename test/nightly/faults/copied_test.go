package faults

import (
	"net"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"
)

// newFleet makes n nodes that know each other by certificates, which hold for some time. All but the first one join it.
func newFleet(t *testing.T, n int, lifetime string, daemon func(*testing.T) string) *world {
	t.Helper()
	w := newWorld(t, n, plan{})
	if daemon != nil {
		w.daemon = daemon(t)
	}
	name, err := os.Hostname()
	w.must(err)
	byHand := regexp.MustCompile(`(?m)^(supvisors_list|cluster_secret)=.*\n`)
	for i, h := range w.nodes {
		h.identifier = net.JoinHostPort(name, h.Port)
		conf := byHand.ReplaceAllString(h.Read("conf"), "")
		conf = strings.Replace(conf, "[supervisord]\n", "[supervisord]\nidentifier="+h.name+"\nstate_dir="+h.Dir+"/state\n", 1)
		conf = strings.Replace(conf, "[rpcinterface:supvisors]\n", "[rpcinterface:supvisors]\ncluster_identity=true\n", 1)
		w.must(os.WriteFile(h.Path("conf"), []byte(conf), 0o600))
		if i == 0 {
			h.command("cluster", "init", "--lifetime", lifetime)
			w.boot(h)
			w.until("the first node answers", func() string {
				if h.state() == "" {
					return "it does not"
				}
				return ""
			})
		}
	}
	return w
}

// command runs a command of the daemon's binary for a node.
func (h *host) command(args ...string) {
	h.w.t.Helper()
	h.Binary = h.w.daemon
	h.MustRun(append(args, "--yes", "-c", h.Path("conf"))...)
}

// enrol has a host join the cluster of the first node, and starts it.
func (h *host) enrol() {
	h.w.t.Helper()
	var token string
	h.w.must(h.w.nodes[0].Call(&token, "ops.join_token", map[string]any{}))
	h.command("join", token)
	h.w.boot(h)
}

// TestCopiedHosts copies a host that goes on. The copy takes no part, whoever restarts, until it joins as a node of its own.
func TestCopiedHosts(t *testing.T) {
	w := newFleet(t, 4, "90d", nil)
	first, original, third, copied := w.nodes[0], w.nodes[1], w.nodes[2], w.nodes[3]
	original.enrol()
	third.enrol()
	w.settled()
	w.must(exec.Command("cp", "-a", original.Path("state"), copied.Dir).Run())
	refused := func(times int) {
		t.Helper()
		copied.live = false
		w.until("the copy is refused", func() string {
			if strings.Count(copied.Read("log"), "this host is a copy of "+original.name) < times {
				return "its log does not say so"
			}
			return ""
		})
	}
	w.boot(copied)
	refused(1)
	w.settled()
	for _, h := range []*host{first, original} {
		w.kill(h)
		w.boot(h)
		w.settled()
	}
	if err := third.Call(nil, "ops.revoke", copied.name); err == nil {
		t.Error("the copy was revoked, which has the key of the original")
	}
	w.settled()
	w.kill(w.nodes...) // the power is cut, and the copy is up first
	w.boot(copied)
	refused(2)
	w.boot(first, original, third)
	w.settled()
	w.kill(copied)
	copied.enrol()
	w.settled()
	w.shut()
}

// TestSteppedClockRenews sets the clock of a node past the time at which its certificate is to be renewed.
func TestSteppedClockRenews(t *testing.T) {
	w := newFleet(t, 2, "1h", steppedDaemon)
	w.nodes[1].enrol()
	w.settled()
	for _, h := range w.nodes {
		h.step(50 * time.Minute)
		w.until("the certificate is renewed", func() string {
			if !strings.Contains(h.Read("log"), "certificate of this node was renewed") {
				return "the log does not say so"
			}
			return ""
		})
	}
	w.settled()
	w.shut()
}
