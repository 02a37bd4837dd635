package child

import (
	"context"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// recoveryRecord returns the record with which the next daemon finds a child if this daemon is killed. hook
// names the option of a hook or check command, and is "" for the program itself.
func (a *Actor) recoveryRecord(hook string) leftover.Child {
	spec := a.machine.Spec()
	c := leftover.Child{
		Group:     spec.Group,
		Name:      spec.Name,
		Program:   spec.Program,
		Hook:      hook,
		Listener:  spec.Listener,
		Socket:    spec.FastCGI,
		UID:       spec.UID,
		Dir:       spec.Directory,
		Stop:      spec.StopRules(),
		Addresses: a.machine.Addresses(),
	}
	c.Stop.KillTree = a.killsTree()
	c.StopEndsTree = hook == "" && spec.TreeRule() >= process.TreeEndsInStop
	if spec.Replica != nil {
		c.Port = spec.Replica.Port
	}
	if hook != "" {
		c.Stop = killAtOnce
		c.Addresses = nil
	} else if a.cfg.Section != nil {
		c.Section, c.Watched = a.cfg.Section(), a.cfg.Watched()
	}
	return c
}

// killAtOnce are the stop rules for a hook or check command of a killed daemon. Only the daemon that started
// such a command can use its result.
var killAtOnce = process.StopRules{Signal: syscall.SIGKILL, AsGroup: true}

// CommandRecord returns the crash recovery record for a command that is configured outside any program section.
func CommandRecord(section, option string) *leftover.Child {
	return &leftover.Child{Name: section, Hook: option, UID: -1, Stop: killAtOnce}
}

// AdoptLeftover returns the state with which an Actor adopts a child of a daemon that was killed. If keep is
// false, the process is STOPPING and gets its stop signal when DependentsStopped is called. If restart is true,
// it is started again after that stop.
func AdoptLeftover(c leftover.Child, spec *process.Spec, keep, restart bool) *Saved {
	memory := process.AdoptedSnapshot(c.PID, c.Since(), c.Stop, keep && c.Ended == 0, restart)
	memory.Addresses = c.Addresses
	memory.OptOuts = spec.OptOuts
	// The child has exited, but the rest of its process group still has to be stopped.
	if c.Ended != 0 {
		return &Saved{
			Memory:      memory,
			Autorestart: spec.Autorestart,
			Child:       &SavedChild{FDs: [3]int{-1, -1, -1}, Cgroup: c.Cgroup},
			Rest:        &SavedGroup{Leader: c.PID, Status: process.Unwatched, Stopping: true, Descendants: c.Descendants},
		}
	}
	return &Saved{Memory: memory, Autorestart: spec.Autorestart, Child: new(openLeftoverPipes(c))}
}

// openLeftoverPipes reopens the pipes of a child of a daemon that was killed.
func openLeftoverPipes(c leftover.Child) SavedChild {
	child := SavedChild{PID: c.PID, Started: c.Started, Cgroup: c.Cgroup, FDs: [3]int{-1, -1, -1}}
	child.WatchesMemoryMax = c.WatchesMemoryMax
	// The protocol of an event listener cannot be resumed midway, so its pipes stay closed.
	if !c.Listener {
		for stream := range child.FDs {
			child.FDs[stream] = c.Open(stream)
		}
	}
	return child
}

// foreignProcess is a process that is not a child of this daemon. It is signalled and watched through a pidfd.
type foreignProcess struct {
	pid     int
	started uint64

	mu   sync.Mutex
	fd   int // fd is the pidfd, or -1 if none is available.
	gone bool
}

// pollPeriod is the interval for polling a process that has no pidfd, as on Linux before 5.3.
const pollPeriod = 200 * time.Millisecond

// watchForeign calls exited once when a process that is not a child of this daemon has exited.
func (s *System) watchForeign(pid int, started uint64, exited func(syscall.WaitStatus)) *foreignProcess {
	l := &foreignProcess{pid: pid, started: started}
	var err error
	l.fd, err = unix.PidfdOpen(pid, 0)
	if err != nil {
		l.fd = -1
	}
	end := func() {
		l.close(s)
		exited(process.Unwatched)
	}
	switch {
	// The process has exited, and its pid may already belong to another process.
	case !leftover.Alive(pid, started):
		s.Go(end)
	case l.fd < 0 || s.poller.add(l.fd, unix.EPOLLIN, func() { s.Go(end) }) != nil:
		s.Go(func() {
			for leftover.Alive(pid, started) {
				select {
				case <-s.quit:
					return
				case <-time.After(pollPeriod):
				}
			}
			end()
		})
	}
	return l
}

// kill sends a signal to the process, or to the group that it leads.
func (l *foreignProcess) kill(sig syscall.Signal, group bool) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.gone || !leftover.Alive(l.pid, l.started) {
		return ErrGone
	}
	if l.fd >= 0 && !group {
		return unix.PidfdSendSignal(l.fd, sig, nil, 0)
	}
	if group {
		return unix.Kill(-l.pid, sig)
	}
	return unix.Kill(l.pid, sig)
}

// close stops watching the process and closes its pidfd.
func (l *foreignProcess) close(s *System) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.fd >= 0 {
		s.poller.remove(l.fd)
		unix.Close(l.fd)
	}
	l.fd = -1
	l.gone = true
}

// RecoverFastCGISocket retrieves the listening socket from a FastCGI child of a daemon that was killed. It
// returns nil if the system does not allow that.
func RecoverFastCGISocket(spawner Spawner, c leftover.Child) *os.File {
	return copyDescriptor(spawner, c, int(Stdin), c.Socket)
}

// RecoverSocket is like RecoverFastCGISocket for the socket with the given URL that the old daemon passed to
// the child.
func RecoverSocket(spawner Spawner, c leftover.Child, url string) *os.File {
	return copyDescriptor(spawner, c, c.Descriptor(url), url)
}

// copyDescriptor duplicates a file descriptor of another process. It returns nil if the system does not allow
// that.
func copyDescriptor(spawner Spawner, c leftover.Child, fd int, name string) *os.File {
	// SystemCallFilter=@system-service, which systemd recommends, kills a process that calls pidfd_getfd.
	if CheckFeature(context.Background(), spawner, PidfdGetfd) != nil {
		return nil
	}
	pidfd, err := unix.PidfdOpen(c.PID, 0)
	if err != nil {
		return nil
	}
	defer unix.Close(pidfd)
	if !leftover.Alive(c.PID, c.Started) {
		return nil
	}
	own, err := unix.PidfdGetfd(pidfd, fd, 0)
	if err != nil {
		return nil
	}
	return os.NewFile(uintptr(own), name)
}
