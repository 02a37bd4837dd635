package e2e

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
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

func (p *place) change(method string, args ...any) nodeChange {
	p.t.Helper()
	var changes []nodeChange
	if err := p.call(&changes, method, args...); err != nil || len(changes) != 1 {
		p.t.Fatalf("%s %v: %+v, %v", method, args, changes, err)
	}
	return changes[0]
}

// TestDrain: a node that a user drains gives its program away and takes none, also after an upgrade and a restart, until the user takes that back.
func TestDrain(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.start(0)
	c.start(1)
	c.agreed(0, 1)
	c.until("the program runs", func() bool { return strings.HasPrefix(c.read("lock"), "start node") })
	first := 0
	if c.lines()[0] == "start node2" {
		first = 1
	}
	second := 1 - first
	from, to := fmt.Sprint("node", first+1), fmt.Sprint("node", second+1)
	drained := c.nodes[second].change("ops.drain", from)
	if drained.State != "DRAINED" || len(drained.Processes) != 1 || drained.Processes[0].Name != "app:only" || drained.Processes[0].Node != to {
		t.Errorf("drained: %+v", drained)
	}
	c.happened("start "+from, "stop "+from, "start "+to)

	stays := c.nodes[first].change("ops.drain", to)
	if stays.State != "DRAINING" || len(stays.Processes) != 1 || stays.Processes[0].Node != to || !strings.Contains(stays.Processes[0].Reason, from+": it is DRAINING") {
		t.Errorf("no node is left: %+v", stays)
	}
	if c.nodes[first].change("ops.undrain", to); len(c.lines()) != 3 {
		t.Errorf("%q has happened", c.lines())
	}

	var image struct {
		Upgrades int `xmlrpc:"upgrades"`
	}
	if err := c.nodes[first].call(nil, "ops.upgrade", ""); err != nil {
		t.Fatal(err)
	}
	c.until("the next image answers", func() bool { return c.nodes[first].call(&image, "ops.info") == nil && image.Upgrades == 1 })
	isDrained := func(what string) {
		t.Helper()
		var reasons []struct {
			Nick    string `xmlrpc:"nick_identifier"`
			Drained bool   `xmlrpc:"drained"`
		}
		c.until("the node is drained "+what, func() bool {
			return c.nodes[second].call(&reasons, "supvisors.get_instance_reasons") == nil && len(reasons) == 1 && reasons[0].Nick == from && reasons[0].Drained
		})
	}
	isDrained("after an upgrade")
	c.nodes[first].cmd.Process.Signal(syscall.SIGHUP)
	c.nodes[first].logged("supervisord started with pid", 2)
	c.agreed(0, 1)
	isDrained("after a restart")
	if err := c.nodes[second].call(nil, "supvisors.restart_process", "LESS_LOADED", "app:only", "", true); err != nil {
		t.Fatal(err)
	}
	c.happened("start "+from, "stop "+from, "start "+to, "stop "+to, "start "+to)
	c.nodes[second].change("ops.undrain", from)
	if back := c.nodes[first].change("ops.drain", to); back.State != "DRAINED" {
		t.Errorf("the other way: %+v", back)
	}
	for _, node := range c.nodes {
		node.stop()
	}
}

// TestRemoveNode: a node leaves for good, with a restart too, and comes back when a user takes it back. A lost one is forgotten by all.
func TestRemoveNode(t *testing.T) {
	t.Parallel()
	c := &clusterPlace{place: newPlace(t)}
	for range 3 {
		c.nodes = append(c.nodes, &running{place: newPlace(t)})
	}
	for i, p := range c.nodes {
		p.write("conf", strings.Replace(basics, "[supervisord]\n", fmt.Sprintf("[supervisord]\nidentifier=node%d\n", i+1), 1)+
			"[rpcinterface:supvisors]\ncluster_secret=s\nsynchro_options=LIST\njoin=127.0.0.1:"+c.nodes[0].port+",127.0.0.1:"+c.nodes[1].port+"\n")
		c.start(i)
	}
	c.agreed(0, 1, 2)
	known := func(node int, want int) {
		t.Helper()
		c.until(fmt.Sprintf("node%d knows %d nodes", node+1, want), func() bool { return len(c.nodes[node].states()) == want })
	}
	if gone := c.nodes[0].change("ops.remove_node", "node3"); gone.State != "REMOVED" || gone.Error != "" {
		t.Errorf("removed: %+v", gone)
	}
	known(0, 2)
	known(1, 2)
	c.nodes[2].cmd.Process.Signal(syscall.SIGHUP)
	c.nodes[2].logged("this node was removed from its cluster", 1)
	c.nodes[2].logged("supervisord started with pid", 2)
	if back := c.nodes[2].change("ops.undrain", "node3"); back.State != "SERVING" {
		t.Errorf("taken back: %+v", back)
	}
	c.agreed(0, 1, 2)
	c.nodes[2].cmd.Process.Kill()
	c.nodes[2].end()
	c.until("node3 is lost", func() bool {
		return c.nodes[0].states()["node3"] == "STOPPED" && c.nodes[1].states()["node3"] == "STOPPED"
	})
	if lost := c.nodes[1].change("ops.remove_node", "node3"); lost.State != "REMOVED" {
		t.Errorf("a lost one: %+v", lost)
	}
	known(0, 2)
	known(1, 2)
	var changes []nodeChange
	if err := c.nodes[0].call(&changes, "ops.remove_node", "nodes2"); err == nil || !strings.Contains(err.Error(), "did you mean node2?") {
		t.Errorf("an unknown one: %v", err)
	}
	c.nodes[0].stop()
	c.nodes[1].stop()
}
