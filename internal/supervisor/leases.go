package supervisor

import "github.com/supvisors/supvisors/internal/process"

// CheckLease has a process ask for its lease again. It never waits.
func (s *Supervisor) CheckLease(ns process.Namespec) {
	if m, err := s.current.Load().find(ns); err == nil {
		m.CheckLease()
	}
}

// RunMissed runs a job that a lost node has not finished. It never waits.
func (s *Supervisor) RunMissed(ns process.Namespec, due int64) {
	if m, err := s.current.Load().find(ns); err == nil {
		m.RunMissed(due)
	}
}
