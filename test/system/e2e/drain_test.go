package e2e

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// nodeChange is an answer of ops.drain and its like.
type nodeChange struct {
	Node      string `xmlrpc:"node"`
	State     string `xmlrpc:"state"`
	Processes []struct {
		Name   string `xmlrpc:"name"`
		Node   string `xmlrpc:"node"`
		Reason string `xmlrpc:"reason"`
	} `xmlrpc:"processes"`
	Error string `xmlrpc:"error"`
	Note  string `xmlrpc:"note"`
}

func changeNode(h *daemontest.Host, method string, args ...any) nodeChange {
	h.T.Helper()
	var changes []nodeChange
	if err := h.Call(&changes, method, args...); err != nil || len(changes) != 1 {
		h.T.Fatalf("%s %v: %+v, %v", method, args, changes, err)
	}
	return changes[0]
}

// TestDrain: a node that a user drains gives its program away and takes none, also after an upgrade and a restart, until the user takes that back.
func TestDrain(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.Start(0)
	c.Start(1)
	c.AwaitAgreement(0, 1)
	c.Until("the program runs", func() bool { return strings.HasPrefix(c.Shared.Read("lock"), "start node") })
	first := 0
	if lockLines(c)[0] == "start node2" {
		first = 1
	}
	second := 1 - first
	from, to := fmt.Sprint("node", first+1), fmt.Sprint("node", second+1)
	drained := changeNode(c.Nodes[second].Host, "ops.drain", from)
	if drained.State != "DRAINED" || len(drained.Processes) != 1 || drained.Processes[0].Name != "app:only" || drained.Processes[0].Node != to {
		t.Errorf("drained: %+v", drained)
	}
	awaitLockLines(c, "start "+from, "stop "+from, "start "+to)

	stays := changeNode(c.Nodes[first].Host, "ops.drain", to)
	if stays.State != "DRAINING" || len(stays.Processes) != 1 || stays.Processes[0].Node != to || !strings.Contains(stays.Processes[0].Reason, from+": it is DRAINING") {
		t.Errorf("no node is left: %+v", stays)
	}
	if changeNode(c.Nodes[first].Host, "ops.undrain", to); len(lockLines(c)) != 3 {
		t.Errorf("%q has happened", lockLines(c))
	}

	var image struct {
		Upgrades int `xmlrpc:"upgrades"`
	}
	if err := c.Nodes[first].Call(nil, "ops.upgrade", ""); err != nil {
		t.Fatal(err)
	}
	c.Until("the next image answers", func() bool { return c.Nodes[first].Call(&image, "ops.info") == nil && image.Upgrades == 1 })
	isDrained := func(what string) {
		t.Helper()
		var reasons []struct {
			Nick    string `xmlrpc:"nick_identifier"`
			Drained bool   `xmlrpc:"drained"`
		}
		c.Until("the node is drained "+what, func() bool {
			return c.Nodes[second].Call(&reasons, "supvisors.get_instance_reasons") == nil && len(reasons) == 1 && reasons[0].Nick == from && reasons[0].Drained
		})
	}
	isDrained("after an upgrade")
	c.Nodes[first].Cmd.Process.Signal(syscall.SIGHUP)
	c.Nodes[first].AwaitLog("supervisord started with pid", 2)
	c.AwaitAgreement(0, 1)
	isDrained("after a restart")
	if err := c.Nodes[second].Call(nil, "supvisors.restart_process", "LESS_LOADED", "app:only", "", true); err != nil {
		t.Fatal(err)
	}
	awaitLockLines(c, "start "+from, "stop "+from, "start "+to, "stop "+to, "start "+to)
	changeNode(c.Nodes[second].Host, "ops.undrain", from)
	if back := changeNode(c.Nodes[first].Host, "ops.drain", to); back.State != "DRAINED" {
		t.Errorf("the other way: %+v", back)
	}
	for _, node := range c.Nodes {
		node.Stop()
	}
}

// TestRemoveNode: a node leaves for good, with a restart too, and comes back when a user takes it back. A lost one is forgotten by all.
func TestRemoveNode(t *testing.T) {
	t.Parallel()
	c := daemontest.NewCluster(t, 3)
	for i, p := range c.Nodes {
		p.Write("conf", strings.Replace(basics, "[supervisord]\n", fmt.Sprintf("[supervisord]\nidentifier=node%d\n", i+1), 1)+
			"[rpcinterface:supvisors]\ncluster_secret=s\nsynchro_options=LIST\njoin=127.0.0.1:"+c.Nodes[0].Port+",127.0.0.1:"+c.Nodes[1].Port+"\n")
		c.Start(i)
	}
	c.AwaitAgreement(0, 1, 2)
	known := func(node int, want int) {
		t.Helper()
		c.Until(fmt.Sprintf("node%d knows %d nodes", node+1, want), func() bool { return len(nodeStates(c.Nodes[node].Host)) == want })
	}
	if gone := changeNode(c.Nodes[0].Host, "ops.remove_node", "node3"); gone.State != "REMOVED" || gone.Error != "" {
		t.Errorf("removed: %+v", gone)
	}
	known(0, 2)
	known(1, 2)
	c.Nodes[2].Cmd.Process.Signal(syscall.SIGHUP)
	c.Nodes[2].AwaitLog("this node was removed from its cluster", 1)
	c.Nodes[2].AwaitLog("supervisord started with pid", 2)
	if back := changeNode(c.Nodes[2].Host, "ops.undrain", "node3"); back.State != "SERVING" {
		t.Errorf("taken back: %+v", back)
	}
	c.AwaitAgreement(0, 1, 2)
	c.Nodes[2].Cmd.Process.Kill()
	c.Nodes[2].Wait()
	c.Until("node3 is lost", func() bool {
		return nodeStates(c.Nodes[0].Host)["node3"] == "STOPPED" && nodeStates(c.Nodes[1].Host)["node3"] == "STOPPED"
	})
	if lost := changeNode(c.Nodes[1].Host, "ops.remove_node", "node3"); lost.State != "REMOVED" {
		t.Errorf("a lost one: %+v", lost)
	}
	known(0, 2)
	known(1, 2)
	var changes []nodeChange
	if err := c.Nodes[0].Call(&changes, "ops.remove_node", "nodes2"); err == nil || !strings.Contains(err.Error(), "did you mean node2?") {
		t.Errorf("an unknown one: %v", err)
	}
	c.Nodes[0].Stop()
	c.Nodes[1].Stop()
}
