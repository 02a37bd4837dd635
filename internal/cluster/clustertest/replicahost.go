package clustertest

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// This file simulates what the process manager and the disk of one node do for replicas.

// section is a replicated program in the configuration file of one node.
type section struct {
	process.ReplicatedProgram
	// behavior describes the program's processes on this node.
	behavior Program
	// isDropping is true while an update removes all replicas of the program from the node.
	isDropping bool
}

// disk holds the settings of a node across its restarts.
type disk struct {
	file settings.File
	// displaced holds the records that the node has set aside.
	displaced []settings.Record
	// delay is the extra time that each write takes.
	delay  time.Duration
	isFull bool
	// refused holds the records that the node has tried to write while the disk was full.
	refused settings.Set
}

// findSection returns the node's section of a program, or nil.
func (n *Node) findSection(program process.Namespec) *section {
	for _, s := range n.sections {
		if s.Name() == program {
			return s
		}
	}
	return nil
}

// readSections returns the replicated programs of a node that is booting.
func (n *Node) readSections() (programs []process.ReplicatedProgram) {
	for _, s := range n.sections {
		s.ReadAt = int64(n.wall() * 1e6)
		s.Replacing = nil
		programs = append(programs, s.ReplicatedProgram)
	}
	return programs
}

// editSection changes the options of a program in the node's file. A node that is up applies the change.
func (n *Node) editSection(program process.Namespec, edit func(*process.ReplicaOptions)) {
	s := n.findSection(program)
	if s == nil || n.frozen {
		return
	}
	edit(&s.ReplicaOptions)
	s.ReadAt = int64(n.wall() * 1e6)
	n.w.logf(n, "has %s with %+v", program, s.ReplicaOptions)
	n.step(cluster.LocalProgram{Program: s.ReplicatedProgram})
}

// saveSettings writes the settings in the background. A power cut or an upgrade loses a write that has not finished.
func (n *Node) saveSettings(file settings.File) {
	core := n.core
	n.afterInRun(n.w.delay()+n.disk.delay, func() {
		if n.core != core {
			return
		}
		if n.disk.isFull {
			n.disk.refused, _ = n.disk.refused.Merge(file.Records)
			n.step(cluster.SettingsSaved{Error: "no space left on device"})
			return
		}
		for _, displaced := range file.Displaced {
			n.disk.displaced = append(n.disk.displaced, displaced.Records...)
		}
		n.disk.file = file
		n.step(cluster.SettingsSaved{})
	})
}

// copiesOf returns the replicas of a program that exist on the node, in any state.
func (n *Node) copiesOf(program process.Namespec) (copies []*child) {
	for _, ch := range n.procs {
		if n.core != nil && !ch.isRemoved && ch.programName() == program {
			copies = append(copies, ch)
		}
	}
	return copies
}

func (ch *child) programName() process.Namespec {
	return process.Namespec{Group: ch.info.Group, Process: ch.info.Program}
}

// isServing reports whether a replica is RUNNING with a good page or, for a job, has an active schedule.
func (ch *child) isServing() bool {
	return ch.info.State == process.Running && !ch.hasBadPage || ch.info.NextRun != 0
}

// executeReplicaOrder adds, starts, stops or removes a replica.
func (n *Node) executeReplicaOrder(o cluster.Order) error {
	ch := n.findConfigured(o.Namespec)
	switch {
	case n.w.injectsFault(100):
		n.w.logf(n, "forgets to %s %s", o.Action, o.Namespec)
	case n.isShuttingDown && (o.Action == cluster.AddReplica || o.Action == cluster.StartReplica):
		return errors.New("SHUTDOWN_STATE")
	case o.Action == cluster.AddReplica && ch == nil:
		return n.addReplica(o)
	case o.Action == cluster.AddReplica:
		ch.isLeaving = false
	case o.Action == cluster.RemoveReplica && ch == nil:
	case ch == nil:
		return errors.New("BAD_NAME")
	case o.Action == cluster.StartReplica:
		return n.startReplica(ch)
	default:
		ch.isLeaving = ch.isLeaving || o.Action == cluster.RemoveReplica
		n.recordFinalPage(ch, o)
		n.stopReplica(ch, o.DueDependents()...)
	}
	return nil
}

func (n *Node) addReplica(o cluster.Order) error {
	s := n.findSection(process.Namespec{Group: o.Namespec.Group, Process: o.Assignment.Program})
	if s == nil || s.isDropping || s.ReplicaName(s.Program, o.Assignment.Index) != o.Namespec.Process {
		return errors.New("an update is removing the replicas of the program from this node")
	}
	p := s.behavior
	p.Group = s.Group
	p.Name = o.Namespec.Process
	p.ProgramName = s.Program
	p.Index = o.Assignment.Index
	// PIDs derive from gen, and must differ from those of earlier copies.
	ch := &child{prog: &p, info: n.initialInfo(&p), gen: n.w.Steps}
	ch.info.Job = s.IsJob
	ch.info.IsReplica = true
	ch.isSpare = o.Assignment.IsSpare
	ch.info.Replica.IsExclusive = s.IsExclusive && !s.IsJob // The leases of jobs are not simulated.
	ch.info.Replica.Version = s.Version
	ch.info.Replica.UnhealthyStopDelay = p.UnhealthyAfter
	if s.Port != 0 || s.HasAutoPort {
		ch.info.Replica.Port = cmp.Or(o.Assignment.Port, s.Port+p.Index)
	}
	n.procs = append(n.procs, ch)
	n.w.logf(n, "adds %s", o.Namespec)
	n.reportChild(ch)
	return nil
}

func (n *Node) startReplica(ch *child) error {
	if ch.isLeaving {
		return errors.New("it is being removed from this node")
	}
	ch.shouldRun = true
	switch {
	case ch.info.Job:
		ch.info.NextRun = n.wall() + time.Hour.Seconds()
		n.reportChild(ch)
	case ch.info.State.IsStopped() && !ch.isReplacing:
		ch.info.FatalRetries = 0
		n.launch(ch)
	}
	return nil
}

// planFatalRetry starts a replica that has just become FATAL again, after the delay that the process core chooses.
func (n *Node) planFatalRetry(ch *child) {
	if !ch.prog.RetriesFatal {
		return
	}
	var now time.Time
	state := process.Snapshot{State: process.Fatal, FatalRetries: ch.info.FatalRetries}
	state.PlanFatalRetry(&process.Spec{AppDefaults: process.AppDefaults{RetriesFatal: true}}, now)
	n.afterForChild(ch, state.RetryAt.Sub(now), func() {
		if ch.shouldRun && !ch.isReplacing {
			ch.info.FatalRetries++
			n.launch(ch)
		}
	})
}

func (n *Node) stopReplica(ch *child, due ...dependency.Run) {
	ch.shouldRun = false
	if ch.info.NextRun != 0 || ch.info.WillRetry {
		ch.info.NextRun = 0
		ch.info.WillRetry = false
		n.reportChild(ch)
	}
	n.stop(ch, cluster.OriginCluster, due...)
	n.removeIfLeaving(ch)
}

// removeIfLeaving deletes a replica that has stopped and whose removal was ordered.
func (n *Node) removeIfLeaving(ch *child) {
	if !ch.isLeaving || ch.isRemoved || !ch.info.State.IsStopped() {
		return
	}
	ch.isRemoved = true
	ch.gen++
	n.procs = slices.DeleteFunc(slices.Clone(n.procs), func(other *child) bool { return other == ch })
	n.w.logf(n, "removes %s", ch.info.Namespec())
	n.step(cluster.LocalRemoved{Namespec: ch.info.Namespec()})
}

func (n *Node) reportChild(ch *child) {
	ch.info.Now = n.wall()
	ch.info.NowMono = n.mono()
	n.step(cluster.LocalProcess{Info: ch.info})
}

// replaceInPlace stops a RUNNING replica, replaces its process and starts the new one, as an update does.
func (n *Node) replaceInPlace(ch *child) {
	n.setReplacing(ch, true)
	n.stop(ch, cluster.OriginNode)
	n.afterInRun(ch.prog.StopDuration+100*time.Millisecond, func() {
		if !ch.isRemoved && ch.info.State.IsStopped() {
			n.step(cluster.LocalRemoved{Namespec: ch.info.Namespec()})
			n.reportChild(ch)
			if ch.shouldRun {
				n.launch(ch)
			}
		}
		n.setReplacing(ch, false)
	})
}

func (n *Node) setReplacing(ch *child, isReplacing bool) {
	ch.isReplacing = isReplacing
	s := n.findSection(ch.programName())
	s.Replacing = slices.DeleteFunc(slices.Clone(s.Replacing), func(name string) bool { return name == ch.info.Name })
	if isReplacing {
		s.Replacing = append(s.Replacing, ch.info.Name)
	}
	n.w.logf(n, "is replacing %v", s.Replacing)
	n.step(cluster.LocalProgram{Program: s.ReplicatedProgram})
}
