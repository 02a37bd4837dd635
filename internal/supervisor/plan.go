package supervisor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// Planned is what an update would do to one process. It describes a whole replicated program if the update
// changes the program, but touches none of its replicas on this node.
type Planned struct {
	Namespec process.Namespec
	Action   Action
	Running  bool     // Running is true if the update would stop the process.
	Starts   bool     // Starts is true if the update would start the process.
	Options  []string // Options names the changed options, for ChangeAction and RestartAction.
	Values   []string // Values holds their old and new values; see config.ChangedValues.
	IsSpared bool     // IsSpared is true for a replica that the node will replace by itself, within its budget.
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
// any group of cfg outside the apps is invalid.
func (s *Supervisor) Plan(cfg *config.Config) ([]Planned, error) {
	if err := cfg.NodeError(); err != nil {
		return nil, err
	}
	return s.PlanGroups(cfg, s.OwnedByFiles(cfg))
}

// PlanGroups is like Plan, but covers only the groups for which wanted returns true. It ignores errors in other
// groups. wanted must not call the Supervisor.
func (s *Supervisor) PlanGroups(cfg *config.Config, wanted func(group string) bool) ([]Planned, error) {
	to, all := newLoadedConfig(cfg), []Planned{}
	changes := s.changesOf(cfg, wanted)
	for _, name := range slices.Concat(changes.Removed, changes.Changed, changes.Added) {
		u, err := s.newUpdate(to, name)
		if err != nil {
			return nil, err
		}
		stale := u.stale()
		for _, name := range stale {
			all = append(all, u.planProcess(name))
		}
		all = append(all, u.planTemplates(stale)...)
	}
	return all, nil
}

// planProcess describes what the update would do to the named process, which must be new, changed or removed.
func (u *update) planProcess(name string) Planned {
	p := Planned{Namespec: process.Namespec{Group: u.name, Process: name}, Action: AddAction, Options: []string{}}
	spec := u.spec(name)
	m, err := u.current.Load().find(p.Namespec)
	p.Running = err == nil && m.Info().State.IsRunning() && !u.sparesRun(m)
	p.Starts = spec != nil && (u.Autostarts(spec) || p.Running && u.isManagedByMaster(u.name))
	if err == nil && spec != nil && isReplica(spec) {
		p.Starts = !m.stopRequested.Load() && !isJob(spec)
		p.IsSpared = m.needsReplacement()
	}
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

// planTemplates describes the changes to replicated programs that the plans of the stale processes do not show.
func (u *update) planTemplates(stale []string) (all []Planned) {
	var before, after config.Group
	if g := u.current.Load().named(u.name); g != nil {
		before = g.config
	}
	if u.target != nil {
		after = *u.target
	}
	for _, t := range before.Replicated {
		isShown := slices.ContainsFunc(stale, t.HasReplica) || slices.Contains(stale, t.Program)
		if u.template(t.Program) == nil && !isShown {
			all = append(all, Planned{Namespec: t.Name(), Action: RemoveAction, Options: []string{}})
		}
	}
	for _, t := range after.Replicated {
		active := findTemplate(before.Replicated, t.Program)
		switch {
		case t.Equal(active), keepsReplicas(active, t) && slices.ContainsFunc(stale, t.HasReplica):
		case active == nil:
			all = append(all, Planned{Namespec: t.Name(), Action: AddAction, Options: []string{}})
		default:
			all = append(all, Planned{
				Namespec: t.Name(),
				Action:   ChangeAction,
				Options:  config.ChangedOptions(before, after, t.Program),
				Values:   config.ChangedValues(before, after, t.Program),
			})
		}
	}
	return all
}
