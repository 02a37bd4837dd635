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
	Running  bool     // Running is true if the update would stop the process.
	Starts   bool     // Starts is true if the update would start the process.
	Options  []string // Options names the changed options, for ChangeAction and RestartAction.
	Values   []string // Values holds their old and new values; see config.ChangedValues.
}

// Action is what an update does to a process.
type Action string

// These are the actions that an update can take on a process.
const (
	AddAction     Action = "add"
	ChangeAction  Action = "change" // ChangeAction replaces a process that is not running.
	RestartAction Action = "restart"
	RemoveAction  Action = "remove"
)

// Plan is a dry run: it returns the steps of an update to cfg, in order, without changing anything. It fails if
// any group of cfg is invalid.
func (s *Supervisor) Plan(cfg *config.Config) ([]Planned, error) {
	if err := cfg.BrokenError(); err != nil {
		return nil, err
	}
	return s.PlanGroups(cfg, func(string) bool { return true })
}

// PlanGroups is like Plan, but covers only the groups for which wanted returns true. It ignores errors in other
// groups.
func (s *Supervisor) PlanGroups(cfg *config.Config, wanted func(group string) bool) ([]Planned, error) {
	to, all := newLoadedConfig(cfg), []Planned{}
	changes := s.Changes(cfg)
	for _, name := range slices.Concat(changes.Removed, changes.Changed, changes.Added) {
		if !wanted(name) {
			continue
		}
		u, err := s.newUpdate(to, name)
		if err != nil {
			return nil, err
		}
		for _, name := range u.stale() {
			all = append(all, u.planProcess(name))
		}
	}
	return all, nil
}

// planProcess describes what the update would do to the named process, which must be new, changed or removed.
func (u *update) planProcess(name string) Planned {
	p := Planned{Namespec: process.Namespec{Group: u.name, Process: name}, Action: AddAction, Options: []string{}}
	spec := u.spec(name)
	m, err := u.current.Load().find(p.Namespec)
	p.Running = err == nil && m.Info().State.IsRunning()
	p.Starts = spec != nil && (spec.Autostart ||
		p.Running && u.deps.Remote != nil && u.deps.Remote.Managed(u.name))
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
	p.Options, p.Values = config.ChangedOptions(before, *u.target, name), config.ChangedValues(before, *u.target, name)
	return p
}
