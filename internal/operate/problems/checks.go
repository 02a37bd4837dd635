package problems

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
)

// ownChecks returns the checks for the problems that only this node can find.
func (m *Part) ownChecks() []check {
	return []check{
		{cost: cheap, find: m.hostProblems},
		{cost: cheap, find: m.pendingProcesses},
		{cost: cheap, find: func(context.Context) []doctor.Problem { return m.deps.Problems() }},
		{cost: cheap, find: func(ctx context.Context) []doctor.Problem {
			return doctor.Unresponsive(m.deps.Supervisor.UnresponsiveProcesses(ctx))
		}},
		{cost: cheap, find: func(context.Context) []doctor.Problem {
			return doctor.ExpiringCredentials(m.deps.Credentials(), time.Now())
		}},
		{cost: cheap, find: func(context.Context) []doctor.Problem {
			return doctor.StalledListeners(m.deps.Supervisor.StalledListeners())
		}},
		{cost: costly, find: m.configurationProblems, inputs: m.configurationInputs},
		{cost: costly, find: m.placementProblems},
		{cost: costly, find: m.runtimeProblems},
		{cost: rare, find: m.deps.SearchDisks},
		{cost: intrusive, find: func(ctx context.Context) []doctor.Problem { return m.probeReceivers(ctx) }},
	}
}

// viewProblems returns the problems of the programs of all nodes. It does no I/O.
func (m *Part) viewProblems(now time.Time) []doctor.Problem {
	found := m.topology.processProblems(m.deps.Supervisor.Counted(), now)
	v := m.deps.Scheduler.View()
	return slices.Concat(found, doctor.ReplicatedPrograms(v, now), doctor.PendingReplicas(v))
}

// pendingProcesses returns the waits of the local processes that become problems if they last.
func (m *Part) pendingProcesses(context.Context) (found []doctor.Problem) {
	for _, p := range m.deps.Supervisor.Processes() {
		found = append(found, doctor.PendingProcess(m.deps.History.Node(), &p.Info, p.Spec)...)
	}
	return found
}

// hostProblems checks the disks, the logs, the memory and the file descriptors.
func (m *Part) hostProblems(context.Context) []doctor.Problem {
	deps := m.deps
	processes := deps.Supervisor.Counted()
	o := deps.Config.Supervisord
	paths := []string{deps.State.Path(""), o.Logfile, o.ChildLogDir}
	for _, one := range processes {
		paths = append(append(paths, one.Info.StdoutLog), one.Info.StderrLog)
	}
	slices.Sort(paths)
	paths = slices.DeleteFunc(slices.Compact(paths), func(path string) bool { return path == "" || path[0] != '/' })
	disks, missing := doctor.Disks(paths)
	m.logGrowth.NameFastest(disks, processes, time.Now())
	found := slices.Concat(disks, doctor.Outputs(processes, missing), doctor.RecreatedLogs(processes, time.Now()),
		doctor.OpenFiles(), m.writeFailures())
	found = m.fullFiles.DropRepaired(found)
	// A full disk precedes the failed write that it has caused.
	if i := slices.IndexFunc(found, m.breaksState); i >= 0 {
		found[i].Breaks = append(found[i].Breaks, doctor.StateResource(deps.History.Node()))
	}
	if used, err := stats.MemoryUsed(); err == nil {
		found = append(found, doctor.MemoryUsage(used)...)
	}
	return found
}

// breaksState reports whether a problem of the host keeps the daemon from writing its state folder.
func (m *Part) breaksState(p doctor.Problem) bool {
	folder := doctor.Resource(m.deps.State.Path(""))
	return slices.Contains(p.Breaks, folder) || slices.Contains(p.CausedBy, folder)
}

// configurationProblems reads the configuration again, and compares it with the host and the cluster.
func (m *Part) configurationProblems(context.Context) []doctor.Problem {
	cfg, v := m.deps.Supervisor.Loaded(), m.deps.Scheduler.View()
	fresh, err := m.deps.Loader.RereadPartly()
	found := slices.Concat(m.changedFiles(fresh, err), doctor.Links(cfg), doctor.UnmatchedNames(cfg, v),
		m.topology.ineffectiveRules(cfg))
	if err != nil {
		return found
	}
	// These checks read the files, because an upgrade in place does not hand over the sections for other nodes.
	return slices.Concat(found, doctor.Typos(fresh, m.deps.setsFolder()), doctor.ProgramsWithoutNode(fresh, v),
		doctor.ReplicasWithoutFailover(fresh, v))
}

// placementProblems compares the loaded apps with the nodes that may run them. It reads no file.
func (m *Part) placementProblems(context.Context) []doctor.Problem {
	cfg, v := m.deps.Supervisor.Loaded(), m.deps.Scheduler.View()
	return doctor.AppsWithoutNode(cfg, v)
}

// runtimeProblems reports orphans, and the options and kernel features that are not in effect for the local processes.
func (m *Part) runtimeProblems(ctx context.Context) []doctor.Problem {
	deps := m.deps
	processes := deps.Supervisor.Counted()
	found := slices.Concat(doctor.Survivors(deps.Supervisor.Survivors()),
		doctor.ReplacedFiles(processes, deps.State.Path("")), m.topology.kernelProblems(ctx, deps.Children))
	for i := range processes {
		spec := processes[i].Spec
		found = append(found, doctor.Protection(spec)...)
		found = append(found, doctor.UnenforcedLimits(&processes[i].Process)...)
		isExclusive := deps.Leases != nil && deps.Leases.LocalOwnership(spec).Leased
		found = append(found, doctor.TakeoverCheck(spec, isExclusive)...)
		found = append(found, doctor.ParallelRuns(spec, isExclusive)...)
	}
	return found
}

// writeFailures reports a problem if the daemon cannot write its activity log or its state folder.
func (m *Part) writeFailures() (found []doctor.Problem) {
	deps := m.deps
	if err := deps.Log.Failed(); err != nil {
		found = append(found, doctor.Problem{
			Severity: doctor.Error,
			Check:    doctor.Log,
			Problem:  "the log of supervisord cannot be written: " + err.Error(),
			Hint:     disk.Remedy(err.Error()) + ", or change logfile= in [supervisord]",
			CausedBy: []doctor.Resource{doctor.Resource(deps.Config.Supervisord.Logfile)},

			IsOutOfSpace: errors.Is(err, syscall.ENOSPC),
		})
	}
	if err := deps.State.Failed(); err != nil {
		found = append(found, doctor.Problem{
			Severity: doctor.Error,
			Check:    doctor.Disk,
			Problem:  "cannot save the daemon's state: " + err.Error(),
			Hint:     disk.Remedy(err.Error()) + ", or change state_dir= in [supervisord]",
			Impact:   "changes may not survive a restart of the daemon",
			Instance: "state",
			CausedBy: []doctor.Resource{doctor.Resource(deps.State.Path(""))},

			IsOutOfSpace: errors.Is(err, syscall.ENOSPC),
		})
	}
	return found
}

// changedFiles reports the configuration and rules files that have changed since they were read. It
// also reports configured options that are not applied yet. Its arguments are the result of reading the files again.
func (m *Part) changedFiles(fresh *config.Config, err error) (found []doctor.Problem) {
	deps := m.deps
	changed := func(severity doctor.Severity, file, hint, format string, args ...any) {
		found = append(found, doctor.Problem{
			Severity: severity,
			Check:    doctor.Changed,
			Problem:  fmt.Sprintf(format, args...),
			Hint:     hint,
			Command:  "supervisorctl plan",
			Instance: "file " + file,
		})
	}
	var invalid *config.Error
	switch {
	case errors.As(err, &invalid):
		changed(doctor.Error, "", "correct the configuration, or supervisord will fail at its next start",
			"the configuration was changed, and cannot be read: %s", invalid.Problems[0])
	case err != nil:
		changed(doctor.Error, "", "correct the configuration, or supervisord will fail at its next start",
			"the configuration cannot be read: %v",
			err)
	default:
		for _, file := range config.ChangedFiles(deps.Supervisor.Loaded(), fresh) {
			changed(doctor.Warning, file, "supervisorctl plan shows what update would do; supervisorctl update applies it",
				"%s was changed since it was read", file)
		}
		found = append(found, m.unappliedGroups(fresh)...)
		found = append(found, doctor.UnappliedDaemonOptions(deps.Launch, deps.Config, fresh)...)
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
	isOwned := sup.OwnedByFiles(loaded)
	// PlanGroups fails only for a group with configuration errors, or for a group that an update is just
	// removing.
	plan, _ := sup.PlanGroups(loaded, func(group string) bool { return isOwned(group) && loaded.GroupError(group) == nil })
	isUnapplied := map[string]bool{}
	for _, step := range plan {
		isUnapplied[step.Namespec.Group] = true
	}
	plan, _ = sup.PlanGroups(fresh, func(group string) bool {
		return isUnapplied[group] && fresh.GroupError(group) == nil
	})
	return doctor.UnappliedGroups(plan)
}
