package supervisor

import (
	"cmp"
	"context"
	"sort"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// Process is one managed process.
type Process struct {
	Info process.Info
	Spec *process.Spec // as configured
}

// Group is one active group.
type Group struct {
	Name      string
	Kind      config.Kind
	Priority  int
	Processes []Process // by priority
}

// State returns the state of the daemon.
func (s *Supervisor) State() State { return State(s.state.Load()) }

// Identifier returns the identifier option of the daemon.
func (s *Supervisor) Identifier() string { return s.daemon.Identifier }

// Processes returns all processes by group and name, the order of Supervisor's getAllProcessInfo.
func (s *Supervisor) Processes() []Process { return processes(s.current.Load().lexical()) }

// Infos returns what f makes of each process, in the order of Processes, without a list of them in between.
func Infos[T any](s *Supervisor, f func(*process.Info) T) []T {
	list := s.current.Load().lexical()
	all := make([]T, len(list))
	for i, m := range list {
		m.Look(func(info *process.Info) { all[i] = f(info) })
	}
	return all
}

// Revision stands for the Infos of all processes. If two Revisions are equal, no process has changed, come or gone between them.
type Revision struct {
	groups  *groups
	changes uint64
}

// Revision returns the present Revision.
func (s *Supervisor) Revision() Revision {
	return Revision{groups: s.current.Load(), changes: s.shared.Changes()}
}

// Counted is a process with what was counted of it since it became active.
type Counted struct {
	Process
	Counts         child.Counts
	Resident       int64             // bytes of it and its descendants at the last look of memory_restart, 0 without one
	MemoryRestarts uint64            // by that
	RemovedLog     *child.RemovedLog // nil for none
}

// Counted returns all processes by group and name, with what was counted of them.
func (s *Supervisor) Counted() []Counted {
	list := s.current.Load().lexical()
	all := make([]Counted, len(list))
	for i, m := range list {
		all[i] = Counted{
			Process:        m.process(),
			Counts:         m.Counts(),
			Resident:       m.resident.Load(),
			MemoryRestarts: m.tooLarge.Load(),
			RemovedLog:     m.RemovedLog(),
		}
	}
	return all
}

// Process returns one process; ErrBadName if there is none of that name, or if it names a whole group.
func (s *Supervisor) Process(ns process.Namespec) (Process, error) {
	m, err := s.current.Load().find(ns)
	if err != nil {
		return Process{}, err
	}
	return m.process(), nil
}

// NameOf returns the name of the process that has a pid, "" for none. Each request of a program asks for it, so it makes no list.
func (s *Supervisor) NameOf(pid int) string {
	for _, m := range s.current.Load().lexical() {
		if m.PID() == pid {
			return m.namespec().String()
		}
	}
	return ""
}

// LastLines returns the last lines of output of the latest run of a process, be there a log or not.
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

// Lost returns why output of a process cannot be written to its log, "" when it can.
func (s *Supervisor) Lost(ns process.Namespec) string {
	m, err := s.current.Load().find(ns)
	if err != nil {
		return ""
	}
	logs := m.Counts().Logs
	return cmp.Or(logs[child.Stdout].Lost, logs[child.Stderr].Lost)
}

// Loaded returns the configuration that was read last. What is active may be older.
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

// Active returns the active groups by priority as they were configured.
func (s *Supervisor) Active() []config.Group {
	var all []config.Group
	for _, g := range s.current.Load().byPriority() {
		all = append(all, g.config)
	}
	return all
}

// Pool is the state of an event listener pool.
type Pool struct {
	Name    string
	Queued  int    // events that wait for a listener
	Size    int    // how many may wait, buffer_size
	Dropped uint64 // events that gave way to newer ones, since the pool became active
}

// Pools returns the active event listener pools by name.
func (s *Supervisor) Pools() []Pool {
	var all []Pool
	for _, g := range s.current.Load().added() {
		if g.pool != nil {
			all = append(all, g.pool.describe(g.config.Name))
		}
	}
	sort.Slice(all, func(i, j int) bool { return all[i].Name < all[j].Name })
	return all
}

// Configured is a group of the configuration that was read last.
type Configured struct {
	config.Group
	InUse bool // a group of that name is active
}

// Configured returns the groups of the configuration that was read last, the source of getAllConfigInfo.
func (s *Supervisor) Configured() []Configured {
	active := s.current.Load()
	var all []Configured
	for _, g := range s.loaded.Load().Groups {
		all = append(all, Configured{Group: g, InUse: active.named(g.Name) != nil})
	}
	return all
}

// Section returns where the configuration that was read last has the program of a process, as file:line; "" when it has not.
func (s *Supervisor) Section(ns process.Namespec) string {
	m, err := s.current.Load().find(ns)
	if err != nil {
		return ""
	}
	return s.loaded.Load().ProgramSection(m.spec.Program).String()
}

func (m *managed) process() Process { return Process{Info: m.Info(), Spec: m.spec} }

func (g *group) describe() Group {
	return Group{
		Name:      g.config.Name,
		Kind:      g.config.Kind,
		Priority:  g.config.Priority,
		Processes: processes(g.byPriority),
	}
}

func processes(list []*managed) []Process {
	all := make([]Process, len(list))
	for i, m := range list {
		all[i] = m.process()
	}
	return all
}
