package supervisor

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// SkipSurplus makes Update leave those replicas alone that the Master is going to remove from this node. A removed
// program stays active while it has such replicas.
func (t *Trial) SkipSurplus(isSurplus func(*process.Spec) bool) { t.isSurplus = isSurplus }

// withoutSurplus returns the processes of a batch that the trial replaces or removes now. It returns false if the
// whole group must stay for now. A lenient trial marks the surplus replicas as spared, because they keep running if the
// other replicas fail, and scaling up can then turn them into regular replicas.
func (r *replacement) withoutSurplus(u *update, names []string) ([]string, bool) {
	if r.isSurplus == nil || !u.hasReplicas {
		return names, true
	}
	due := slices.Clone(names)
	for _, m := range u.active(names) {
		isSurplus := m.isReplica() && !m.spec.IsTask && r.isSurplus(m.spec)
		if isSurplus && !u.convertsInPlace(m) && !slices.Contains(r.earlyReplicas, m) {
			due = slices.DeleteFunc(due, func(name string) bool { return name == m.spec.Name })
			if r.cfg.Lenient && m.hasBudget() && !u.recreate && u.spec(m.spec.Name) != nil {
				u.spareReplacement(m)
			}
		}
	}
	if u.recreate { // Such a group can only change as a whole.
		return names, u.target != nil || len(due) > 0 || len(names) == 0
	}
	return due, true
}

// convertsInPlace reports whether the program of a replica stays in its group, but in a form that cannot become
// active while the replica exists.
func (u *update) convertsInPlace(m *proc) bool {
	if next := u.template(m.spec.Program); next != nil {
		return !keepsReplicas(u.current.Load().template(m.programName()), next)
	}
	return u.target != nil && slices.ContainsFunc(u.target.Specs, func(spec *process.Spec) bool {
		return spec.Program == m.spec.Program || spec.Name == m.spec.Name
	})
}

// countReplicaRestarts returns how often the daemon has restarted each held replica by itself.
func (s *Supervisor) countReplicaRestarts() map[*proc]uint64 {
	restarts := map[*proc]uint64{}
	for _, m := range s.current.Load().all() {
		if m.isReplica() {
			restarts[m] = m.Counts().Restarts
		}
	}
	return restarts
}

// IncludeReplicas begins to monitor the wanted replicas that have been started since the given time, including those
// that have already failed. A failure is tolerated if wasDown returns true and the replica is older than the trial.
func (t *Trial) IncludeReplicas(since time.Time, wanted, wasDown func(*process.Spec) bool) {
	for _, m := range t.s.current.Load().all() {
		if !m.isReplica() || isJobOrTask(m.spec) || m.stopRequested.Load() || !wanted(m.spec) || t.hasHandled(m.namespec()) {
			continue
		}
		watch := m.Watch()
		info := watch.Info()
		restarts, existed := t.replicaRestarts[m]
		if existed && info.Start.Before(since) {
			continue
		}
		tolerated := existed && wasDown(m.spec)
		hasOnlyRecycled := t.predecessorOf(m).HasRecycled && info.Repairs == 0 && !m.spec.HasDomain()
		if m.Counts().Restarts > restarts && info.State.IsRunning() && !tolerated && !hasOnlyRecycled {
			t.fail(&UnhealthyError{Info: info, Reason: "it has exited during the roll-out"})
		}
		t.recordStart(m.namespec(), false)
		t.watch(m, watch, criteria{tolerated: tolerated, wasDown: wasDown(m.spec)})
	}
}
