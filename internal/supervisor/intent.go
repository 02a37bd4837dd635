package supervisor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
)

// Book returns what users have asked of a process, or of the replicas of a program, on all nodes. It reads the one store
// that keeps the stops of that kind of process, so a record from before a change of the kind does not count.
func (s *Supervisor) Book(name process.Namespec) (book intent.Book) {
	m, err := s.current.Load().find(name)
	switch {
	case (err != nil || m.isReplica()) && s.deps.Replicas != nil:
		return s.deps.Replicas.Book(name)
	case err != nil:
		return nil
	case len(s.clusterJobs([]*proc{m})) > 0:
		return s.deps.Leases.Book(name)
	case s.deps.Remote != nil:
		book = s.deps.Remote.Book(name)
	}
	if isKept, _ := s.lookupClusterDesired(m.spec); isKept {
		return book
	}
	book = slices.DeleteFunc(book, func(r intent.Record) bool { return r.Node == s.deps.Node })
	return append(book, s.readOwnRecord(m))
}

// readOwnRecord returns the record of a process whose stop this node keeps: in memory, in DesiredState or in Jobs.
func (s *Supervisor) readOwnRecord(m *proc) intent.Record {
	r := intent.Record{Name: m.namespec(), Node: s.deps.Node}
	info := m.Info()
	if !s.isStoppedOnRequest(m, &info) {
		return r
	}
	r.Want = intent.Stop
	if stop := m.lastStop.Load(); stop != nil && !isJob(m.spec) {
		r.Via = stop.via
	}
	if isJob(m.spec) && !info.Disabled && s.jobs.get(m.namespec().String()).IsStoppedByAll {
		r.Via = intent.ByAll
		r.IsStopOfAllHere = true
	}
	return r
}
