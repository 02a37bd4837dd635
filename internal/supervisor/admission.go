package supervisor

import (
	"fmt"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/intent/carrier"
	"github.com/supvisors/supvisors/internal/lib/recent"
	"github.com/supvisors/supvisors/internal/process"
)

// A command may take many calls and much time, so its start can arrive after a stop that a user has given later. The
// node that would spawn the child asks last, and refuses such a start.

// These are the results of a start that a later stop has overtaken.
var (
	errRestartCanceled = fmt.Errorf("%w: another request stopped the process during the restart", ErrAbnormalTermination)
	errStartCanceled   = fmt.Errorf("%w: a later request has stopped the process", ErrAbnormalTermination)
)

// errStopOvertaken is the result of the first half of a restart that a later stop has overtaken.
var errStopOvertaken = fmt.Errorf("%w", process.ErrNotRunning)

// commandLog has the last stop or restart that has reached each process. It is keyed by name, so that it also holds for
// the successor of a process. It is not handed over, because an upgrade in place ends the commands of this node.
type commandLog struct {
	mu     sync.Mutex // mu serializes the changes.
	byName recent.Map[process.Namespec, loggedCommand]
}

type loggedCommand struct {
	intent.Record
	// clusterVersion is the version of the cluster's record when a restart stopped the managed process. It is nil for
	// any other command.
	clusterVersion *intent.Version
}

// stampStop gives a user's stop the time of its arrival, unless it has a stamp.
func stampStop(cmd intent.Command) intent.Command {
	if cmd.IsFromCluster {
		return cmd
	}
	return carrier.Stamped(cmd)
}

// logStop notes a stop that has reached a process. It must be called before stopRequested changes.
func (s *Supervisor) logStop(cmd intent.Command, m *proc) {
	isUpdate := cmd.Restart != nil && !cmd.IsRestart
	// Unless the restart of a replica happens in place, it is the scheduler that orders its halves.
	isSchedulersRestart := cmd.IsRestart && m.isReplica() && (cmd.Restart == nil || m.stopRequested.Load())
	if isUpdate || isSchedulersRestart || s.isOvertakenRestart(cmd, m) {
		return
	}
	s.commands.mu.Lock()
	defer s.commands.mu.Unlock()
	last := s.commands.byName.Get(m.namespec())
	last.Name = m.namespec()
	if !cmd.IsRestart {
		last.Record = last.AfterStop(cmd.Stamp)
		s.commands.byName.Store(last.Name, last)
		return
	}
	// If a stop has already taken the process down, the record of that stop may still be on its way to this node. The
	// version is therefore noted only if the process runs, or is down because of another restart.
	if last.Stamp.ID != cmd.Stamp.ID {
		isInOtherRestart := last.clusterVersion != nil && last.Want == intent.Run && !m.stopRequested.Load()
		last.clusterVersion = nil
		if r, isKept := s.readClusterRecord(m); isKept && (m.Info().State.IsRunning() || isInOtherRestart) {
			last.clusterVersion = &r.Version
		}
	}
	last.Record = last.AfterRestart(cmd.Stamp)
	s.commands.byName.Store(last.Name, last)
}

// readClusterRecord returns the record of a process whose desired state the cluster keeps.
func (s *Supervisor) readClusterRecord(m *proc) (r intent.Record, isKept bool) {
	if isKept, _ = s.lookupClusterDesired(m.spec); isKept {
		r = s.deps.Remote.Book(m.namespec()).Resolve(m.namespec(), s.deps.Node)
	}
	return r, isKept
}

// admitStart returns an error if a later stop has overtaken the command. It never blocks.
func (s *Supervisor) admitStart(cmd intent.Command, m *proc) error {
	if cmd.Stamp.IsZero() {
		return nil
	}
	last := s.commands.byName.Get(m.namespec())
	isStopped := m.stopRequested.Load() // Otherwise something has started the process since the stop.
	if last.Want == intent.Run && last.clusterVersion != nil {
		// The cluster only records the stop of a process that is down between the halves of a restart.
		if r, _ := s.readClusterRecord(m); r.Want == intent.Stop && r.Version.Compare(*last.clusterVersion) > 0 {
			last.Record = last.AfterStop(intent.Stamp{})
			isStopped = true
		}
	}
	switch {
	case !isStopped, intent.Book{last.Record}.Admits(m.namespec(), s.deps.Node, cmd.Stamp):
		return nil
	case cmd.IsRestart:
		return errRestartCanceled
	}
	return errStartCanceled
}

// isOvertakenRestart reports whether cmd is a restart that will not start the process, because of a later stop.
func (s *Supervisor) isOvertakenRestart(cmd intent.Command, m *proc) bool {
	return cmd.IsRestart && s.admitStart(cmd, m) != nil
}

// withoutOvertaken returns the processes in list for which cmd is no overtaken restart. The first half of a restart must
// leave the others alone, or it would record that they should run.
func (s *Supervisor) withoutOvertaken(cmd intent.Command, list []*proc) []*proc {
	return slices.DeleteFunc(slices.Clone(list), func(m *proc) bool { return s.isOvertakenRestart(cmd, m) })
}
