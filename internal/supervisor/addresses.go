package supervisor

import "github.com/supvisors/supvisors/internal/process"

// AnnounceAddresses announces the virtual IP addresses of this host's programs to the local network again.
func (s *Supervisor) AnnounceAddresses() { s.addresses.AnnounceAll() }

// hasMoved reports whether a managed process that is FATAL here has another state in the cluster. It then runs on
// another node, or was stopped there.
func (s *Supervisor) hasMoved(ns process.Namespec) bool {
	if !s.isManagedByMaster(ns.Group) {
		return false
	}
	status, known := s.deps.Remote.Status(ns)
	return known && status.State != process.Fatal
}
