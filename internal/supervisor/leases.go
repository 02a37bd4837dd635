package supervisor

import "github.com/supvisors/supvisors/internal/process"

// CheckLease makes the actor of a process check its lease again. It never blocks.
func (s *Supervisor) CheckLease(ns process.Namespec) {
	if m, err := s.current.Load().find(ns); err == nil {
		m.CheckLease()
	}
}

// RunMissed repeats the run of a job that a failed node did not finish. It never blocks.
func (s *Supervisor) RunMissed(ns process.Namespec, due int64) {
	if m, err := s.current.Load().find(ns); err == nil {
		m.RunMissed(due)
	}
}
