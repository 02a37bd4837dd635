package supervisor

import (
	"cmp"
	"context"
	"sort"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/listeners"
)

// Process is a snapshot of one process on this node.
type Process struct {
	Info process.Info
	Spec *process.Spec // Spec is the configuration of the process.
}

// Group is one active group.
type Group struct {
	Name      string
	Kind      config.Kind
	Priority  int
	Processes []Process // Processes is sorted by priority.
	// Config is the active configuration, which the caller must not modify.
	Config *config.Group
}

// State returns the state of the daemon.
func (s *Supervisor) State() State { return State(s.state.Load()) }

// Identifier returns the identifier option of the daemon.
func (s *Supervisor) Identifier() string { return s.daemon.Identifier }

// Processes returns all processes by group and name, the order of Supervisor's getAllProcessInfo.
func (s *Supervisor) Processes() []Process { return processes(s.current.Load().lexical()) }

// Infos maps f over the Info of each process, in the order of Processes, without allocating an intermediate
// list.
func Infos[T any](s *Supervisor, f func(*process.Info) T) []T {
	list := s.current.Load().lexical()
	all := make([]T, len(list))
	for i, m := range list {
		m.ReadInfo(func(info *process.Info) { all[i] = f(info) })
	}
	return all
}

// Revision identifies a version of the state of all processes. If two Revisions are equal, no process was
// changed, added or removed between them.
type Revision struct {
	groups  *groupSet
	changes uint64
}

// Revision returns the current Revision of the process states.
func (s *Supervisor) Revision() Revision {
	return Revision{groups: s.current.Load(), changes: s.shared.Changes()}
}

// ConfigRevision returns a number that rises with each attempt to reread the configuration. It also rises when a group
// is added, removed or updated, and when numprocs changes. Starts, exits and the placement of replicas do not change it.
func (s *Supervisor) ConfigRevision() uint64 { return s.configRevision.Load() }

// Counted is a process with the counters that have accumulated since it became active.
type Counted struct {
	Process
	Counts child.Counts
	// Resident is the memory use in bytes of the process and its descendants at the last memory_restart check.
	// It is 0 for a process that is not checked.
	Resident int64
	// MemoryRestarts counts the restarts caused by memory_restart.
	MemoryRestarts uint64
	// RemovedLog describes a log file that was deleted while in use, or is nil.
	RemovedLog *child.RemovedLog
}

// Counted returns all processes with their counters, sorted by group and name.
func (s *Supervisor) Counted() []Counted {
	list := s.current.Load().lexical()
	all := make([]Counted, len(list))
	for i, m := range list {
		all[i] = Counted{
			Process:        m.process(),
			Counts:         m.Counts(),
			Resident:       m.resident.Load(),
			MemoryRestarts: m.memoryRestarts.Load(),
			RemovedLog:     m.RemovedLog(),
		}
	}
	return all
}

// Process returns a snapshot of one process. It returns ErrBadName if ns is unknown or names a whole group.
func (s *Supervisor) Process(ns process.Namespec) (Process, error) {
	m, err := s.current.Load().find(ns)
	if err != nil {
		return Process{}, err
	}
	return m.process(), nil
}

// NameOf returns the namespec of the process with the given pid, or "" if there is none. It is called for every
// API request from a child, so it avoids building a list.
func (s *Supervisor) NameOf(pid int) string {
	for _, m := range s.current.Load().lexical() {
		if m.PID() == pid {
			return m.namespec().String()
		}
	}
	return ""
}

// FailedCommand returns the latest check or pre_start command of a process if it has failed, or else nil.
func (s *Supervisor) FailedCommand(ns process.Namespec) *child.FailedCommand {
	m, err := s.current.Load().find(ns)
	if err != nil {
		return nil
	}
	return m.FailedCommand()
}

// LastLines returns the last output lines of a process's latest run, even if the process has no log file.
func (s *Supervisor) LastLines(ctx context.Context, ns process.Namespec) ([]string, error) {
	m, err := s.current.Load().find(ns)
	if err != nil {
		return nil, err
	}
	return m.LastLines(ctx)
}

// CheckResults returns the latest results of the alive_check of a process, oldest first.
func (s *Supervisor) CheckResults(ns process.Namespec) ([]child.CheckResult, error) {
	m, err := s.current.Load().find(ns)
	if err != nil {
		return nil, err
	}
	return m.CheckResults(), nil
}

// LogProblem returns the reason why output of a process cannot be written to its log, or "" if logging works.
func (s *Supervisor) LogProblem(ns process.Namespec) string {
	m, err := s.current.Load().find(ns)
	if err != nil {
		return ""
	}
	logs := m.Counts().Logs
	return cmp.Or(logs[child.Stdout].Lost, logs[child.Stderr].Lost)
}

// Loaded returns the most recently read configuration. The active groups may come from an older configuration.
func (s *Supervisor) Loaded() *config.Config { return s.loaded.Load().Config }

// Group returns the active group of that name, or ErrBadName.
func (s *Supervisor) Group(name string) (Group, error) {
	g, err := s.current.Load().group(name)
	if err != nil {
		return Group{}, err
	}
	return g.describe(), nil
}

// Groups returns the active groups by priority.
func (s *Supervisor) Groups() []Group {
	var all []Group
	for _, g := range s.current.Load().byPriority() {
		all = append(all, g.describe())
	}
	return all
}

// Active returns the configurations of the active groups, sorted by priority.
func (s *Supervisor) Active() []config.Group {
	var all []config.Group
	for _, g := range s.current.Load().byPriority() {
		all = append(all, g.config)
	}
	return all
}

// Pools returns the active event listener pools by name.
func (s *Supervisor) Pools() []listeners.Stats {
	var all []listeners.Stats
	for _, g := range s.current.Load().added() {
		if g.pool != nil {
			all = append(all, g.pool.Stats())
		}
	}
	sort.Slice(all, func(i, j int) bool { return all[i].Name < all[j].Name })
	return all
}

// StalledListeners returns the event listeners that run, but get no more events.
func (s *Supervisor) StalledListeners() (all []listeners.Stall) {
	for _, g := range s.current.Load().added() {
		if g.pool != nil {
			all = append(all, g.pool.FindStalls(time.Now())...)
		}
	}
	return all
}

// Configured is a group from the most recently read configuration.
type Configured struct {
	config.Group
	InUse bool // InUse is true if a group of this name is active.
}

// Configured returns the groups of the most recently read configuration, as getAllConfigInfo reports them.
func (s *Supervisor) Configured() []Configured {
	active := s.current.Load()
	var all []Configured
	for _, g := range s.loaded.Load().Groups {
		all = append(all, Configured{Group: g, InUse: active.named(g.Name) != nil})
	}
	return all
}

// Section returns the location, as file:line, of a process's program section in the most recently read
// configuration. It returns "" if there is no such section.
func (s *Supervisor) Section(ns process.Namespec) string {
	m, err := s.current.Load().find(ns)
	if err != nil {
		return ""
	}
	return s.loaded.Load().ProgramSection(m.spec.QualifiedProgram()).String()
}

func (m *proc) process() Process { return Process{Info: m.Info(), Spec: m.startedSpec()} }

func (g *group) describe() Group {
	return Group{
		Name:      g.config.Name,
		Kind:      g.config.Kind,
		Priority:  g.config.Priority,
		Processes: processes(g.byPriority),
		Config:    &g.config,
	}
}

func processes(list []*proc) []Process {
	all := make([]Process, len(list))
	for i, m := range list {
		all[i] = m.process()
	}
	return all
}
