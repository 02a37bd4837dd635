package node

import (
	"context"
	"errors"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
)

// Replicas is the part of this node's process manager that holds replicas. Its methods must be safe for concurrent
// use, and must not wait for a process to start or stop.
type Replicas interface {
	// ReplicatedPrograms returns the active programs that have replicas.
	ReplicatedPrograms() []process.ReplicatedProgram
	// AddReplica creates a replica without starting it. port is 0 unless the program has port=auto.
	AddReplica(ctx context.Context, program process.Namespec, index, port int) error
	// StartReplica starts a replica, or begins its schedule.
	StartReplica(ctx context.Context, name process.Namespec) error
	// StopReplica stops a replica and its schedule.
	StopReplica(ctx context.Context, name process.Namespec) error
	// CheckReplica runs the health check of a replica once, and returns its failure.
	CheckReplica(ctx context.Context, name process.Namespec) error
	// RemoveReplica stops a replica and then deletes it.
	RemoveReplica(ctx context.Context, name process.Namespec) error
}

// ProgramChanged notifies the cluster that a replicated program was added to this node or has changed.
func (n *Node) ProgramChanged(p process.ReplicatedProgram) {
	n.wake()
	n.inbox.put(cluster.LocalProgram{Program: p})
}

// ProgramRemoved notifies the cluster that this node does not have a replicated program any more.
func (n *Node) ProgramRemoved(name process.Namespec) {
	n.inbox.put(cluster.LocalProgramRemoved{Name: name})
}

// SetReplicaPlans replaces the plans of the roll-outs that are under way; see [cluster.LocalReplicaPlans].
func (n *Node) SetReplicaPlans(plans []cluster.ReplicaPlan) {
	if len(plans) > 0 {
		n.wake()
	}
	if !n.IsDormant() {
		n.inbox.put(cluster.LocalReplicaPlans{Plans: plans})
	}
}

// SetDataMark publishes the mark that this node has stored for an app. The zero Mark removes it. It never blocks.
func (n *Node) SetDataMark(app string, mark sticky.Mark) {
	n.wake()
	n.inbox.put(cluster.LocalDataMark{App: app, Mark: mark})
}

// localPrograms returns the replicated programs of the process manager as the node publishes them.
func (n *Node) localPrograms() (programs []process.ReplicatedProgram) {
	if n.cfg.Replicas == nil {
		return nil
	}
	for _, p := range n.cfg.Replicas.ReplicatedPrograms() {
		programs = append(programs, n.markOutdated(p))
	}
	return programs
}

// markOutdated marks a program as outdated until the daemon has started, so that the Master starts no replica here.
func (n *Node) markOutdated(p process.ReplicatedProgram) process.ReplicatedProgram {
	p.IsOutdated = p.IsOutdated || n.pendingStart != nil
	return p
}

// syncLocalPrograms replaces the core's replicated programs of this node with those of the process manager.
func (n *Node) syncLocalPrograms(driverCtx context.Context) {
	isActive := map[process.Namespec]bool{}
	for _, p := range n.localPrograms() {
		isActive[p.Name()] = true
		n.step(driverCtx, cluster.LocalProgram{Program: p})
	}
	for _, p := range n.View().Programs {
		if !isActive[p.Name] {
			n.step(driverCtx, cluster.LocalProgramRemoved{Name: p.Name})
		}
	}
}

// checkReplica runs the health check of a local replica, and passes the result to the core.
func (n *Node) checkReplica(driverCtx context.Context, check cluster.CheckReplica) {
	result := cluster.ReplicaChecked{Check: check}
	if err := n.cfg.Replicas.CheckReplica(driverCtx, check.Name); err != nil {
		result.Failure = err.Error()
	}
	n.inbox.put(result)
}

// executeReplicaOrder executes an order that adds, starts, stops or removes a replica.
func (n *Node) executeReplicaOrder(ctx context.Context, o cluster.Order) error {
	replicas := n.cfg.Replicas
	if replicas == nil {
		return errors.New("the node runs no replicas")
	}
	ctx, cancel := transit.WithTimeout(ctx, orderTimeout)
	defer cancel()
	switch o.Action {
	case cluster.AddReplica:
		program := process.Namespec{Group: o.Namespec.Group, Process: o.Assignment.Program}
		return replicas.AddReplica(ctx, program, o.Assignment.Index, o.Assignment.Port)
	case cluster.StartReplica:
		return replicas.StartReplica(ctx, o.Namespec)
	case cluster.StopReplica:
		return replicas.StopReplica(ctx, o.Namespec)
	default:
		return replicas.RemoveReplica(ctx, o.Namespec)
	}
}
