package e2e

import (
	"strings"
	"testing"
)

const poolPrograms = `
[program:worker]
command=sleep 1000
process_name=worker_%(process_num)d
numprocs=4
autostart=false
startsecs=0
[program:report]
command=true
schedule=0 0 29 2 *
[group:pool]
programs=worker,report
[program:colours]
command=sh -c 'printf "\033[31mred\033[2J\033[0m\n"; exec sleep 1000'
autostart=false
startsecs=0
` + "[program:odd\x1bname]\ncommand=sleep 1000\nstartsecs=0\n"

func TestShellOnSeveralNodes(t *testing.T) {
	t.Parallel()
	control := buildControl(t)
	c := newShopCluster(t)
	for _, node := range c.Nodes {
		node.Write("conf", node.Read("conf")+poolPrograms)
	}
	c.Start(0)
	c.Start(1)
	here, there := shell{Host: c.Nodes[1].Host, control: control}, c.Nodes[0].Host
	c.Until("the shop runs", func() bool { return pidOf(here.Host, "shop:web") != 0 })
	c.AwaitAgreement(0, 1)

	t.Log("all_start obeys --nodes, and control characters survive the way between nodes")
	here.says("all_start --nodes node1 colours", 0, "colours started on")
	c.Until("colours has written", func() bool {
		var text string
		return there.Call(&text, "supervisor.readProcessStdoutLog", "colours", 0, 0) == nil && text != ""
	})
	if pid := pidOf(here.Host, "colours"); pid != 0 {
		t.Errorf("colours runs on node2 with pid %d, want it only on node1", pid)
	}
	here.says("tail --nodes node1 colours", 0, "node1 \x1b[31mred\x1b[0m\n")
	for _, line := range []string{"status", "status --nodes all", "status -o wide --nodes all"} {
		here.says(line, 3, `odd\x1bname`)
		if got := here.Read("shell"); strings.ContainsAny(got, "\x1b\uFFFD") {
			t.Errorf("%s: got %q, want only escaped names", line, got)
		}
	}

	t.Log("update_numprocs changes each node, and start_process starts only the missing processes")
	here.says("update_numprocs worker 5 --nodes all", 0, "node1 worker numprocs updated", "node2 worker numprocs updated")
	if pid := pidOf(there, "pool:worker_4"); pid != 0 {
		t.Errorf("the new process runs with pid %d, want it stopped", pid)
	}
	here.says("start_process LOCAL pool:worker_0", 0, "pool:worker_0 started: True")
	c.Until("the node lists the pid", func() bool { return pidOf(here.Host, "pool:worker_0") != 0 })
	first := pidOf(here.Host, "pool:worker_0")
	here.says("start_process LOCAL pool:*", 0, "pool:report: skipped", "pool:worker_1 started", "pool:worker_4 started")
	if pid := pidOf(here.Host, "pool:worker_0"); pid != first {
		t.Errorf("the pid of the running process went from %d to %d", first, pid)
	}
	here.says("start_process LOCAL pool:*", 1, "ALREADY_STARTED")

	t.Log("a rolling restart ends at the first node that fails")
	here.says("restart --rolling --nodes all nothing", 1, "node1 nothing: ERROR")
	if got := here.Read("shell"); strings.Contains(got, "node2") {
		t.Errorf("got %q, want no action on node2", got)
	}
	for _, node := range c.Nodes {
		node.Stop()
	}
}
