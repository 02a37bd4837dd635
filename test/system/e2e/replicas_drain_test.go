package e2e

import (
	"strings"
	"testing"
)

func TestDrainMovesReplicas(t *testing.T) {
	t.Parallel()
	c := newReplicaHosts(t, 2)
	c.startAll(replicated("web", "0") + replicated("agent", "all"))
	c.awaitRunning("agent@1 agent@2")
	c.run(0, 0, "scale", "web:web=3")
	has(t, "drain", c.run(1, 0, "drain", "node1"), "web:web_0: moves to node2", "web:web_2: moves to node2",
		"web:web_0: moved to node2", "web:web_2: moved to node2", "node1: drained")
	c.awaitRunning("agent@2 web_0@2 web_1@2 web_2@2")
	has(t, "drain of the last node", c.run(0, 1, "drain", "node2"), "web:web_1: ERROR (stays: ", "node1: it is DRAINING",
		"agent: ERROR (stays: it has replicas=all")
	c.run(0, 0, "undrain", "node2")
	c.run(1, 0, "undrain", "node1")
	has(t, "status after undrain", c.run(0, 0, "status"), "agent", "RUNNING")

	c.run(1, 0, "stop", "all") // It leaves the agent of the other node alone.
	c.awaitRunning("agent@1")
	c.run(1, 0, "stop", "agent")
	c.awaitRunning("")
	c.Stop()
}

func TestDrainStopsAfterFailedMove(t *testing.T) {
	t.Parallel()
	c := newReplicaHosts(t, 2)
	c.startAll("")
	web := replicated("web", "2") + "startretries=0\n"
	c.configure(0, web)
	c.run(0, 0, "update")
	c.awaitRunning("web_0@1 web_1@1")
	c.configure(1, strings.Replace(web, "@SELF@", "@DIR@/missing", 1))
	c.run(1, 0, "update")
	c.run(1, 0, "scale", "web:web=2") // Its end shows that the first node knows the second one's program.
	has(t, "drain", c.run(0, 1, "drain", "node1"), "web:web_1: ERROR (it has failed on node2",
		"web:web_0: ERROR (stays: another replica")
	c.awaitRunning("web_0@1")
	c.Stop()
}

// TestReplicasAmongDistrustedPeers uses nodes that have users but no cluster secret.
func TestReplicasAmongDistrustedPeers(t *testing.T) {
	t.Parallel()
	c := newReplicaHosts(t, 3)
	c.startAll(members + replicated("web", "3"))
	c.awaitRunning("web_0@1 web_1@2 web_2@3")
	c.configure(1, members+replicated("web", "2"))
	c.run(1, 0, "update")
	c.awaitRunning("web_0@1 web_1@2")
	c.Nodes[0].Stop()
	c.awaitRunning("web_0@3 web_1@2")
	c.Nodes[1].Stop()
	c.Nodes[2].Stop()
}
