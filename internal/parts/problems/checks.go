package problems

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/build"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rpc"
)

// peerTimeout is how long the doctor command waits for responses from other nodes.
const peerTimeout = 3 * time.Second

// Examine returns all problems for a user who runs doctor.
func (m *Part) Examine(ctx context.Context) []doctor.Problem {
	var unreachable []doctor.Problem
	var probing sync.WaitGroup
	if probe := m.probeReceivers; probe != nil {
		probing.Go(func() { unreachable = probe(ctx) })
	}
	found := m.findProblems(ctx, true)
	found = append(found, doctor.ReplacedFiles(m.deps.Supervisor.Counted(), m.deps.Config.StateDir())...)
	found = append(found, m.topology.kernelProblems(ctx, m.deps.Children)...)
	cfg, v := m.deps.Supervisor.Loaded(), m.deps.Scheduler.View()
	found = slices.Concat(found, doctor.UnmatchedNames(cfg, v), doctor.AppsWithoutNode(cfg, v), doctor.MovableData(cfg, v))
	probing.Wait()
	return append(found, unreachable...)
}

// FindErrors returns the errors for notifications. It is called periodically on every node, so it does not compare the
// rules, which costs a request to each node and yields only a warning.
func (m *Part) FindErrors(ctx context.Context) []doctor.Problem {
	found := m.findProblems(ctx, false)
	return slices.DeleteFunc(found, func(p doctor.Problem) bool { return p.Severity != doctor.Error })
}

// findProblems runs the doctor checks for this node and for its view of the cluster. Unless withWarnings is
// set, it skips expensive checks that yield only warnings.
func (m *Part) findProblems(ctx context.Context, withWarnings bool) []doctor.Problem {
	deps := m.deps
	now := time.Now()
	processes := deps.Supervisor.Counted()
	o := deps.Config.Supervisord
	paths := []string{deps.Config.StateDir(), o.Logfile, o.ChildLogDir}
	for _, one := range processes {
		paths = append(append(paths, one.Info.StdoutLog), one.Info.StderrLog)
	}
	slices.Sort(paths)
	paths = slices.DeleteFunc(slices.Compact(paths), func(path string) bool { return path == "" || path[0] != '/' })
	disks, missing := doctor.Disks(paths)
	found := slices.Concat(doctor.Survivors(deps.Supervisor.Survivors()),
		doctor.Unresponsive(deps.Supervisor.UnresponsiveProcesses(ctx)),
		doctor.Outputs(processes, missing), disks, doctor.OpenFiles(), m.writeFailures(), m.changedFiles(withWarnings),
		deps.Problems())
	for i := range processes {
		spec := processes[i].Spec
		found = append(found, doctor.Protection(spec)...)
		if withWarnings {
			found = append(found, doctor.UnenforcedLimits(&processes[i].Process)...)
		}
		isUnderQuorum := deps.Leases != nil && deps.Leases.LocalOwnership(spec).Leased
		found = append(found, doctor.TakeoverCheck(spec, isUnderQuorum)...)
		found = append(found, doctor.ParallelRuns(spec, isUnderQuorum)...)
	}
	found = append(found, doctor.RecreatedLogs(processes, now)...)
	found = append(found, doctor.Links(deps.Supervisor.Loaded())...)
	if used, err := stats.MemoryUsed(); err == nil {
		found = append(found, doctor.MemoryUsage(used)...)
	}
	found = append(found, m.topology.processProblems(processes, now)...)
	found = append(found, doctor.ReplicatedPrograms(deps.Scheduler.View(), now)...)
	return append(found, m.topology.nodeProblems(ctx, withWarnings)...)
}

// writeFailures reports a problem if the daemon cannot write its activity log or its state folder.
func (m *Part) writeFailures() (found []doctor.Problem) {
	deps := m.deps
	if err := deps.Log.Failed(); err != nil {
		found = append(found, doctor.Problem{
			Severity: doctor.Error,
			Check:    doctor.Log,
			Problem:  "the log of supervisord cannot be written: " + err.Error(),
			Hint:     "make room, or give logfile= of [supervisord] another place",
		})
	}
	if err := deps.State.Failed(); err != nil {
		found = append(found, doctor.Problem{
			Severity: doctor.Error,
			Check:    doctor.Disk,
			Problem:  "state is not kept: " + err.Error(),
			Hint:     "make room, or give state_dir= of [supervisord] another place",
		})
	}
	return found
}

// changedFiles reports the configuration and rules files that have changed since they were read. With
// withWarnings, it also reports configured options that are not applied yet.
func (m *Part) changedFiles(withWarnings bool) (found []doctor.Problem) {
	deps := m.deps
	changed := func(severity doctor.Severity, hint, format string, args ...any) {
		found = append(found, doctor.Problem{
			Severity: severity,
			Check:    doctor.Changed,
			Problem:  fmt.Sprintf(format, args...),
			Hint:     hint,
		})
	}
	fresh, err := deps.Loader.RereadPartly()
	var invalid *config.Error
	switch {
	case errors.As(err, &invalid):
		changed(doctor.Error, "correct it: supervisord would not start again",
			"the configuration was changed, and cannot be read: %s", invalid.Problems[0])
	case err != nil:
		changed(doctor.Error, "correct it: supervisord would not start again", "the configuration cannot be read: %v",
			err)
	default:
		for _, file := range config.ChangedFiles(deps.Supervisor.Loaded(), fresh) {
			changed(doctor.Warning, "supervisorctl plan shows what update would do; supervisorctl update applies it",
				"%s was changed since it was read", file)
		}
		if withWarnings {
			found = append(found, m.unappliedGroups(fresh)...)
			found = append(found, doctor.UnappliedDaemonOptions(deps.Launch, deps.Config, fresh)...)
		}
	}
	return append(found, m.topology.rulesProblems()...)
}

// unappliedGroups reports the groups whose running options differ from both the loaded configuration and fresh.
// This happens after a reread without an update, and after an upgrade from a release that ignored an option. A
// group that matches the loaded configuration is skipped: either its file is already reported as changed, or a
// user has set its numprocs.
func (m *Part) unappliedGroups(fresh *config.Config) []doctor.Problem {
	sup := m.deps.Supervisor
	loaded := sup.Loaded()
	// PlanGroups fails only for a group with configuration errors, or for a group that an update is just
	// removing.
	plan, _ := sup.PlanGroups(loaded, func(group string) bool { return loaded.GroupError(group) == nil })
	isUnapplied := map[string]bool{}
	for _, step := range plan {
		isUnapplied[step.Namespec.Group] = true
	}
	plan, _ = sup.PlanGroups(fresh, func(group string) bool {
		return isUnapplied[group] && fresh.GroupError(group) == nil
	})
	return doctor.UnappliedGroups(plan)
}

// examineCluster runs the doctor checks for the cluster. It probes the nodes that are not running, and if
// compareRules is set, it fetches the rules checksum of the running nodes.
func examineCluster(ctx context.Context, c *clusternode.Cluster, compareRules bool) []doctor.Problem {
	ctx, end := context.WithTimeout(ctx, peerTimeout)
	defer end()
	v := c.View()
	peers := doctor.Peers{Rules: map[string]string{v.Self.Identifier: c.Rules.Sum()}, Reached: map[string]error{}}
	peers.Versions, peers.Commits = c.Builds()
	peers.UnknownCommit = build.UnknownCommit
	var all sync.WaitGroup
	var mu sync.Mutex
	for _, i := range v.Instances {
		if i == v.Self || i.State == cluster.InstanceRunning && !compareRules {
			continue
		}
		all.Go(func() {
			if i.State != cluster.InstanceRunning {
				err := c.CheckPeer(ctx, i.Identifier)
				mu.Lock()
				defer mu.Unlock()
				peers.Reached[i.Identifier] = err
				return
			}
			value, err := c.Call(ctx, i.Identifier, "ops.info")
			if info, ok := value.(rpc.Map); ok && err == nil {
				// Earlier releases do not report the checksum of their rules.
				if sum, known := info.Get("rules"); known {
					mu.Lock()
					defer mu.Unlock()
					peers.Rules[i.Identifier], _ = sum.(string)
				}
			}
		})
	}
	all.Wait()
	return doctor.Nodes(v, peers)
}
