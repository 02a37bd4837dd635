// Package upgrade tests that a cluster of the previous release can be upgraded in place to the present code, and that
// older releases are refused safely.
package upgrade

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// nodeConfig continues the section of the port. @SHARED@ is the folder that all nodes use.
const nodeConfig = daemontest.BaseConfig + `username=admin
password=password
[supervisorctl]
serverurl=unix://@DIR@/sock
[rpcinterface:supvisors]
supvisors_list=@LIST@
rules_files=@SHARED@/rules.xml
synchro_options=STRICT
[program:local]
command=/bin/sh @SHARED@/program local
startsecs=0
[group:radar]
programs=antenna
[program:antenna]
command=/bin/sh @SHARED@/program antenna
autostart=false
startsecs=0
[group:site]
programs=web,tool
[program:web]
command=/bin/sh @SHARED@/program web
autostart=false
startsecs=0
[program:tool]
command=/bin/sh @SHARED@/program tool
autostart=false
startsecs=0
[release:shop]
path=@DIR@/shop
programs=shop
user=root
[program:shop]
command=/bin/sh @SHARED@/program shop
startsecs=0
`

const rules = `<root>
  <application name="radar">
    <start_sequence>1</start_sequence>
    <partition_policy>QUORUM</partition_policy>
    <programs>
      <program name="antenna"><identifiers>node2</identifiers><start_sequence>1</start_sequence></program>
    </programs>
  </application>
  <application name="site">
    <start_sequence>1</start_sequence>
    <programs>
      <program name="web"><identifiers>node3,node1</identifiers><start_sequence>1</start_sequence></program>
      <program name="tool"><identifiers>node3,node2</identifiers></program>
    </programs>
  </application>
</root>`

// program records each of its starts in the shared file "starts".
const program = `echo "$1" >>@DIR@/starts
exec sleep 100000
`

// TestUpgradeFromRelease upgrades three nodes one by one, and uses the cluster while it runs both versions.
func TestUpgradeFromRelease(t *testing.T) {
	released := buildRelease(t, previousRelease)
	current := t.TempDir()
	buildtest.Programs(t, current, "supvisors", "supervisorctl")
	oldCtl, newCtl := filepath.Join(released, "supervisorctl"), filepath.Join(current, "supervisorctl")

	c := startCluster(t, filepath.Join(released, "supvisors"))
	c.ctl(oldCtl, 0, "drain", "node3") // This moves site:web to node1.
	token := strings.TrimSpace(c.ctl(oldCtl, 0, "token", "create", "script", "--role", "read"))
	c.rollOut(oldCtl, 0, 1)
	master := c.AwaitAgreement(0, 1, 2)
	startsBefore := c.countStarts()

	for i, node := range c.Nodes {
		t.Logf("upgrading node%d", i+1)
		pids, state := c.pids(), c.storedState(oldCtl)
		c.ctl(oldCtl, i, "upgrade", filepath.Join(current, "supvisors"))
		c.checkBinary(node, filepath.Join(current, "supvisors"))
		if got := c.AwaitAgreement(0, 1, 2); got != master {
			t.Errorf("Master: got %s, want %s", got, master)
		}
		if got := c.pids(); !maps.Equal(got, pids) {
			t.Errorf("pids: got %v, want %v", got, pids)
		}
		if got := c.storedState(oldCtl); got != state {
			t.Errorf("stored state: got\n%s\nwant\n%s", got, state)
		}
		for j, other := range c.Nodes {
			c.checkToken(other, token)
			c.checkPlacement(other)
			c.ctl(newCtl, j, "status", "local")
		}
		// Until the last node is upgraded, the next one still runs the release.
		c.rollOut(newCtl, i, 2*i+2)
		c.rollOut(oldCtl, (i+1)%len(c.Nodes), 2*i+3)
	}

	starts := c.countStarts()
	for _, name := range []string{"local", "antenna", "web", "worker"} {
		if starts[name] != startsBefore[name] {
			t.Errorf("starts of %s: got %d, want %d", name, starts[name], startsBefore[name])
		}
	}
	if starts["antenna"] != 1 {
		t.Errorf("starts of the program with a lease: got %d, want 1", starts["antenna"])
	}
	c.Stop()
}

type cluster struct{ *daemontest.Cluster }

// startCluster starts three nodes with a binary, and waits until the managed programs run.
func startCluster(t *testing.T, binary string) cluster {
	c := cluster{Cluster: daemontest.NewCluster(t, 3)}
	c.Shared.Write("rules.xml", rules)
	c.Shared.Write("program", program)
	config := strings.NewReplacer("@SHARED@", c.Shared.Dir, "@LIST@", c.List(),
		"[supervisord]\n", "[supervisord]\nfleet=true\n")
	for i, node := range c.Nodes {
		node.Binary = binary
		node.Write("conf", config.Replace(nodeConfig))
		if err := os.Mkdir(node.Path("shop"), 0o755); err != nil {
			t.Fatal(err)
		}
		c.Start(i)
	}
	c.AwaitAgreement(0, 1, 2)
	c.Until("the managed programs run", func() bool {
		starts := c.countStarts()
		return starts["antenna"] > 0 && starts["web"] > 0
	})
	return c
}

// ctl runs a supervisorctl against the node with an index, and returns its output. The exit status must be 0.
func (c cluster) ctl(binary string, index int, args ...string) string {
	c.T.Helper()
	client := *c.Nodes[index].Host
	client.Binary = binary
	return client.MustRun(append([]string{"-c", client.Path("conf")}, args...)...)
}

// rollOut applies a set and deploys a release through one node, and checks that all nodes have that version. The set
// always has the program worker, which must keep running.
func (c cluster) rollOut(ctl string, index, version int) {
	c.T.Helper()
	for _, folder := range []string{"set", "release"} {
		if err := os.MkdirAll(c.Shared.Path(folder), 0o755); err != nil {
			c.T.Fatal(err)
		}
	}
	name := fmt.Sprint("version", version)
	c.Shared.Write("set/programs.conf", "[program:worker]\ncommand=/bin/sh @DIR@/program worker\nstartsecs=0\n"+
		"[program:"+name+"]\ncommand=/bin/true\nautostart=false\n")
	c.Shared.Write("release/version", name)
	c.ctl(ctl, index, "apply", c.Shared.Path("set"), "--yes", "--soak", "0")
	c.ctl(ctl, index, "deploy", "shop", c.Shared.Path("release"), "--soak", "0")
	for i, node := range c.Nodes {
		node.MustCall(nil, "supervisor.getProcessInfo", name)
		if got := node.Read("shop/current/version"); got != name {
			c.T.Errorf("release of node%d: got %q, want %q", i+1, got, name)
		}
	}
	c.AwaitAgreement(0, 1, 2)
}

// storedState returns what each node reports about tokens, sets and releases.
func (c cluster) storedState(ctl string) string {
	c.T.Helper()
	var state strings.Builder
	for i := range c.Nodes {
		for _, command := range [][]string{{"token", "list"}, {"fleet"}, {"releases"}} {
			fmt.Fprintf(&state, "node%d %s:\n%s", i+1, command, c.ctl(ctl, i, command...))
		}
	}
	return state.String()
}

// pids returns the pids of the running programs by node and name.
func (c cluster) pids() map[string]int {
	c.T.Helper()
	pids := map[string]int{}
	for i, node := range c.Nodes {
		var processes []struct {
			Name string `xmlrpc:"name"`
			PID  int    `xmlrpc:"pid"`
		}
		node.MustCall(&processes, "supervisor.getAllProcessInfo")
		for _, process := range processes {
			if process.PID == 0 {
				continue
			}
			pids[fmt.Sprintf("node%d %s", i+1, process.Name)] = process.PID
			if !slices.Contains(node.Processes(), process.PID) {
				c.T.Errorf("node%d reports the pid %d for %s, which does not run", i+1, process.PID, process.Name)
			}
		}
	}
	return pids
}

// countStarts returns how often each program was started in the whole cluster.
func (c cluster) countStarts() map[string]int {
	counts := map[string]int{}
	for name := range strings.FieldsSeq(c.Shared.Read("starts")) {
		counts[name]++
	}
	return counts
}

// checkBinary checks that the process of a daemon has become another binary.
func (c cluster) checkBinary(node *daemontest.Daemon, want string) {
	c.T.Helper()
	got, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", node.Cmd.Process.Pid))
	if err != nil || got != want {
		c.T.Fatalf("binary of the daemon: got %q (%v), want %q", got, err, want)
	}
}

// checkToken checks that a node accepts a token as a login.
func (c cluster) checkToken(node *daemontest.Daemon, token string) {
	c.T.Helper()
	if err := node.CallAt("http://token:"+token+"@127.0.0.1:"+node.Port, nil, "supervisor.getState"); err != nil {
		c.T.Errorf("login with the token: %v", err)
	}
}

// checkPlacement starts and stops site:tool through a node. Its rules prefer node3, which must still be drained.
func (c cluster) checkPlacement(node *daemontest.Daemon) {
	c.T.Helper()
	node.MustCall(nil, "supvisors.start_process", "CONFIG", "site:tool", "", true)
	if pids := c.pids(); pids["node2 tool"] == 0 || pids["node3 tool"] != 0 {
		c.T.Errorf("got the processes %v, want tool on node2 only", pids)
	}
	node.MustCall(nil, "supvisors.stop_process", "site:tool", true)
	c.AwaitAgreement(0, 1, 2)
}
