package doctor

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

func show(found []Problem) string {
	slices.SortStableFunc(found, Compare)
	var lines []string
	for _, p := range found {
		if p.Hint == "" {
			lines = append(lines, "no cure for:")
		}
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %s %s", p.Severity, p.Check, p.Name))+": "+p.Problem)
	}
	return strings.Join(lines, "\n")
}

func want(t *testing.T, found []Problem, lines ...string) {
	t.Helper()
	if got, want := show(found), strings.Join(lines, "\n"); got != want {
		t.Errorf("found\n%s\nwant\n%s", got, want)
	}
}

// info returns a process that has ended, or is RUNNING.
func info(name string, state process.State, change func(*process.Info)) *process.Info {
	i := &process.Info{Group: name, Name: name, State: state, Expected: true}
	if change != nil {
		change(i)
	}
	return i
}

func TestProcess(t *testing.T) {
	now := time.Now()
	for _, tt := range []struct {
		info *process.Info
		want []string
	}{
		{info("calm", process.Running, func(i *process.Info) {
			i.Restarts, i.FlappingUntil = 9, now.Add(-time.Second)
		}), nil},
		{info("done", process.Exited, nil), nil},
		{info("off", process.Stopped, nil), nil},
		{info("loop", process.Running, func(i *process.Info) {
			i.FlappingUntil = now.Add(time.Second)
		}), []string{"error flapping loop: it is flapping: it keeps being restarted automatically"}},
		{info("web", process.Fatal, func(i *process.Info) {
			i.SpawnErr, i.How = "Exited too quickly", "exit status 3"
		}), []string{"error fatal web: it is FATAL: Exited too quickly, exit status 3"}},
		{info("web", process.Exited, func(i *process.Info) {
			i.Expected, i.SpawnErr, i.SpawnErrKind, i.How = false, "Bad exit code 3", process.SpawnErrBadExit, "exit status 3"
		}), []string{"error exited web: it is EXITED: exit status 3"}},
		{info("web", process.Unknown, nil), []string{"error fatal web: it is UNKNOWN"}},
		{info("job", process.Exited, func(i *process.Info) {
			i.Expected, i.How, i.NextRun = false, "exit status 3", now.Add(time.Hour)
		}), []string{"error exited job: its last run has failed: exit status 3"}},
		{info("web", process.Starting, func(i *process.Info) { i.Culprit = "db" }),
			[]string{"error needs web: it waits for db, which will not start by itself"}},
		{info("web", process.Running, func(i *process.Info) {
			i.Unhealthy.Reason, i.FlappingUntil = "no answer", now.Add(time.Second)
		}),
			[]string{"error unhealthy web: it is unhealthy: no answer",
				"error flapping web: it is flapping: it keeps being restarted automatically"}},
	} {
		want(t, Process(tt.info, now), tt.want...)
	}
}

func TestOutputs(t *testing.T) {
	one := func(name string, pid int, log, lost string) supervisor.Counted {
		i := info(name, process.Running, nil)
		i.PID, i.StdoutLog = pid, log
		return supervisor.Counted{
			Process: supervisor.Process{Info: *i},
			Counts:  child.Counts{Logs: [3]child.Traffic{child.Stderr: {Lost: lost}}},
		}
	}
	want(t, Outputs([]supervisor.Counted{one("well", 1, "/there", ""),
		one("full", 1, "/there", "no space left on device"), one("removed", 1, "/gone", ""),
		one("new", 0, "/gone", "")}, []string{"/gone"}),
		"error log full: its output is lost: no space left on device", "warning log removed: its log /gone was removed")
	growing := one("growing", 1, "/there", "")
	growing.Counts.Logs[child.Stdout].Unrotated = "permission denied"
	want(t, Outputs([]supervisor.Counted{growing}, nil),
		"warning log growing: its log cannot be rotated, so the file grows without limit: permission denied")
}

func TestRecreatedLogs(t *testing.T) {
	now := time.Now()
	one := func(name string, removed *child.RemovedLog) supervisor.Counted {
		p := supervisor.Process{Info: *info(name, process.Running, nil)}
		return supervisor.Counted{Process: p, RemovedLog: removed}
	}
	all := []supervisor.Counted{
		one("well", nil),
		one("recent", &child.RemovedLog{Path: "/a.log", At: now}),
		one("past", &child.RemovedLog{Path: "/b.log", At: now.Add(-removedLogNotice)}),
	}
	want(t, RecreatedLogs(all, now), "warning log recent: its log /a.log was removed, so its earlier output is lost")
}

// TestPrograms checks that all nodes report the same problems for the programs of their cluster.
func TestPrograms(t *testing.T) {
	now := time.Now()
	v := nodes()
	v.Instances[2].State = cluster.InstanceStopped
	v.Instances[3].State, v.Instances[3].DownReason.Kind = cluster.InstanceStopped, cluster.WasShutDown
	at := func(node int, state process.State, now float64) cluster.ProcessAt {
		return cluster.ProcessAt{
			Identifier: fmt.Sprintf("h%d:61000", node),
			Info:       &cluster.ProcessInfo{Name: "p", Group: "p", State: state, Start: 1, Now: now},
		}
	}
	for _, tt := range []struct {
		name    string
		managed bool
		process cluster.ProcessView
		want    []string
	}{
		{"it runs elsewhere now", true, cluster.ProcessView{
			State:   process.Running,
			Running: []string{"h2:61000"},
			Infos:   []cluster.ProcessAt{at(1, process.Fatal, 9), at(2, process.Running, 1)},
		}, nil},
		{"it failed where it was last", true, cluster.ProcessView{
			State: process.Fatal,
			Infos: []cluster.ProcessAt{at(1, process.Exited, 1), at(2, process.Fatal, 2)},
		}, []string{"error fatal p: on n2 it is FATAL"}},
		{"each node has one", false, cluster.ProcessView{
			State:   process.Running,
			Running: []string{"h1:61000"},
			Infos:   []cluster.ProcessAt{at(1, process.Running, 1), at(2, process.Fatal, 1), at(3, process.Fatal, 1)},
		},
			[]string{"error fatal p: on n2 it is FATAL"}},
		{"its node was shut down", false, cluster.ProcessView{
			State: process.Fatal,
			Infos: []cluster.ProcessAt{at(1, process.Stopped, 1), at(4, process.Fatal, 9)},
		}, nil},
		{"it runs twice", true, cluster.ProcessView{
			State:   process.Running,
			Running: []string{"h2:61000", "h1:61000"},
			Infos:   []cluster.ProcessAt{at(1, process.Running, 1), at(2, process.Running, 1)},
		},
			[]string{"error conflict p: it runs more than once: on n1, n2"}},
		{"no node could take it", true, cluster.ProcessView{
			Shown:  process.Fatal,
			Reason: "no resource available",
			Detail: "n1: its expected load 90+20 would exceed 100",
		}, []string{"error fatal p: it is FATAL: no resource available; n1: its expected load 90+20 would exceed 100"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.process.Namespec = process.Namespec{Group: "p", Process: "p"}
			app := &cluster.ApplicationView{Name: "p", Processes: []*cluster.ProcessView{&tt.process}}
			app.Rules.Managed, v.Applications = tt.managed, []*cluster.ApplicationView{app}
			want(t, Programs(v, now), tt.want...)
		})
	}
}

func TestDisks(t *testing.T) {
	const gb = 1 << 30
	spaces := map[string]space{
		"/":          {device: 1, size: 100 * gb, free: 2 * gb},
		"/small":     {device: 2, size: gb, free: gb / 2},
		"/low":       {device: 3, size: 100 * gb, free: gb / 2},
		"/full":      {device: 4, size: gb},
		"/also/full": {device: 4, size: gb},
		"/files":     {device: 5, size: gb, free: gb, inodes: 10},
		"/dev/null":  {},
	}
	paths := []string{"/", "/also/full", "/dev/null", "/files", "/full", "/gone", "/low", "/small"}
	found, missing := checkDisks(paths, func(path string) (space, error) {
		s, there := spaces[path]
		if !there {
			return s, errors.New("gone")
		}
		s.missing = path == "/low"
		return s, nil
	})
	if !slices.Equal(missing, []string{"/low"}) {
		t.Errorf("missing are %q", missing)
	}
	want(t, found, "error disk: the file system of /also/full is full",
		"error disk: the file system of /files has no free inodes left",
		"warning disk: the file system of /low has 512 MB left")
	here, err := statSpace(filepath.Join(t.TempDir(), "not", "yet", "there"))
	if err != nil || here.size == 0 || here.device == 0 || !here.missing {
		t.Errorf("%+v, %v", here, err)
	}
	if device, err := statSpace(os.DevNull); err != nil || device != (space{}) {
		t.Errorf("%+v, %v", device, err)
	}
}

func TestDiskWithoutAnAnswer(t *testing.T) {
	hangs := make(chan bool)
	defer close(hangs)
	found, _ := checkDisks([]string{"/nfs"}, func(string) (space, error) { <-hangs; return space{}, nil })
	want(t, found, "error disk: the file system of /nfs does not respond")
}

func TestHangingDiskIsQueriedOnce(t *testing.T) {
	hangs := make(chan struct{})
	spaceOf := func(string) (space, error) { <-hangs; return space{}, nil }
	first, second := querySpace("/hangs", spaceOf), querySpace("/hangs", spaceOf)
	close(hangs)
	<-first.done
	if second != first {
		t.Error("got a second query while the first one hangs, want the same")
	}
	third := querySpace("/hangs", spaceOf)
	<-third.done
	if third == first {
		t.Error("got the finished query, want a new one")
	}
}

func TestUse(t *testing.T) {
	want(t, append(checkOpenFiles(899, 1000), MemoryUsage(89)...))
	want(t, append(checkOpenFiles(900, 1000), MemoryUsage(97.2)...), "error memory: 97 % of the memory is used",
		"warning descriptors: supervisord has 900 files open, and its limit is 1000")
	if found := OpenFiles(); len(found) > 0 {
		t.Error(show(found))
	}
}

// nodes returns a cluster view with the healthy nodes n1 to n6.
func nodes() *cluster.View {
	v := &cluster.View{}
	now := time.Now()
	sees := map[string]cluster.InstanceState{}
	for n := range 6 {
		id := fmt.Sprintf("h%d:61000", n+1)
		sees[id] = cluster.InstanceRunning
		v.Instances = append(v.Instances, &cluster.InstanceView{
			Identity: cluster.Identity{
				Identifier: id,
				Nick:       fmt.Sprintf("n%d", n+1),
				Host:       fmt.Sprintf("h%d", n+1),
				Port:       61000,
			},
			State:  cluster.InstanceRunning,
			Modes:  cluster.Modes{Instances: sees},
			Tick:   cluster.Tick{Wall: unixSeconds(now) - 0.5},
			TickAt: now,
		})
	}
	v.Self = v.Instances[0]
	return v
}

func TestArrivingOrLeavingNodeHasNoBrokenLinks(t *testing.T) {
	now := time.Now()
	for _, changing := range []int{1, 2} {
		v := nodes()
		v.Instances[2].Modes.Instances = map[string]cluster.InstanceState{"h2:61000": cluster.InstanceStopped}
		v.Instances[changing].AdmittedAt = now
		want(t, Nodes(v, Peers{}, now))
		want(t, Nodes(v, Peers{}, now.Add(connectDelay)), "error ports n3: n3 receives no messages from n2")
		v.Instances[changing].Shutdown = &cluster.NodeShutdown{}
		want(t, Nodes(v, Peers{}, now.Add(connectDelay)))
	}
}

func TestNodes(t *testing.T) {
	v := nodes()
	same := map[string]string{"h1:61000": "1.0", "h2:61000": "1.0"}
	want(t, Nodes(v, Peers{Versions: same, Rules: same}, time.Now()))

	v.Instances[1].Tick.Wall += 60
	v.Instances[1].ConfigMismatch = "starting_strategy is CONFIG here and LOCAL there"
	v.Instances[2].Modes.Instances = map[string]cluster.InstanceState{
		"h2:61000": cluster.InstanceStopped,
		"h4:61000": cluster.InstanceStopped,
	}
	v.Instances[3].State = cluster.InstanceStopped
	v.Instances[4].State, v.Instances[4].DownReason = cluster.InstanceIsolated, cluster.DownReason{
		Kind:   cluster.WasRefused,
		Reason: "its options are inconsistent",
	}
	v.Instances[5].State, v.Instances[5].NickOwner, v.Instances[5].Problem = cluster.InstanceStopped, "h2:61000", "its nick n2 is already used by h2:61000"
	refused := &url.Error{Op: "Get", URL: "x", Err: syscall.ECONNREFUSED}
	want(t, Nodes(v, Peers{
		Versions: map[string]string{"h1:61000": "1.0", "h2:61000": "1.1", "h3:61000": "1.0"},
		Rules:    map[string]string{"h1:61000": "a", "h3:61000": ""},
		Reached:  map[string]error{"h4:61000": fmt.Errorf("node h4: %w", refused)},
	}, time.Now()),

		"error names n6: n6 does not participate in the cluster: its nick n2 is already used by h2:61000",
		"error options n5: n5 is ISOLATED: its options are inconsistent",
		"error ports n3: n3 receives no messages from n2",
		"error ports n4: n1 cannot reach n4: connection refused",
		"warning clock n1,n2: the clocks of n1 and n2 are 1m0s apart",
		"warning options n2: n2: starting_strategy is CONFIG here and LOCAL there",
		"warning rules: the nodes have different rules: on n3; a on n1",
		"warning versions: the nodes have different versions: 1.0 on n1, n3; 1.1 on n2")

	for err, line := range map[error]string{
		gossip.ErrSignature:                                 "error secret n4: n4 and n1 have different cluster secrets",
		gossip.ErrNotConfigured:                             "error options n4: n4 does not know n1",
		fmt.Errorf("node h4: %w", context.DeadlineExceeded): "error ports n4: n1 cannot reach n4: it does not respond",
		nil: "warning ports n4: n4 responds, but its state is STOPPED",
	} {
		v := nodes()
		v.Instances[3].State = cluster.InstanceStopped
		want(t, Nodes(v, Peers{Reached: map[string]error{"h4:61000": err}}, time.Now()), line)
	}

	v = nodes()
	v.Instances[3].State, v.Instances[3].Availability = cluster.InstanceStopped, cluster.Withdrawn
	v.Instances[4].State, v.Instances[4].DownReason.Kind = cluster.InstanceStopped, cluster.WasShutDown
	want(t, Nodes(v, Peers{Reached: map[string]error{"h5:61000": refused}}, time.Now()))
	v.Self.State, v.Self.Problem = cluster.InstanceStopped, "its name is in use by the node at 10.0.0.7"
	want(t, Nodes(v, Peers{}, time.Now()), "error names n1: n1 does not participate in its cluster: its name is in use by the node at 10.0.0.7")
}

func TestLostNode(t *testing.T) {
	v := nodes()
	v.Instances[3].State, v.Instances[3].DownReason.Kind = cluster.InstanceStopped, cluster.WasLost
	want(t, Nodes(v, Peers{Reached: map[string]error{"h4:61000": syscall.ECONNREFUSED}}, time.Now()),
		"error lost n4: n1 cannot reach n4: connection refused")
	want(t, Nodes(v, Peers{Reached: map[string]error{"h4:61000": gossip.ErrSignature}}, time.Now()),
		"error secret n4: n4 and n1 have different cluster secrets")
}

func TestOneWayLinkNamesDirectionAndAdvisesNoRemoval(t *testing.T) {
	v := nodes()
	v.Self.Modes.Discovery = true
	v.Self.Modes.Deaf = []string{"h2:61000"}
	for _, i := range v.Instances[1:3] {
		i.State, i.DownReason = cluster.InstanceStopped, cluster.DownReason{Kind: cluster.WasLost}
	}
	unreached := fmt.Errorf("%w; %w", context.DeadlineExceeded, gossip.ErrOneWay)
	found := Nodes(v, Peers{Reached: map[string]error{"h2:61000": nil, "h3:61000": unreached}}, time.Now())
	want(t, found,
		"error ports n2: n2 receives no messages from n1, although n1 receives those of n2",
		"error ports n3: n1 cannot reach n3: it does not respond")
	for _, p := range found {
		if strings.Contains(p.Hint, "remove-node") {
			t.Errorf("the advice for the healthy %s is %q", p.Name, p.Hint)
		}
	}
}

func TestLateTickIsNoClockSkew(t *testing.T) {
	v := nodes()
	v.Instances[1].Tick.Wall -= 6
	want(t, Nodes(v, Peers{}, time.Now()))
}
