package supervisor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// releaseLogs marks the log timestamps of removed processes for cleanup. The log files are not deleted.
func (s *Supervisor) releaseLogs(list ...*proc) {
	for _, m := range list {
		for _, log := range []*process.LogSpec{&m.effectiveSpec.Stdout, &m.effectiveSpec.Stderr} {
			for _, path := range log.Files() {
				if log.Auto && path == log.File && !m.isReplica() { // No process gets this random name again.
					s.deps.Marks.Discard(path)
				} else {
					s.deps.Marks.Release(path)
				}
			}
		}
	}
}

// forgetUnconfigured drops what is remembered about the jobs and apps that are neither active nor configured. The
// caller must hold mu.
func (s *Supervisor) forgetUnconfigured() {
	active, loaded := s.current.Load(), s.loaded.Load()
	s.jobs.forget(func(name string) bool {
		ns := process.ParseNamespec(name)
		if _, err := active.find(ns); err == nil || active.isReplicaName(ns) {
			return false
		}
		g, isConfigured := loaded.Group(ns.Group)
		return !isConfigured || g.Template(ns.Process) == nil &&
			!slices.ContainsFunc(g.Specs, func(spec *process.Spec) bool { return spec.Name == ns.Process })
	})
	if system, isReal := s.deps.Spawner.(*child.System); isReal {
		system.ForgetApps(func(name string) bool {
			_, isConfigured := loaded.App(name)
			return !isConfigured && active.named(name) == nil
		})
	}
}
