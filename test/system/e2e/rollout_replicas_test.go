package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
	"github.com/supvisors/supvisors/rpc"
)

// replicatedVersion returns a program whose processes write their version to the file PID.version. They fail on a
// node that has the file broken.VERSION.
func replicatedVersion(name string, version int, options ...string) string {
	return fmt.Sprintf(`[program:%s]
command=/bin/sh -c "cd %%(here)s; test ! -e broken.%[2]d && echo %[2]d > $$.version && exec @SELF@ play idle"
startretries=0
%s
`, name, version, strings.Join(options, "\n"))
}

// listReplicaVersions returns the processes of each host, with the version of those that are RUNNING and the state
// of the others.
func listReplicaVersions(hosts ...*daemontest.Host) string {
	var lists []string
	for _, h := range hosts {
		var infos []struct {
			Name  string `xmlrpc:"name"`
			State string `xmlrpc:"statename"`
			PID   int    `xmlrpc:"pid"`
		}
		h.MustCall(&infos, "supervisor.getAllProcessInfo")
		var list []string
		for _, info := range infos {
			if info.State == "RUNNING" {
				info.State = strings.TrimSpace(h.Read(fmt.Sprint(info.PID, ".version")))
			}
			list = append(list, info.Name+"="+info.State)
		}
		slices.Sort(list)
		lists = append(lists, strings.Join(list, " "))
	}
	return strings.Join(lists, " | ")
}

// wantReplicaVersions does not wait, because a roll-out ends only when its result is there.
func wantReplicaVersions(want string, hosts ...*daemontest.Host) {
	t := hosts[0].T
	t.Helper()
	if got := listReplicaVersions(hosts...); got != want {
		t.Fatalf("the replicas are %q, want %q", got, want)
	}
}

func TestSetRollsOutReplicas(t *testing.T) {
	t.Parallel()
	c, _ := newFleet(t, 2, "")
	defer c.Stop()
	a, b := c.Nodes[0].Host, c.Nodes[1].Host
	applySet(a, replicatedVersion("web", 1, "replicas=2")+replicatedVersion("work", 1, "replicas=1"))
	wantReplicaVersions("web_0=1 work_0=1 | web_1=1", a, b)
	b.MustCall(nil, "ops.scale", map[string]any{"counts": []any{"web=3"}})

	tooMany := map[string]any{"a.conf": a.Expand(replicatedVersion("web", 2, "replicas=5", "max_per_node=2"))}
	has(t, "the refusal", fmt.Sprint(b.Call(nil, "ops.apply", rpc.Map{}, tooMany)), "no node can take web:web_4")
	nowhere := map[string]any{"a.conf": a.Expand(replicatedVersion("web", 2, "replicas=2", "nodes=typo"))}
	has(t, "the refusal", fmt.Sprint(b.Call(nil, "ops.apply", rpc.Map{}, nowhere)), "no node can take the replicas")

	b.Write("broken.2", "")
	bad := replicatedVersion("web", 2, "replicas=5", "depends_on=queue") + replicatedVersion("queue", 2, "replicas=1")
	has(t, "the roll-out", awaitRollout(b, beginRollout(b, bad), "back"), "replicas of web: 3 -> 5", ": good")
	wantReplicaVersions("web_0=1 work_0=1 | web_1=1 web_2=1", a, b)
	if starts := strings.Count(a.Read("log")+b.Read("log"), "spawned: 'work_0'"); starts != 1 {
		t.Errorf("work_0 has started %d times, but a removed program should run until all nodes are good", starts)
	}

	applySet(b, replicatedVersion("web", 3, "replicas=2"))
	wantReplicaVersions("web_0=3 | web_1=3 web_2=3", a, b)
	b.Write("broken.4", "") // The surplus replicas on b must not be restarted.
	applySet(b, replicatedVersion("web", 4, "replicas=1"))
	wantReplicaVersions("web_0=4 | ", a, b)

	removeFile(b, "broken.4")
	b.MustCall(nil, "ops.scale", map[string]any{"counts": []any{"web=4"}})
	var back ops.Rollout
	b.MustCall(&back, "ops.apply", map[string]any{"back": 0, "soak": 0})
	awaitRollout(b, back, "done")
	applySet(b, replicatedVersion("web", 5, "replicas=2"))
	if got := listReplicaVersions(a, b); strings.Count(got, "=5") != 4 {
		t.Errorf("the replicas are %q, want the 4 that scale had set before the rollback", got)
	}
}

func TestSetConvertsReplicas(t *testing.T) {
	t.Parallel()
	c, _ := newFleet(t, 2, "")
	defer c.Stop()
	a, b := c.Nodes[0].Host, c.Nodes[1].Host
	b.Write("broken.0", "")
	before := " | "
	for i, step := range []struct{ options, want string }{
		{options: "replicas=2", want: "web_0=1 | web_1=1"},
		{options: "replicas=all", want: "web=2 | web=2"},
		{options: "replicas=2", want: "web_0=3 | web_1=3"},
		{options: "replicas=2\nport=auto", want: "web_0=4 | web_1=4"},
		{options: "replicas=2\nnodes=node2", want: " | web_0=5 web_1=5"},
		{options: "replicas=2\nmax_per_node=1", want: "web_1=6 | web_0=6"},
		{options: "", want: "web=7 | web=7"},
		{options: "replicas=2", want: "web_0=8 | web_1=8"},
	} {
		awaitRollout(a, beginRollout(a, replicatedVersion("web", 0, step.options)), "back")
		wantReplicaVersions(before, a, b)
		applySet(a, replicatedVersion("web", i+1, step.options))
		wantReplicaVersions(step.want, a, b)
		before = step.want
	}
}

func TestRolloutJudgesReplicaAfterFailover(t *testing.T) {
	t.Parallel()
	c, _ := newFleet(t, 3, "")
	defer c.Stop()
	b, last := c.Nodes[1].Host, c.Nodes[2].Host
	applySet(b, replicatedVersion("web", 1, "replicas=3"))
	last.Write("hold", "")
	r := beginRollout(b, replicatedVersion("web", 2, "replicas=3", `ready_check=/bin/sh -c "test ! -e %(here)s/hold"`))
	// While web_2 is down, its node has the fewest processes and would get web_0. Either peer may place that replica.
	for _, peer := range c.Nodes[:2] {
		wait.Until(t, time.Minute, "the new web_2 is STARTING", func() bool {
			var infos []struct {
				State string `xmlrpc:"statename"`
			}
			err := peer.Call(&infos, "supvisors.get_process_info", "web:web_2")
			return err == nil && infos[0].State == "STARTING" && strings.Count(last.Read("log"), "spawned: 'web_2'") == 2
		})
	}
	c.Nodes[0].Stop()
	removeFile(last, "hold")
	has(t, "the roll-out", awaitRollout(b, r, "done"), "node2: judged web:web_0")
	wantReplicaVersions("web_0=2 web_1=2 | web_2=2", b, last)
}

func TestReleaseRollsOutReplicas(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	makeDir(h, "srv")
	h.Write("conf", takesSets+`[release:web]
path=@DIR@/srv
programs=web
[program:web]
command=/bin/sh -c "grep -q good version && echo $SUPERVISOR_RELEASE > @DIR@/$$.version && exec @SELF@ play idle"
directory=@DIR@/srv/current
replicas=2
startretries=0
`)
	defer h.Start().Stop()
	deployVersions(h, "good")
	wantReplicaVersions("web_0=1 web_1=1", h)
	h.MustCall(nil, "ops.scale", map[string]any{"counts": []any{"web=3"}})
	h.MustCall(nil, "supervisor.stopProcess", "web:web_1")
	awaitRollout(h, deployRelease(h, "bad", "soak=0"), "back")
	wantReplicaVersions("web_0=1 web_1=STOPPED web_2=1", h)
	deployVersions(h, "good again")
	wantReplicaVersions("web_0=3 web_1=STOPPED web_2=3", h)
}
