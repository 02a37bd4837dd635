package supervisor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// Planned is what an update would do to one process.
type Planned struct {
	Namespec process.Namespec
	Action   Action
	Running  bool     // it would be stopped
	Starts   bool     // it would be started afterwards
	Options  []string // names of those that differ, for ChangeAction and RestartAction
	Values   []string // the old and new values of these options, as config.ChangedValues describes them
}

// Action is what an update does to a process.
type Action string

// The actions.
const (
	AddAction     Action = "add"
	ChangeAction  Action = "change" // of one that does not run
	RestartAction Action = "restart"
	RemoveAction  Action = "remove"
)

// Plan returns what an update to a configuration would do, in its order, and does nothing. It fails if a group has mistakes.
func (s *Supervisor) Plan(cfg *config.Config) ([]Planned, error) {
	if err := cfg.Mistakes(); err != nil {
		return nil, err
	}
	return s.PlanGroups(cfg, func(string) bool { return true })
}

// PlanGroups is Plan for an update of some groups. Mistakes in the others do not count.
func (s *Supervisor) PlanGroups(cfg *config.Config, wanted func(group string) bool) ([]Planned, error) {
	to, all := load(cfg), []Planned{}
	changes := s.changes(cfg)
	for _, name := range slices.Concat(changes.Removed, changes.Changed, changes.Added) {
		if !wanted(name) {
			continue
		}
		u, err := s.newUpdate(to, name)
		if err != nil {
			return nil, err
		}
		for _, name := range u.stale() {
			all = append(all, u.plan(name))
		}
	}
	return all, nil
}

// plan tells what becomes of one of the processes that are stale.
func (u *update) plan(name string) Planned {
	p := Planned{Namespec: process.Namespec{Group: u.name, Process: name}, Action: AddAction, Options: []string{}}
	spec := u.spec(name)
	m, err := u.current.Load().find(p.Namespec)
	p.Running = err == nil && m.Info().State.IsRunning()
	p.Starts = spec != nil && (spec.Autostart ||
		p.Running && u.deps.Elsewhere != nil && u.deps.Elsewhere.Managed(u.name))
	switch {
	case err != nil:
		return p
	case spec == nil:
		p.Action = RemoveAction
		return p
	case p.Running:
		p.Action = RestartAction
	default:
		p.Action = ChangeAction
	}
	before := u.current.Load().named(u.name).config
	p.Options, p.Values = config.Options(before, *u.now, name), config.ChangedValues(before, *u.now, name)
	return p
}
