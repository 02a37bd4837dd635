package e2e

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// newCluster writes the configuration of n nodes, which share the program "only" of application "app".
func newCluster(t *testing.T, n int) *daemontest.Cluster {
	c := daemontest.NewCluster(t, n)
	for i, node := range c.Nodes {
		node.Write("conf", basics+"username=u\npassword=p\n"+strings.NewReplacer("@LIST@", c.List(), "@SHARED@", c.Shared.Dir,
			"@NAME@", fmt.Sprintf("node%d", i+1)).Replace(`[rpcinterface:supvisors]
supvisors_list=@LIST@
rules_files=@DIR@/rules.xml
synchro_options=LIST
[group:app]
programs=only
[program:only]
command=@SELF@ play only @SHARED@/lock @NAME@
autostart=false
autorestart=false
startsecs=0
`))
		node.Write("rules.xml", `<root>
<application name="app">
<start_sequence>1</start_sequence>
<programs>
<program name="only">
<identifiers>*</identifiers>
<start_sequence>1</start_sequence>
<required>true</required>
<running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
</program>
</programs>
</application>
</root>
`)
	}
	return c
}

// lockLines are what the program "only" has written: who has started and stopped, in order.
func lockLines(c *daemontest.Cluster) []string {
	return strings.Split(strings.TrimSpace(c.Shared.Read("lock")), "\n")
}

func awaitLockLines(c *daemontest.Cluster, want ...string) {
	c.T.Helper()
	c.Until(fmt.Sprintf("%q has happened", want), func() bool {
		lines := lockLines(c)
		return len(lines) >= len(want) && lines[0] != "" // An empty file has one empty line.
	})
	if got := lockLines(c); !slices.Equal(got, want) {
		c.T.Errorf("%q has happened, wanted %q", got, want)
	}
}

// TestCluster is the life of two nodes: the program of the one that ends runs on the other, never on both.
func TestCluster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.Start(0)
	c.Start(1)
	master := c.AwaitAgreement(0, 1)
	if want := "127.0.0.1:" + c.Nodes[0].Port; master != want && master != "127.0.0.1:"+c.Nodes[1].Port {
		t.Errorf("Master is %s", master)
	}
	c.Until("the program runs", func() bool { return strings.HasPrefix(c.Shared.Read("lock"), "start node") })
	first := 0
	if lockLines(c)[0] == "start node2" {
		first = 1
	}
	second := 1 - first
	name := func(i int) string { return fmt.Sprintf("node%d", i+1) }

	c.Nodes[first].Stop()
	awaitLockLines(c, "start "+name(first), "stop "+name(first), "start "+name(second))
	c.AwaitAgreement(second)
	var why struct {
		Text string `xmlrpc:"text"`
	}
	if err := c.Nodes[second].Call(&why, "ops.why", name(first)); err != nil || !strings.Contains(why.Text, "it was shut down by a signal") {
		t.Errorf("%v: the reason is not in %q", err, why.Text)
	}

	c.Start(first)
	c.AwaitAgreement(0, 1)
	log := c.Nodes[second].Read("log")
	c.Nodes[first].Cmd.Process.Signal(syscall.SIGHUP) // nothing runs there
	c.Nodes[first].AwaitLog("supervisord started with pid", 3)
	c.AwaitAgreement(0, 1)
	if after := c.Nodes[second].Read("log"); len(after) <= len(log) {
		t.Error("the other node has not noticed the restart")
	}
	awaitLockLines(c, "start "+name(first), "stop "+name(first), "start "+name(second))

	c.Nodes[second].Cmd.Process.Signal(syscall.SIGHUP) // the program runs there
	c.Nodes[second].AwaitLog("supervisord started with pid", 2)
	awaitLockLines(c, "start "+name(first), "stop "+name(first), "start "+name(second), "stop "+name(second), "start "+name(first))
	c.AwaitAgreement(0, 1)
	c.Nodes[second].Stop()
	c.Nodes[first].Stop()
	awaitLockLines(c, "start "+name(first), "stop "+name(first), "start "+name(second), "stop "+name(second), "start "+name(first), "stop "+name(first))
}

// TestClusterEnds checks that the end and the restart of the cluster reach the daemons.
func TestClusterEnds(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.Start(0)
	c.Start(1)
	c.AwaitAgreement(0, 1)
	starts := func(n int) {
		c.Until(fmt.Sprintf("the program has started %d times", n), func() bool { return strings.Count(c.Shared.Read("lock"), "start ") == n })
	}
	starts(1)
	var ok bool
	if err := c.Nodes[0].Call(&ok, "supvisors.restart"); err != nil {
		t.Fatal(err)
	}
	for _, node := range c.Nodes {
		node.AwaitLog("supervisord started with pid", 2)
	}
	c.AwaitAgreement(0, 1)
	starts(2)
	if err := c.Nodes[1].Call(&ok, "supvisors.shutdown"); err != nil {
		t.Fatal(err)
	}
	for _, node := range c.Nodes {
		if code := node.Wait(); code != 0 {
			t.Errorf("exit status %d: %s", code, node.Stderr())
		}
		node.CheckClean()
	}
	got := lockLines(c)
	for i, line := range got {
		if what := []string{"start ", "stop "}[i%2]; !strings.HasPrefix(line, what) {
			t.Errorf("%q: not one after the other", got)
		}
	}
	if len(got) != 4 {
		t.Errorf("%q, wanted two lives", got)
	}
}

// Nodes that do not know each other meet in a multicast group, and a user ends their synchronization.
func TestDiscovery(t *testing.T) {
	t.Parallel()
	c := daemontest.NewCluster(t, 3)
	group := "239.66.55.44:" + c.Shared.Port
	for _, node := range c.Nodes {
		node.Write("conf", basics+"[rpcinterface:supvisors]\nmulticast_group="+group+"\nmulticast_interface=127.0.0.1\nmulticast_ttl=0\nsynchro_options=USER\n"+
			"cluster_secret=s\n")
	}
	for i := range c.Nodes {
		c.Start(i)
	}
	var instances []struct {
		State string `xmlrpc:"statename"`
	}
	for _, node := range c.Nodes {
		c.Until("all nodes are discovered", func() bool {
			n := 0
			if err := node.Call(&instances, "supvisors.get_all_instances_info"); err != nil {
				t.Fatal(err)
			}
			for _, i := range instances {
				if i.State == "RUNNING" {
					n++
				}
			}
			return n == 3
		})
	}
	if err := c.Nodes[0].Call(nil, "supvisors.end_sync", ""); err != nil {
		t.Fatal(err)
	}
	c.AwaitAgreement(0, 1, 2)
	for _, node := range c.Nodes {
		node.Stop()
	}
}

// The arguments with which a program was started on one node are those of a plain start on another one.
func TestSharedArguments(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	for i := range c.Nodes {
		c.Start(i)
	}
	c.AwaitAgreement(0, 1)
	stop := func() {
		t.Helper()
		if err := c.Nodes[0].Call(nil, "supvisors.stop_process", "app:only", true); err != nil {
			t.Fatal(err)
		}
	}
	stop()
	if err := c.Nodes[0].Call(nil, "supvisors.start_args", "app:only", "-x", true); err != nil {
		t.Fatal(err)
	}
	stop()
	var info struct {
		Args string `xmlrpc:"extra_args"`
	}
	c.Until("the other node has the arguments", func() bool {
		return c.Nodes[1].Call(&info, "supvisors.get_local_process_info", "app:only") == nil && info.Args == "-x"
	})
	if err := c.Nodes[1].Call(nil, "supervisor.startProcess", "app:only", true); err != nil {
		t.Fatal(err)
	}
	var processes []struct {
		Args        string   `xmlrpc:"extra_args"`
		Identifiers []string `xmlrpc:"identifiers"`
	}
	if err := c.Nodes[1].Call(&processes, "supvisors.get_process_info", "app:only"); err != nil || len(processes) != 1 || processes[0].Args != "-x" {
		t.Errorf("%+v, %v", processes, err)
	}
	for _, node := range c.Nodes {
		node.Stop()
	}
}
