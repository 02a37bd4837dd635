package e2e

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// commandedShop has replicas, a job and an ordinary program in one group. Each run of the job adds a line to a file.
	commandedShop = `[group:shop]
programs=web,report,plain
[program:web]
command=sh -c "trap '' USR1; echo hello from %(process_num)d; exec cat"
replicas=2
max_per_node=2
startsecs=0
[program:report]
command=sh -c "echo run >>@DIR@/runs; exec sleep 1000"
replicas=1
schedule=0 0 29 2 *
startsecs=0
[program:plain]
command=cat
startsecs=0
`
	commandedAgent = "[program:agent]\ncommand=cat\nreplicas=all\nstartsecs=0\n"
	// The node of the job is the only voter, so that a busy machine cannot cost it the majority.
	commandedCluster = "cluster_secret=0123456789abcdef\ncore_identifiers=node2\n"
)

// replicaClient runs supervisorctl on the Unix socket of a host, unless a command line names another server.
type replicaClient struct {
	*daemontest.Host
	binary string
}

// newReplicaClient returns a client once all replicas are RUNNING.
func newReplicaClient(t *testing.T, h *daemontest.Host) replicaClient {
	t.Helper()
	dir := t.TempDir()
	buildtest.Programs(t, dir, "supervisorctl")
	c := replicaClient{Host: h, binary: filepath.Join(dir, "supervisorctl")}
	c.await("apps", `shop: ok`)
	return c
}

func (c replicaClient) run(line, input string) (output string, status int) {
	ctx, cancel := context.WithTimeout(c.T.Context(), c.Timeout)
	defer cancel()
	args := strings.Fields(line)
	if !slices.Contains(args, "-s") {
		args = append([]string{"-s", "unix://" + c.Path("sock")}, args...)
	}
	cmd := exec.CommandContext(ctx, c.binary, args...)
	cmd.Stdin = strings.NewReader(input)
	text, _ := cmd.CombinedOutput() // The exit status shows any failure.
	return string(text), cmd.ProcessState.ExitCode()
}

// want checks the exit status of a command, and that its output matches a regular expression.
func (c replicaClient) want(line string, status int, pattern string) string {
	c.T.Helper()
	output, got := c.run(line, "")
	if got != status || !regexp.MustCompile("(?s)"+pattern).MatchString(output) {
		c.T.Errorf("%s: status %d and output\n%swant status %d and %q", line, got, output, status, pattern)
	}
	return output
}

// await repeats a command until it succeeds with output that matches a regular expression.
func (c replicaClient) await(line, pattern string) {
	c.T.Helper()
	c.Until(fmt.Sprintf("%s prints %q", line, pattern), func() bool {
		output, status := c.run(line, "")
		return status == 0 && regexp.MustCompile("(?s)"+pattern).MatchString(output)
	})
}

// checkEverydayCommands uses the replicas of commandedShop, which run on holder.
func (c replicaClient) checkEverydayCommands(holder *daemontest.Host) {
	c.want("apps shop", 0, `^shop: ok\n  report: job\n    report_0 [^\n]*\n  web: 2 of 2 running\n    web_0 .*RUNNING  pid`)
	c.want("status shop:web", 0, `^shop:web_0 +RUNNING +pid .*\nshop:web_1 +RUNNING`)
	c.want("status -o wide shop:web", 0, `DESCRIPTION\n\S+ +shop:web_0 +RUNNING .*shop:web_1 +RUNNING`)
	c.await("tail shop:web", `==> shop:web_0 <==\nhello from 0\n.*==> shop:web_1 <==\nhello from 1`)
	c.want("logs shop:web !shop:web_0", 0, `^[^\n]*hello from 1\n$`)
	c.run("fg shop:web_1", "typed\n")
	c.await("tail shop:web_1", `typed`)
	c.want("clear shop:web", 0, `^shop:web_0: cleared\nshop:web_1: cleared\n$`)
	c.want("signal USR1 shop:web_1", 0, `^shop:web_1: signalled\n$`)
	c.want("start shop:web_0", 0, `^shop:web_0: ERROR \(already started\)\n$`)

	for _, line := range []string{"restart shop:web", "restart shop:w*", "restart --rolling shop:web"} {
		before := c.want("pid shop:web_1", 0, `^[1-9]`)
		c.want(line, 0, `^shop:web_0: stopped\nshop:web_0: started\nshop:web_1: stopped\nshop:web_1: started\n$`)
		if c.want("pid shop:web_1", 0, `^[1-9]`) == before {
			c.T.Errorf("%s has kept the process %s", line, before)
		}
	}
	c.want("stop shop:*", 0, `shop:report_0: stopped\nshop:web_0: stopped\nshop:web_1: stopped\n$`)
	c.want("apps shop", 0, `^shop: stopped`)
	c.want("why shop:web_0", 0, `^shop:web_0 is STOPPED.*it was stopped by`)
	c.want("start shop:*", 0, `shop:report_0: schedule resumed\nshop:web_0: started\nshop:web_1: started\n$`)
	c.want("restart --rolling shop:*", 0, `^shop:report_0: schedule resumed\nshop:web_0: stopped\n`)
	if runs := holder.Read("runs"); runs != "" {
		c.T.Errorf("a command for the group has run the job: %q", runs)
	}
	c.want("start shop:report", 0, `^shop:report_0: started\n$`)
	c.Until("the job has run once", func() bool { return holder.Read("runs") == "run\n" })
	c.await("status shop:report", `RUNNING`)
	c.want("start shop:report", 0, `already started`)
	c.want("restart shop:report", 0, `^shop:report_0: stopped\nshop:report_0: started\n$`)
	c.Until("the job has run twice", func() bool { return holder.Read("runs") == "run\nrun\n" })
	c.want("stop shop:report", 0, `^shop:report_0: stopped\n$`)

	c.want("scale shop:web=many", 2, `^scale: "shop:web=many" is invalid`)
	c.want("scale shop:nothing=1", 1, `^scale: shop:nothing is not a program with replicas\n$`)
	c.want("scale shop:web=0 -o json", 0, `"name": "shop:web", "before": 2, "count": 0`)
	c.want("status shop:web", 0, `^shop:web has no replicas\n$`)
	c.want("scale shop:web=default", 0, `^shop:web: scaled from 0 to 2\n$`)
	c.want("history shop:web", 0, `ops.scale shop:web by`)
	c.want("rebalance", 0, `^No replica needs to move`)
	c.want("completion words -s unix://"+c.Path("sock")+" scale s", 0, `^shop:web=\n$`)
}

func TestReplicaCommandsStandalone(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+commandedShop)
	defer h.Start().Stop()
	c := newReplicaClient(t, h)
	c.checkEverydayCommands(h)

	c.want("pid shop:*", 7, `^[1-9]\d*\n0\n.*[1-9]\d*\n[1-9]\d*\n$`)
	c.want("tail shop:*", 0, `^==> shop:plain <==.*==> shop:web_1 <==`)
	c.want("avail", 0, `shop:web_1 +in use +auto`)
	for _, line := range []string{"restart all", "restart shop:*"} {
		c.want(line, 0, `^shop:plain: stopped\nshop:plain: started\nshop:report_0: schedule resumed\nshop:web_0: stopped\n`)
	}
	if slices.ContainsFunc(historyOf(h), func(r history.Record) bool { return r.Method == "supervisor.stopAllProcesses" }) {
		t.Error("restart all has stored a stop")
	}
	pid := c.want("pid shop:web_0", 0, `^[1-9]`)
	h.Write("conf", basics+strings.Replace(commandedShop, "replicas=2", "replicas=1", 1))
	c.want("update shop", 0, `shop: updated`)
	c.await("apps", `web: 1 of 1 running`)
	c.want("pid shop:web", 0, "^"+pid+"$")
}

// TestReplicaCommandsOnOtherNode talks to a node whose configuration lacks the group.
func TestReplicaCommandsOnOtherNode(t *testing.T) {
	t.Parallel()
	onlyReplicas := strings.Replace(commandedShop, ",plain", "", 1)
	pair := startPair(t, commandedCluster, commandedAgent, commandedAgent+onlyReplicas)
	defer pair.Stop()
	c, holder := newReplicaClient(t, pair.Nodes[0].Host), pair.Nodes[1].Host
	c.checkEverydayCommands(holder)

	c.want("status", 0, `^agent +RUNNING[^\n]*\n$`)
	c.want("stop shop:web_0 --nodes node1", 1, `not on this node`)
	c.want("stop agent --nodes node2", 0, `^node2 agent on node2: stopped\n$`)
	c.await("apps agent", `node1 +RUNNING.*node2 +STOPPED`)
	c.want("start agent", 0, `^agent on node1: ERROR \(already started\)\nagent on node2: started\n$`)
	c.want("restart all", 0, `^agent on node1: stopped\nagent on node1: started\n$`)

	c.want("stop_application shop", 0, `^shop stopped`)
	c.want("start_any_process CONFIG web", 0, `^shop:web_0 started\n$`)
	c.want("apps shop", 0, `web: 1 of 1 running`)
	c.want("start_application CONFIG shop", 0, `^shop started`)
	c.want("start_process CONFIG shop:report", 0, `started`)
	c.Until("the job has run a third time", func() bool { return holder.Read("runs") == "run\nrun\nrun\n" })
	c.want("all_start shop:web_0", 1, `use start shop:web_0`)
	c.want("update_numprocs web 3 --nodes node2", 1, `scale shop:web=3`)

	c.want("scale shop:web=3", 1, `^scale: shop:web has 2 of 3 replicas RUNNING \(web_2: .*max_per_node`)
	c.want("apps", 1, `shop: degraded.*web_2 +- +PENDING .*max_per_node`)
	c.want("status shop:web_2", 3, `^shop:web_2 +PENDING .*max_per_node`)
	c.want("why shop:web_2", 0, `^shop:web_2 is PENDING: .*max_per_node`)
	c.want("start shop:web_2", 7, `^shop:web_2: ERROR \(abnormal termination\)\n$`)
	shell{Host: c.Host, control: c.binary}.advises("start shop:web_2", 7, "shop:web_2: ", "max_per_node")
	c.want("pid shop:web_2", 7, `^0\n`)
	c.Until("both nodes list the same apps", func() bool {
		var here, there []ops.App
		c.MustCall(&here, "ops.apps")
		holder.MustCall(&there, "ops.apps")
		return reflect.DeepEqual(here, there)
	})
}

func TestAppsBeforeClusterHasFormed(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.Nodes[0].Write("conf", basics+"[rpcinterface:supvisors]\nsynchro_options=LIST\nsupvisors_list="+c.List()+"\n")
	c.Start(0)
	defer c.Nodes[0].Stop()
	if err := c.Nodes[0].Call(nil, "ops.apps"); codeOf(err) != rpc.BadSupvisorsState {
		t.Errorf("ops.apps: got %v, want BAD_SUPVISORS_STATE", err)
	}
}

func TestReplicaAuthorization(t *testing.T) {
	t.Parallel()
	const users = userSections + "[user:sam]\npassword=pw\nrole=operate\nprograms=shop:*\n" +
		"[user:pat]\npassword=pw\nrole=operate\nprograms=shop:*,!shop:web_0\n"
	pair := startPair(t, commandedCluster, portLogins+users+commandedAgent, commandedAgent+commandedShop)
	defer pair.Stop()
	c := newReplicaClient(t, pair.Nodes[0].Host)
	as := func(user, line string) string { return "-s " + c.URL() + " -u " + user + " -p pw " + line }

	c.want(as("sam", "apps"), 0, `^shop: ok`)
	for _, line := range []string{"apps agent", "scale agent=1", "rebalance agent", "stop agent"} {
		c.want(as("sam", line), 1, `this user has no access to agent`)
	}
	c.want(as("sam", "restart agent"), 1, `\Aagent: ERROR \(this user has no access to agent\)\s*\z`)
	c.want(as("rita", "scale shop:web=1"), 1, `role operate`)
	c.want(as("pat", "scale shop:web=1"), 1, `this user has no access to shop:\*`)
	for _, line := range []string{"scale shop:web=1", "rebalance", "stop shop:web", "restart shop:*", "stop agent"} {
		c.want(as("nora", line), 1, `no access to the node node2`)
	}
	for _, user := range []string{"nora", "pat"} {
		for _, method := range []string{"supervisor.startProcess", "supervisor.stopProcess", "supvisors.stop_process"} {
			err := dial(t, c.URL(), user, "pw").Call(t.Context(), method, nil, "shop:web")
			wantRefusal(t, method+" by "+user, codeOf(err), true)
		}
	}
	c.want("apps", 0, `agent: 2 of 2 running.*web: 2 of 2 running`)

	c.want(as("nora", "stop agent --nodes node1"), 0, `agent on node1: stopped`)
	c.want(as("pat", "stop shop:web"), 0, `^shop:web_1: stopped\n$`)
	c.want(as("sam", "scale shop:web=1"), 0, `scaled from 2 to 1`)
}
