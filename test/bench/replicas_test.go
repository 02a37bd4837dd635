package bench

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

// replicatedProgram returns the section of a program whose replicas are ready 0.2 s after their start.
func replicatedProgram(name string, replicas int) string {
	return fmt.Sprintf(`[program:%s]
command=sh -c "sleep 0.2; echo ready; exec sleep 3600"
ready_check=log:ready
stopasgroup=true
redirect_stderr=true
replicas=%d
`, name, replicas)
}

// BenchmarkScale measures how long three nodes take to scale a program from 3 to 30 RUNNING replicas.
//
//	make build && go test -run '^$' -bench 'Scale$' -benchtime 10x ./test/bench
func BenchmarkScale(b *testing.B) {
	_, followers := findMaster(b, startCluster(b, 3, func(int) string { return replicatedProgram("web", 3) }))
	node := followers[0]
	scale := func(count int) {
		options := rpc.Map{{Name: "counts", Value: []string{fmt.Sprint("web=", count)}}}
		if err := node.client.Call(b.Context(), "ops.scale", nil, options); err != nil {
			b.Fatal(err)
		}
	}
	awaitReplicas(b, node, 3, 3)
	for b.Loop() {
		scale(30)
		b.StopTimer()
		if running, _ := countReplicas(b, node); running != 30 {
			b.Fatalf("%d replicas are RUNNING after the scale, want 30", running)
		}
		scale(3)
		b.StartTimer()
	}
}

// BenchmarkReplicaFailover measures the Master's CPU time at rest, and for the loss of another of three nodes. Each
// application has 10 replicas. The time of the failover includes that for starting the Master's own share of them.
//
//	make build && go test -run '^$' -bench ReplicaFailover -benchtime 1x ./test/bench
func BenchmarkReplicaFailover(b *testing.B) {
	for _, apps := range []int{20, 200} {
		b.Run(fmt.Sprint("apps=", apps), func(b *testing.B) {
			for b.Loop() {
				measureFailover(b, apps)
			}
		})
	}
}

func measureFailover(b *testing.B, apps int) {
	const replicas = 10
	// Statistics are off, because they cost time for each process, whether or not it is a replica.
	sections := []string{"stats_enabled=OFF\n"}
	for i := range apps {
		sections = append(sections, replicatedProgram(fmt.Sprint("app", i), replicas))
	}
	master, followers := findMaster(b, startCluster(b, 3, func(int) string { return strings.Join(sections, "") }))
	// The benchmark asks a follower for the state, so that its requests do not count as the Master's work.
	observer, victim := followers[0], followers[1]
	awaitReplicas(b, observer, apps*replicas, 3)
	// A slow start makes programs degraded, and the nodes store their recovery 20 s after it.
	<-time.After(25 * time.Second)

	before := processorTime(b, master.pid)
	<-time.After(watched)
	rested := processorTime(b, master.pid)
	b.ReportMetric(1000*(rested-before).Seconds()/watched.Seconds(), "rest-cpu-ms/s")

	lostAt := time.Now()
	victim.daemon.Kill()
	victim.daemon.KillAll()
	awaitReplicas(b, observer, apps*replicas, 2)
	b.ReportMetric(1000*(processorTime(b, master.pid)-rested).Seconds(), "failover-cpu-ms")
	b.ReportMetric(time.Since(lostAt).Seconds(), "failover-s")

	// An orderly shutdown would move all replicas to the last node.
	for _, node := range []clusterNode{observer, master} {
		node.daemon.Kill()
	}
	observer.daemon.KillAll()
	master.daemon.KillAll()
}

// findMaster separates the Master from the other nodes.
func findMaster(b *testing.B, nodes []clusterNode) (master clusterNode, followers []clusterNode) {
	var state struct {
		Master string `xmlrpc:"master_identifier"`
	}
	if err := nodes[0].client.Call(b.Context(), "supvisors.get_supvisors_state", &state); err != nil {
		b.Fatal(err)
	}
	i := slices.IndexFunc(nodes, func(n clusterNode) bool { return strings.HasSuffix(state.Master, ":"+n.daemon.Port) })
	if i < 0 {
		b.Fatalf("the Master %q is none of the nodes", state.Master)
	}
	return nodes[i], slices.Concat(nodes[:i], nodes[i+1:])
}

// countReplicas returns the number of RUNNING replicas that a node sees, and the number of nodes that hold them.
func countReplicas(b *testing.B, node clusterNode) (running, holders int) {
	var apps []ops.App
	if err := node.client.Call(b.Context(), "ops.apps", &apps); err != nil {
		b.Fatal(err)
	}
	isHolder := map[string]bool{}
	for _, app := range apps {
		for _, program := range app.Programs {
			for _, replica := range program.Replicas {
				if replica.State == "RUNNING" {
					running++
					isHolder[replica.Node] = true
				}
			}
		}
	}
	return running, len(isHolder)
}

// awaitReplicas waits until countReplicas returns the given numbers. It asks seldom, because the response is large.
func awaitReplicas(b *testing.B, node clusterNode, running, holders int) {
	node.daemon.Until(fmt.Sprintf("%d replicas run on %d nodes", running, holders), func() bool {
		<-time.After(time.Second / 4)
		gotRunning, gotHolders := countReplicas(b, node)
		return gotRunning == running && gotHolders == holders
	})
}
