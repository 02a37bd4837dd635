package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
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
	c := startReplicaCluster(b, apps)
	defer c.kill()
	observer, victim := c.followers[0], c.followers[1]
	lost := len(replicaPIDs(b, victim))

	before := processorTime(b, c.master.pid)
	<-time.After(watched)
	rested := processorTime(b, c.master.pid)
	b.ReportMetric(1000*(rested-before).Seconds()/watched.Seconds(), "rest-cpu-ms/s")

	starts, lostAt := c.countStarts(), time.Now()
	victim.daemon.Kill()
	victim.daemon.KillAll()
	c.awaitStarts(starts + lost)
	b.ReportMetric(c.statTally().ModTime().Sub(lostAt).Seconds(), "failover-s")
	b.ReportMetric(1000*(c.awaitIdleMaster()-rested).Seconds(), "failover-cpu-ms")
	c.checkRunning(observer, 2)
}

// BenchmarkAppsAfterIncident measures the Master's CPU time for one call of ops.apps on another of three nodes, after
// one of the Master's replicas was killed and has started again. Each application has 10 replicas. The most costly call
// is reported beside the median, because a call checks the configuration if the last check is 15 s old.
//
//	make build && go test -run '^$' -bench AppsAfterIncident/replicas=800 -benchtime 9x ./test/bench
func BenchmarkAppsAfterIncident(b *testing.B) {
	for _, replicas := range []int{80, 800} {
		b.Run(fmt.Sprint("replicas=", replicas), func(b *testing.B) {
			c := startReplicaCluster(b, replicas/replicasPerApp)
			defer c.kill()
			var used []time.Duration
			for b.Loop() {
				// Each incident hits another replica, so that no crash loop delays a start.
				starts, pids := c.countStarts(), replicaPIDs(b, c.master)
				if err := syscall.Kill(pids[len(used)%len(pids)], syscall.SIGKILL); err != nil {
					b.Fatal(err)
				}
				c.awaitStarts(starts + 1)
				c.awaitIdleMaster()
				before := processorTime(b, c.master.pid)
				c.checkRunning(c.followers[0], 3)
				<-time.After(300 * time.Millisecond) // The call may have begun a garbage collection.
				used = append(used, processorTime(b, c.master.pid)-before)
			}
			slices.Sort(used)
			b.ReportMetric(1000*used[len(used)/2].Seconds(), "median-cpu-ms")
			b.ReportMetric(1000*slices.Max(used).Seconds(), "max-cpu-ms")
			b.ReportMetric(0, "ns/op") // An iteration mostly waits.
		})
	}
}

const replicasPerApp = 10

// A replicaCluster is three nodes with many replicas. A benchmark can wait for it without a request to any node, which
// would count as the Master's work: even a follower asks the Master for the problems of the cluster.
type replicaCluster struct {
	b         *testing.B
	master    clusterNode
	followers []clusterNode
	replicas  int
	// tally is a file to which each replica appends one byte when it is ready.
	tally string
}

// startReplicaCluster returns a cluster in which all replicas of the applications run, and which is at rest.
func startReplicaCluster(b *testing.B, apps int) *replicaCluster {
	c := &replicaCluster{b: b, replicas: apps * replicasPerApp, tally: filepath.Join(b.TempDir(), "tally")}
	// Statistics are off, because they cost time for each process, whether or not it is a replica.
	sections := "stats_enabled=OFF\n"
	for i := range apps {
		program := replicatedProgram(fmt.Sprint("app", i), replicasPerApp)
		sections += strings.Replace(program, "echo ready;", "echo ready; echo >>"+c.tally+";", 1)
	}
	c.master, c.followers = findMaster(b, startCluster(b, 3, func(int) string { return sections }))
	awaitReplicas(b, c.followers[0], c.replicas, 3)
	// A slow start makes programs degraded, and the nodes store their recovery 20 s after it.
	<-time.After(25 * time.Second)
	return c
}

func (c *replicaCluster) statTally() os.FileInfo {
	info, err := os.Stat(c.tally)
	if err != nil {
		c.b.Fatal(err)
	}
	return info
}

// countStarts returns how often a replica has become ready.
func (c *replicaCluster) countStarts() int { return int(c.statTally().Size()) }

func (c *replicaCluster) awaitStarts(count int) {
	c.master.daemon.Until(fmt.Sprint(count, " replicas have started"), func() bool { return c.countStarts() >= count })
}

// awaitIdleMaster waits for a second in which the Master is nearly idle, and returns its CPU time before that second.
func (c *replicaCluster) awaitIdleMaster() (used time.Duration) {
	c.master.daemon.Until("the Master is idle", func() bool {
		used = processorTime(c.b, c.master.pid)
		<-time.After(time.Second)
		return processorTime(c.b, c.master.pid)-used < 20*time.Millisecond
	})
	return used
}

// checkRunning calls ops.apps once, and ends the benchmark unless all replicas run on the given number of nodes.
func (c *replicaCluster) checkRunning(observer clusterNode, nodes int) {
	if running, holders := countReplicas(c.b, observer); running != c.replicas || holders != nodes {
		c.b.Fatalf("%d replicas run on %d nodes, want %d on %d", running, holders, c.replicas, nodes)
	}
}

// kill ends the nodes at once, because an orderly shutdown would move all replicas to the last node.
func (c *replicaCluster) kill() {
	nodes := append([]clusterNode{c.master}, c.followers...)
	for _, node := range nodes {
		node.daemon.Kill()
	}
	for _, node := range nodes {
		node.daemon.KillAll()
	}
}

// replicaPIDs returns the process IDs of the replicas that run on a node, in the order of their names.
func replicaPIDs(b *testing.B, node clusterNode) (pids []int) {
	var processes []struct {
		PID int `xmlrpc:"pid"`
	}
	if err := node.client.Call(b.Context(), "supervisor.getAllProcessInfo", &processes); err != nil {
		b.Fatal(err)
	}
	for _, p := range processes {
		if p.PID > 0 {
			pids = append(pids, p.PID)
		}
	}
	return pids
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
