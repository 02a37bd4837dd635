package fence

import (
	"io"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/cgroup"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// killTimeout is how long a stop repeats SIGKILL before it gives up.
const killTimeout = 10 * time.Second

// A stop ends one child of a dead daemon with the signals that the daemon would have sent. It runs no hook, because
// only the daemon can build the environment and the sandbox of a command.
type stop struct {
	child    leftover.Child
	endsTree bool
	// descendants lists the processes that must end with the child, as far as they are known.
	descendants []leftover.Process
	// awaited lists those of them after whose exit the stop goes on.
	awaited []leftover.Process
	killAt  time.Time
	// hasExited is true once the child is known to have exited, and hasHandledExit once advance has seen that.
	hasExited, hasHandledExit bool
	// isEmpty is true if the latest census has found no descendant.
	isEmpty bool
	isOver  bool
}

func (s *stop) name() process.Namespec {
	return process.Namespec{Group: s.child.Group, Process: s.child.Name}
}

func (s *stop) coversTree() bool { return s.endsTree || s.child.Stop.KillTree }

// drainOutput discards the child's further output. Without a reader, its first message about the stop would raise
// SIGPIPE.
func (s *stop) drainOutput() {
	for _, stream := range []int{syscall.Stdout, syscall.Stderr} {
		if fd := s.child.Open(stream); fd >= 0 {
			go func() {
				pipe := os.NewFile(uintptr(fd), "output")
				defer pipe.Close()
				_, _ = io.Copy(io.Discard, pipe) // An error ends the output like the exit of the last writer.
			}()
		}
	}
}

// findDescendants lists the descendants before the first signal, while their parents are alive. Only this search uses
// the cgroup and the environment, which the next daemon gives to the child's successor as well.
func findDescendants(stops []*stop) {
	if !slices.ContainsFunc(stops, (*stop).coversTree) {
		return
	}
	census := leftover.TakeCensus()
	orphans := census.UnmarkedOrphans(os.Getppid())
	for _, s := range stops {
		if !s.coversTree() {
			continue
		}
		c := &s.child
		seen := slices.Clone(c.Descendants)
		for _, p := range orphans[s.name()] {
			if p.Started >= c.Started { // An older orphan was detached by an earlier run.
				seen = append(seen, p)
			}
		}
		if c.Cgroup != "" && (c.Stop.StopsTree || c.Stop.KillTree) {
			for _, pid := range cgroup.Processes(c.Cgroup) {
				p, _, _ := leftover.Lookup(pid) // The census skips a process that has exited.
				seen = append(seen, p)
			}
		}
		s.descendants = census.Descendants(c, seen)
	}
}

// begin sends the stop signal.
func (s *stop) begin() {
	rules := s.child.Stop
	s.killAt = time.Now().Add(process.Seconds(rules.WaitSecs))
	s.signalChild(rules.Signal, rules.AsGroup)
	if leftover.Stopped(s.child.PID) {
		s.signalChild(syscall.SIGCONT, rules.AsGroup) // A suspended process handles signals only after it continues.
	}
}

func (s *stop) signalChild(sig syscall.Signal, asGroup bool) {
	leader, _, exists := leftover.Lookup(s.child.PID)
	switch {
	case exists && leader.Started != s.child.Started: // The pid has been reused.
	case asGroup:
		_ = unix.Kill(-s.child.PID, sig) // An error means that the group is empty.
	case exists:
		leader.Signal(sig)
	}
}

// needsAction reports whether the stop is overdue, or everything that it has been waiting for has exited.
func (s *stop) needsAction() bool {
	s.hasExited = s.hasExited || !leftover.Alive(s.child.PID, s.child.Started)
	isAlive := func(p leftover.Process) bool { return leftover.Alive(p.PID, p.Started) }
	return s.isOverdue() || s.hasExited && (!s.hasHandledExit || !slices.ContainsFunc(s.awaited, isAlive))
}

func (s *stop) isOverdue() bool { return time.Now().After(s.killAt) }

// advance sends the signals that are due, and sets isOver when no process remains.
func (s *stop) advance(census *leftover.Census) {
	rules := s.child.Stop
	var group []leftover.Process
	if rules.KillAsGroup {
		group = census.Group(&s.child)
	}
	if s.coversTree() {
		s.descendants = census.Descendants(&s.child, s.descendants)
	} else {
		s.descendants = group
	}
	s.awaited = s.descendants
	switch {
	case s.isOverdue(), rules.KillTree && len(group) == 0:
		s.signalChild(syscall.SIGKILL, false)
		for _, p := range s.descendants {
			p.Signal(syscall.SIGKILL)
		}
	case rules.KillTree: // With killasgroup, the process group has until killAt.
		s.awaited = group
	case s.endsTree && !s.hasHandledExit:
		s.signalDescendants()
	}
	s.hasHandledExit = s.hasExited
	// A census misses a process whose parent forks it and exits while /proc is being read, so two must agree.
	wasEmpty := s.isEmpty
	s.isEmpty = s.hasExited && len(s.descendants) == 0
	s.isOver = wasEmpty && s.isEmpty || time.Since(s.killAt) > killTimeout
}

// signalDescendants sends the stop signal to the descendants that have not got it with the child's process group.
func (s *stop) signalDescendants() {
	for _, p := range s.descendants {
		group, _ := unix.Getpgid(p.PID) // An error means that the process has just exited.
		if !s.child.Stop.AsGroup || group != s.child.PID {
			p.Signal(s.child.Stop.Signal)
		}
		if leftover.Stopped(p.PID) {
			p.Signal(syscall.SIGCONT)
		}
	}
}
