package supervisor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// The spare of a program is an extra replica with the new version, which the Master adds as soon as the node offers
// that version. This file lets a Trial prove the spares before it stops the processes that work.

// spareStep is the step of an update in which the spares start and soak.
type spareStep struct {
	programs []process.Namespec
	prove    func() error
}

// ProveSparesFirst makes Update offer the new version of the programs, which must be in one group, and then call prove.
// Before that, Update replaces only the processes of the group that are down, and those that the programs depend on.
// An error of prove ends the update. prove may call the other methods of the trial.
func (t *Trial) ProveSparesFirst(programs []process.Namespec, prove func() error) {
	t.spares = &spareStep{programs: programs, prove: prove}
}

// awaitsSpares reports whether the spares have yet to be proved, and belong to the group of an update.
func (t *Trial) awaitsSpares(u *update) bool {
	return t.spares != nil && t.spares.programs[0].Group == u.name && !u.recreate
}

// planBatches returns the batches of an update, and how many of them come before the spares.
func (t *Trial) planBatches(u *update) (batches [][]string, beforeSpares int) {
	all := u.trialBatches()
	if !t.awaitsSpares(u) {
		return all, 0
	}
	var needs []process.Dependency
	for _, program := range t.spares.programs {
		if next := u.template(program.Process); next != nil {
			needs = append(needs, next.First.Dependencies...)
		}
	}
	var later [][]string
	for _, names := range slices.Backward(all) { // A batch follows its dependencies.
		if !t.precedesSpares(u, names, needs) {
			later = slices.Insert(later, 0, names)
			continue
		}
		batches = slices.Insert(batches, 0, names)
		for _, name := range names {
			if next := u.spec(name); next != nil {
				needs = append(needs, next.Dependencies...)
			}
		}
	}
	if len(later) == 0 { // The replicas on other nodes still rely on the step.
		later = [][]string{nil}
	}
	return append(batches, later...), len(batches)
}

// precedesSpares reports whether a batch is replaced before the spares are proved. needs holds their dependencies.
func (t *Trial) precedesSpares(u *update, names []string, needs []process.Dependency) bool {
	isProtected := func(m *proc) bool {
		return m.Info().State == process.Running && slices.Contains(t.spares.programs, m.programName())
	}
	isDown := true
	for _, m := range u.active(names) {
		if isProtected(m) || slices.ContainsFunc(t.s.restartedWith(m), isProtected) {
			return false
		}
		isDown = isDown && m.hasBudget() && m.Info().State != process.Running
	}
	return slices.ContainsFunc(names, func(name string) bool {
		next := u.spec(name)
		return next != nil && (isDown && len(next.Dependencies) == 0 ||
			slices.ContainsFunc(needs, func(need process.Dependency) bool { return meetsDependency(next, need) }))
	})
}

// proveSpares offers the new version without replacing a process, and carries out the spareStep. It does nothing
// unless the update awaits its spares.
func (r *replacement) proveSpares(u *update) error {
	if !r.awaitsSpares(u) || r.ctx.Err() != nil {
		return nil
	}
	step := r.spares
	r.spares = nil
	before := r.s.current.Load()
	if err := r.replaceBatch(u, nil, true); err != nil {
		return err
	}
	err := step.prove()
	if err != nil && r.cfg.DaemonCtx.Err() == nil {
		u.restoreTemplates(before)
	}
	return err
}

// restoreTemplates makes those templates of before active again to which a rollback could return only by removing all
// replicas, as from a fixed port to port=auto.
func (u *update) restoreTemplates(before *groupSet) {
	u.mu.Lock()
	defer u.mu.Unlock()
	g := u.current.Load().named(u.name)
	if g == nil || u.isSuperseded {
		return
	}
	var templates []*config.ReplicaTemplate
	for _, active := range g.config.Replicated {
		if old := before.template(active.Name()); keepsReplicas(old, active) && !keepsReplicas(active, old) {
			active = old
		}
		templates = append(templates, active)
	}
	next := *g
	next.config.Replicated = templates
	u.storeGroups(u.current.Load().replacing(&next))
	u.offerPrograms(u.name)
}
