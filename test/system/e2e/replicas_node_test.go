package e2e

import (
	"strings"
	"testing"
)

// This file tests what the commands for one node do to replicas.

func TestStopAllOfLimitedUserSparesClusterJob(t *testing.T) {
	t.Parallel()
	pair := startPair(t, commandedCluster, portLogins+userSections+commandedShop, commandedShop)
	defer pair.Stop()
	c := newReplicaClient(t, pair.Nodes[0].Host)
	asNora := "-s " + c.URL() + " -u nora -p pw "
	const refusal = `shop:report_0 requires access to all of its nodes.*no access to the node node2`

	c.want(asNora+"stop all", 1, `shop:plain: stopped.*`+refusal)
	for method, name := range map[string]string{"supervisor.stopProcessGroup": "shop", "supervisor.stopProcess": "shop:*"} {
		if err := dial(t, c.URL(), "nora", "pw").Call(t.Context(), method, nil, name); err != nil {
			t.Errorf("%s: %v", method, err)
		}
	}
	c.want("apps", 0, `report_0 +\S+ +STOPPED +it waits for its next scheduled run\n`)
	c.want("stop all", 0, ``)
	c.want(asNora+"start all", 1, `shop:plain: started.*`+refusal)
	c.await("apps", `report_0 +\S+ +STOPPED +it was stopped by`)
}

func TestLimitedUserCannotStopQuorumJob(t *testing.T) {
	t.Parallel()
	const programs = "[program:shop]\ncommand=cat\nreplicas=1\n[program:report]\ncommand=true\nschedule=0 3 29 2 *\n"
	pair := startPairWithRules(t,
		`<root><application name="report"><partition_policy>QUORUM</partition_policy></application></root>`,
		commandedCluster, portLogins+userSections+programs, programs)
	defer pair.Stop()
	c := newReplicaClient(t, pair.Nodes[0].Host)
	asNora := "-s " + c.URL() + " -u nora -p pw "

	for _, command := range []string{"stop all", "stop report", "stop_process report", "stop_application report"} {
		c.want(asNora+command, 1, `no access to the node node2`)
	}
}

func TestStartAllLeavesReplicasOfOtherNodesStopped(t *testing.T) {
	t.Parallel()
	c := newReplicaHosts(t, 2)
	for i, node := range c.Nodes {
		node.Write("rules.xml", `<root><application name="db"><start_sequence>1</start_sequence><programs>
			<program name="db"><start_sequence>1</start_sequence></program></programs></application></root>`)
		c.configure(i, replicated("agent", "all")+"[program:db]\ncommand=cat\nautostart=false\nstartsecs=0\n")
		node.Write("conf", node.Read("conf")+"rules_files=@DIR@/rules.xml\n")
		c.Start(i)
	}
	c.awaitRunning("agent@1 agent@2 db@1")
	c.run(1, 0, "stop", "agent")
	c.run(1, 0, "start", "all")
	c.awaitRunning("agent@2 db@1")
	if output := c.run(1, 0, "restart", "all"); strings.Count(output, "db: skipped") != 1 {
		t.Errorf("restart all should skip db once:\n%s", output)
	}
	c.Stop()
}

func TestDisableWithoutReplicasSurvivesRestart(t *testing.T) {
	t.Parallel()
	pair := startPair(t, "disabilities_file=@DIR@/disabled.json\n", replicated("web", "0"), replicated("shop", "1"))
	defer pair.Stop()
	c := newReplicaClient(t, pair.Nodes[0].Host)
	c.await("disable web", `disabled`)
	pair.Nodes[0].Stop()
	pair.Start(0)
	c.await("apps", `shop: ok.*web: stopped`)
	c.want("scale web=1", 1, `disabled`)
}

func TestCommandsFindReplicaOnDrainedNode(t *testing.T) {
	t.Parallel()
	pair := startPair(t, commandedCluster, commandedAgent, commandedAgent+replicated("shop", "1"))
	defer pair.Stop()
	c := newReplicaClient(t, pair.Nodes[0].Host)
	c.await("apps", `agent: 2 of 2`)
	c.want("drain node2", 1, `agent: ERROR \(stays`)
	c.await("apps agent", `1 of 1 running.*node2 +RUNNING .*drained`)
	c.want("signal CONT agent", 0, `agent on node2: signalled`)
	c.want("restart agent", 1, `agent on node1: started\nagent on node2: ERROR .*node2 is drained`)
	c.want("stop agent --nodes node2", 0, `agent on node2: stopped`)
	c.await("status agent", `^agent +RUNNING[^\n]*\n$`)
}

func TestUpdateOfCountClaimsNoStop(t *testing.T) {
	t.Parallel()
	hosts := newReplicaHosts(t, 1)
	hosts.startAll(replicated("shop", "1"))
	defer hosts.Stop()
	c := newReplicaClient(t, hosts.Nodes[0].Host)
	hosts.configure(0, replicated("shop", "2"))
	c.want("update", 0, `^shop: updated process group\n$`)
	hosts.awaitRunning("shop_0@1 shop_1@1")
	hosts.configure(0, replicated("shop", "2")+"environment=A=1\n")
	c.want("update", 0, `^shop: stopped\nshop: updated process group\n$`)
}

// TestFatalReplicaRestsOnDistrustingNode fails a replica over to a node that has ignored the record of its start.
func TestFatalReplicaRestsOnDistrustingNode(t *testing.T) {
	t.Parallel()
	hosts := newReplicaHosts(t, 2)
	shop := replicated("shop", "1") + "startretries=0\n"
	hosts.configure(0, shop)
	hosts.configure(1, members)
	hosts.Start(0)
	hosts.Start(1)
	defer hosts.Stop()
	c := newReplicaClient(t, hosts.Nodes[0].Host)
	c.want("restart shop", 1, `the change applies`)
	hosts.configure(1, members+strings.Replace(shop, "@SELF@", "@DIR@/missing", 1))
	hosts.run(1, 0, "update")
	c.await("disable shop", `disabled`)
	c.Until("the Master has given up", func() bool {
		output, _ := c.run("apps", "")
		return strings.Contains(output, "it has failed on node2")
	})
}
