package supervisor

import (
	"context"
	"sync"

	"github.com/supvisors/supvisors/internal/process"
)

// A reservation lists replicas in ReplicatedProgram.Replacing while one operation restarts or replaces them in place.
// Without it, the Master would see a replica that is stopped or gone, and start it elsewhere. A reservation covers
// the name of a replica, and so its successor too. The zero value is an empty reservation.
type reservation struct {
	mu       sync.Mutex
	owner    *Supervisor
	replicas []*proc
}

// reservedReplica is the state of a replica that has reservations.
type reservedReplica struct {
	// operations counts the reservations that have not been released. StartReplica leaves the start to the last one.
	operations int
	// listings also counts the released reservations whose replica has yet to reach STARTING.
	listings int
	// hasStartOrder is true if StartReplica was called during the operations.
	hasStartOrder bool
}

// ReserveReplicas keeps the scheduler from starting or moving the replicas of this node until release is called.
func (s *Supervisor) ReserveReplicas() (release func(context.Context)) {
	reserved := &reservation{}
	s.reserve(reserved, s.current.Load().all()...)
	return reserved.release
}

// reserve adds the replicas in list to r, and ignores other processes.
func (s *Supervisor) reserve(r *reservation, list ...*proc) {
	var replicas []*proc
	for _, m := range list {
		if m.isReplica() {
			replicas = append(replicas, m)
		}
	}
	s.offers.list(replicas)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.owner = s
	r.replicas = append(r.replicas, replicas...)
}

// release empties the reservation. It starts the replicas that should run and that the operation has left stopped,
// for example because it has failed. Each replica stays listed until its STARTING event has been published.
func (r *reservation) release(ctx context.Context) {
	r.mu.Lock()
	s, replicas := r.owner, r.replicas
	r.replicas = nil
	r.mu.Unlock()
	if len(replicas) == 0 {
		return
	}
	var finished []*proc
	for _, reserved := range replicas {
		isLast, hasStartOrder := s.offers.endOperation(reserved)
		if isLast {
			// An error means that the replica has been removed or disabled.
			_ = s.startHeld(ctx, reserved.namespec(), func(info process.Info) bool {
				return isLeftStopped(info) || hasStartOrder && isDown(info)
			})
		}
		m, err := s.findReplica(reserved.namespec())
		if !isLast || err != nil || !m.Info().Again {
			finished = append(finished, reserved)
			continue
		}
		go func() {
			// An error means that no start will follow.
			_, _ = m.Wait(s.work, func(info process.Info) bool { return !info.Again })
			s.offers.unlist([]*proc{reserved})
		}()
	}
	s.offers.unlist(finished)
}

// isLeftStopped reports whether a process is STOPPED, or will be once its child has exited.
func isLeftStopped(info process.Info) bool {
	return info.State == process.Stopped || info.State == process.Stopping && !info.Again
}

// list begins an operation on each replica, and publishes the names that were not listed yet.
func (o *offers) list(replicas []*proc) {
	o.mu.Lock()
	defer o.mu.Unlock()
	changed := map[process.Namespec]bool{}
	for _, m := range replicas {
		program := m.programName()
		if o.reserved[program] == nil {
			o.reserved[program] = map[string]*reservedReplica{}
		}
		state := o.reserved[program][m.spec.Name]
		if state == nil {
			state = &reservedReplica{}
			o.reserved[program][m.spec.Name] = state
			changed[program] = true
		}
		state.operations++
		state.listings++
	}
	o.publishReserved(changed)
}

// postponeStart leaves the start of a replica to the operation that has reserved it, and reports whether there is one.
func (o *offers) postponeStart(m *proc) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	state := o.reserved[m.programName()][m.spec.Name]
	if state == nil || state.operations == 0 {
		return false
	}
	state.hasStartOrder = true
	return true
}

// endOperation ends an operation that list has begun. The last operation receives a postponed start.
func (o *offers) endOperation(m *proc) (isLast, hasStartOrder bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	state := o.reserved[m.programName()][m.spec.Name]
	state.operations--
	if state.operations > 0 {
		return false, false
	}
	hasStartOrder = state.hasStartOrder
	state.hasStartOrder = false
	return true, hasStartOrder
}

// unlist ends one listing of each replica, and withdraws the names that have no other.
func (o *offers) unlist(replicas []*proc) {
	o.mu.Lock()
	defer o.mu.Unlock()
	changed := map[process.Namespec]bool{}
	for _, m := range replicas {
		program := m.programName()
		state := o.reserved[program][m.spec.Name]
		state.listings--
		if state.listings == 0 {
			delete(o.reserved[program], m.spec.Name)
			changed[program] = true
		}
		if len(o.reserved[program]) == 0 {
			delete(o.reserved, program)
		}
	}
	o.publishReserved(changed)
}

// publishReserved reports the reserved replicas of the programs that are still offered. The caller must hold mu.
func (o *offers) publishReserved(programs map[process.Namespec]bool) {
	for name := range programs {
		if p, isOffered := o.programs[name]; isOffered {
			o.publish(p)
		}
	}
}
