package supervisor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// No rollback follows a lenient trial. If the budget refuses to stop a replica, that replica is spared: it keeps
// serving with its version, and the node publishes its name until Trial.ReplaceSpared or another update changes it.

// Sparing says which change a spared replica has missed.
type Sparing struct {
	// NeedsReplacement is true if the spec is outdated. Otherwise only the child with this PID is.
	NeedsReplacement bool `json:"needs_replacement,omitempty"`
	PID              int  `json:"pid,omitempty"`
}

func (m *proc) needsReplacement() bool {
	sparing := m.sparing.Load()
	return sparing != nil && sparing.NeedsReplacement
}

// sparedNames returns the names of the spared replicas of a program.
func (g *group) sparedNames(program string) (names []string) {
	for _, m := range g.procs {
		if m.sparing.Load() != nil && m.spec.Program == program {
			names = append(names, m.spec.Name)
		}
	}
	return names
}

// spareReplacement records that the update has not replaced a replica.
func (u *update) spareReplacement(m *proc) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.spared = append(u.spared, m.spec.Name)
	u.deferReplacement(m, u.spec(m.spec.Name))
	u.offerPrograms(u.name)
}

// deferReplacement marks a replica as spared, and makes its further starts use next, which may be nil. Other sockets or
// another lease need a new actor, so they must wait for the replacement. The caller must hold mu.
func (s *Supervisor) deferReplacement(m *proc, next *process.Spec) {
	m.sparing.Store(&Sparing{NeedsReplacement: true})
	if next == nil || !slices.Equal(next.Sockets, m.spec.Sockets) ||
		next.Replica.IsExclusive != m.spec.Replica.IsExclusive {
		return
	}
	if resolved, err := s.resolveAutoLogs(next); err == nil { // The replacement reports the same error.
		m.SetNextSpec(resolved)
	}
}

// restoreSparing marks the replicas of g that were spared before an upgrade in place.
func (s *Supervisor) restoreSparing(g *group, saved []SavedProcess) {
	for i, m := range g.procs {
		m.sparing.Store(saved[i].Sparing)
	}
	if !slices.ContainsFunc(g.procs, (*proc).needsReplacement) {
		return
	}
	spared := slices.DeleteFunc(replicasWithSuccessor(g.config, g), func(m *proc) bool { return !m.needsReplacement() })
	successors := map[*proc]*process.Spec{}
	_, _ = withSuccessors(g.config, spared, successors) // The replacement reports the same error.
	for _, m := range g.procs {
		if m.needsReplacement() {
			s.deferReplacement(m, successors[m])
		}
	}
}

// spareRestart records that the trial has not restarted a replica.
func (t *Trial) spareRestart(m *proc) {
	if !m.needsReplacement() {
		m.sparing.Store(&Sparing{PID: m.PID()})
		t.publishSpared(m.spec.Group)
	}
}

// endSparedRestart records that a process no longer waits for a restart.
func (t *Trial) endSparedRestart(m *proc) {
	if !m.needsReplacement() && m.sparing.Swap(nil) != nil {
		t.publishSpared(m.spec.Group)
	}
}

func (t *Trial) publishSpared(group string) {
	t.s.mu.Lock()
	defer t.s.mu.Unlock()
	t.s.offerPrograms(group)
}

// ReplaceSpared makes up for the change that a spared replica has missed, within the budget.
func (t *Trial) ReplaceSpared(name process.Namespec) {
	defer t.publishSpared(name.Group)
	m, err := t.s.findReplica(name)
	if err != nil || m.isLeaving.Load() {
		return
	}
	switch sparing := m.sparing.Load(); {
	case sparing == nil:
	case sparing.NeedsReplacement:
		t.fail(t.replaceOne(name))
	case sparing.PID == m.PID():
		t.Restart(func(spec *process.Spec) bool { return spec.Namespec() == name }, false)
	default:
		t.endSparedRestart(m)
	}
}

// replaceOne replaces a replica, and leaves the other processes of its group alone.
func (t *Trial) replaceOne(name process.Namespec) error {
	u, err := t.s.newUpdate(t.s.loaded.Load(), name.Group)
	if err != nil {
		return err
	}
	end, err := u.begin(t.ctx)
	defer end()
	replicas := u.replacedInPlace([]string{name.Process})
	if err != nil || len(replicas) == 0 {
		return err
	}
	r := &replacement{Trial: t, before: t.s.readStates(), suspended: map[*proc]processState{}}
	defer r.resumeSuspended()
	return r.replaceReplicas(u, replicas)
}
