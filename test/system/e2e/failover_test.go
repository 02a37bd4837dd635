package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// startPolicyCluster starts n nodes with the program db under a partition policy. The options complete its section.
func startPolicyCluster(t *testing.T, n int, policy, options string) *daemontest.Cluster {
	c := daemontest.NewCluster(t, n)
	var indexes []int
	for i, node := range c.Nodes {
		node.Write("rules.xml", `<root><application name="db"><start_sequence>1</start_sequence>
			<partition_policy>`+policy+`</partition_policy><programs><program name="db"><start_sequence>1</start_sequence>
			<running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program></programs></application></root>`)
		node.Write("conf", daemontest.BaseConfig+"[rpcinterface:supvisors]\n"+
			"supervisor.rpcinterface_factory=supvisors.plugin:make_supvisors_rpcinterface\nownership_lease=5\n"+
			"supvisors_list="+c.List()+"\nrules_files=@DIR@/rules.xml\nsynchro_options=STRICT,TIMEOUT\nsynchro_timeout=15\n"+
			"[program:db]\ndirectory=@DIR@\nautostart=false\nstartsecs=0\n"+options)
		c.Start(i)
		t.Cleanup(node.KillAll)
		indexes = append(indexes, i)
	}
	c.AwaitAgreement(indexes...)
	return c
}

// awaitAnswer waits until the result of a method contains all the texts.
func awaitAnswer(d *daemontest.Daemon, method string, args []any, texts ...string) {
	d.Until(fmt.Sprintf("%s says %q", method, texts), func() bool {
		var result any
		if d.Call(&result, method, args...) != nil {
			return false
		}
		for _, text := range texts {
			if !strings.Contains(fmt.Sprint(result), text) {
				return false
			}
		}
		return true
	})
}

func awaitDB(d *daemontest.Daemon, state string) {
	d.Until("db is "+state, func() bool {
		var info struct {
			State string `xmlrpc:"statename"`
		}
		return d.Call(&info, "supervisor.getProcessInfo", "db") == nil && info.State == state
	})
}

func TestTakeoverCheck(t *testing.T) {
	t.Parallel()
	c := startPolicyCluster(t, 3, "QUORUM", `command=sh -c "env > program.env; exec cat"
takeover_check=sh -c "env > check.env; test -e hang && exec sleep 600; echo lagging; test -e ready"
takeover_timeout=2
`)
	first, second, third := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	const failure = "takeover_check failed: exit status 1: lagging"
	awaitAnswer(first, "ops.doctor", nil, "failed on every node", "node2: "+failure)
	awaitAnswer(first, "ops.why", []any{"db"}, failure)

	second.Write("ready", "")
	awaitDB(second, "RUNNING")
	var owners []struct {
		Token int `xmlrpc:"token"`
	}
	second.MustCall(&owners, "ops.owners")

	first.Write("hang", "")
	third.Write("ready", "")
	second.Stop()
	awaitDB(third, "RUNNING")
	awaitAnswer(first, "supervisor.getProcessInfo", []any{"db"}, "timed out after 2 seconds")
	for _, file := range []string{"check.env", "program.env"} {
		for _, want := range []string{"SUPVISORS_LAST_OWNER=node2\n", fmt.Sprintf("SUPVISORS_LAST_TOKEN=%d\n", owners[0].Token)} {
			third.Until(file+" has "+want, func() bool { return strings.Contains(third.Read(file), want) })
		}
	}
}

func TestTakeoverCheckWithoutQuorum(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", daemontest.BaseConfig+"[program:db]\ncommand=cat\nstartsecs=0\ntakeover_check=false\n")
	const want = "takeover_check: it is ignored"
	if got := h.Run("check", "-c", h.Path("conf")); !strings.Contains(got.Stdout+got.Stderr, want) {
		t.Errorf("check prints %+v, want %q", got, want)
	}
	d := h.Start()
	awaitDB(d, "RUNNING")
	awaitAnswer(d, "ops.doctor", nil, "takeover_check is ignored")
	d.Stop()
}

func TestFatalProcessMovesOnce(t *testing.T) {
	t.Parallel()
	c := startPolicyCluster(t, 3, "QUORUM", `command=sh -c "test ! -e broken && exec cat"
restart_limit=1/600
`)
	for _, node := range c.Nodes {
		awaitDB(node, "RUNNING")
		c.AwaitAgreement(0, 1, 2)
		node.Write("broken", "")
		node.MustCall(nil, "supervisor.signalProcess", "db", "KILL")
	}
	awaitAnswer(c.Nodes[0], "ops.doctor", nil, "failed on every node", "node3: restart_limit")
	c.AwaitAgreement(0, 1, 2)
	for i, node := range c.Nodes {
		if got := strings.Count(node.Read("log"), "gave up: db"); got != 1 {
			t.Errorf("db has failed %d times on node%d, want 1", got, i+1)
		}
	}
}

func TestLosersOfStartLearnTheOwner(t *testing.T) {
	t.Parallel()
	c := startPolicyCluster(t, 3, "QUORUM", "command=cat\n")
	awaitDB(c.Nodes[0], "RUNNING")
	c.Nodes[0].MustCall(nil, "supervisor.stopProcess", "db")
	errs := make(chan error)
	for _, node := range c.Nodes {
		go func() { errs <- node.Call(nil, "supervisor.startProcess", "db") }()
	}
	losers := 0
	for range c.Nodes {
		if err := <-errs; err != nil {
			losers++
			if !strings.Contains(err.Error(), " owns it") {
				t.Errorf("a loser gets %q, want the name of the owner", err)
			}
		}
	}
	if losers != 2 {
		t.Errorf("%d starts have failed, want 2", losers)
	}
}

func TestFreezeSurvivesRestart(t *testing.T) {
	t.Parallel()
	c := startPolicyCluster(t, 2, "FREEZE", "command=cat\n")
	awaitDB(c.Nodes[0], "RUNNING")
	awaitAnswer(c.Nodes[1], "supvisors.get_process_info", []any{"db:db"}, "RUNNING")
	c.Nodes[1].Stop()
	c.Nodes[0].KillAll() // For node2, this is the same as a cut that begins while it is down.
	c.Start(1)
	c.Shared.Timeout *= 2 // The node first waits for synchro_timeout.
	c.AwaitAgreement(1)
	awaitAnswer(c.Nodes[1], "ops.why", []any{"db"}, "frozen: node1 is lost")
	if log := c.Nodes[1].Read("log"); strings.Contains(log, "spawned: 'db'") {
		t.Errorf("node2 has started a second copy:\n%s", log)
	}
	c.Start(0)
	awaitDB(c.Nodes[0], "RUNNING")
	c.Stop()
}

func TestStopOfJobBelongsToCluster(t *testing.T) {
	t.Parallel()
	c := startPolicyCluster(t, 3, "QUORUM", "command=true\n[program:job]\ncommand=true\nschedule=@every 100d\n[group:db]\nprograms=db,job\n")
	const stopped = "a user has paused the job in the whole cluster"
	c.Nodes[2].MustCall(nil, "supervisor.stopProcess", "db:job")
	for _, node := range c.Nodes {
		awaitAnswer(node, "ops.why", []any{"db:job"}, stopped)
	}
	c.Stop()
	for i := range c.Nodes {
		c.Start(i)
	}
	c.AwaitAgreement(0, 1, 2)
	for _, node := range c.Nodes {
		awaitAnswer(node, "supervisor.getProcessInfo", []any{"db:job"}, "Not started")
	}
	c.Nodes[1].MustCall(nil, "supervisor.startProcess", "db:job", false)
	for _, node := range c.Nodes {
		awaitAnswer(node, "supervisor.getProcessInfo", []any{"db:job"}, "next run")
	}
	c.Stop()
}
