package supervisor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// releaseLogs marks the log timestamps of removed processes for cleanup. The log files stay for their successors.
func (s *Supervisor) releaseLogs(list ...*proc) {
	for _, m := range list {
		s.rememberAutoLogs(m)
		// The logs of a former replica can still be read, and a process that is configured continues its logs.
		isGone := !m.isReplica() && !s.loaded.Load().hasProcess(m.namespec())
		for _, log := range []*process.LogSpec{&m.effectiveSpec.Stdout, &m.effectiveSpec.Stderr} {
			for _, path := range log.Files() {
				if log.Auto && path == log.File && isGone {
					s.deps.Marks.Discard(path)
				} else {
					s.deps.Marks.Release(path)
				}
			}
		}
	}
}

// hasProcess reports whether the configuration has a process, or a program that can have a replica of that name.
func (l *loadedConfig) hasProcess(ns process.Namespec) bool {
	g, isConfigured := l.Group(ns.Group)
	return isConfigured && (g.Template(ns.Process) != nil ||
		slices.ContainsFunc(g.Specs, func(spec *process.Spec) bool { return spec.Name == ns.Process }))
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
		return !loaded.hasProcess(ns)
	})
	if system, isReal := s.deps.Spawner.(*child.System); isReal {
		system.ForgetApps(func(name string) bool {
			_, isConfigured := loaded.App(name)
			return !isConfigured && active.named(name) == nil
		})
	}
}
