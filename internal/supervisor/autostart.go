package supervisor

import "github.com/supvisors/supvisors/internal/process"

// Autostarts returns the effective value of the option autostart for a process. In a cluster, it may be false although
// spec.Autostart is true. It never blocks.
func (s *Supervisor) Autostarts(spec *process.Spec) bool {
	if s.deps.Remote == nil {
		return spec.Autostart
	}
	return s.deps.Remote.Autostarts(s.Loaded(), spec)
}
