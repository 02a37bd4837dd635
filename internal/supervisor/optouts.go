package supervisor

import "github.com/supvisors/supvisors/internal/process"

// followOptOuts gives the processes the OptOuts of the configuration that was just read, and each pool of listeners its
// choice of the long buffer. No update would do that, because neither counts as a change. The caller must hold mu.
func (s *Supervisor) followOptOuts() {
	for _, g := range s.current.Load().added() {
		configured, _ := s.loaded.Load().Group(g.config.Name)
		if isLong, ok := g.config.Listener.UpdatedLongBuffer(configured); ok {
			g.pool.SetLongBuffer(isLong)
		}
		for _, m := range g.procs {
			current := m.Spec().OptOuts
			if next := g.config.UpdatedOptOuts(m.spec, current, configured); next != current {
				m.SetOptOuts(next)
			}
		}
	}
}

// restoreOptOuts sets the OptOuts of a group after an in-place upgrade. Its saved specs lack them, and so do the saved
// processes of the previous release. It sets HasLongBuffer for the same reason.
func (s *Supervisor) restoreOptOuts(g *SavedGroup) {
	configured, _ := s.loaded.Load().Group(g.Config.Name)
	if isLong, ok := g.Config.Listener.UpdatedLongBuffer(configured); ok {
		g.Config.Listener.HasLongBuffer = isLong
	}
	for i, spec := range g.Config.Specs {
		memory := &g.Processes[i].Actor.Memory
		memory.OptOuts = g.Config.UpdatedOptOuts(spec, memory.OptOuts, configured)
		spec.OptOuts = memory.OptOuts
	}
}

// StopEndsTree reports whether every stop of a process also ends its descendants. It never blocks.
func (s *Supervisor) StopEndsTree(ns process.Namespec) bool {
	m, err := s.current.Load().find(ns)
	return err == nil && m.Spec().TreeRule() >= process.TreeEndsInStop
}
