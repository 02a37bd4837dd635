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

// record is what the next daemon needs to know of a child if this one is killed.
func (a *Actor) record(hook string) leftover.Child {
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
	if hook != "" {
		c.Stop = killed
		c.Addresses = nil
	} else if a.cfg.Section != nil {
		c.Section, c.Watched = a.cfg.Section(), a.cfg.Watched()
	}
	return c
}

// killed is how a command ends that was left: its result is of use only to the daemon that has started it.
var killed = process.StopRules{Signal: syscall.SIGKILL, AsGroup: true}

// CommandRecord returns the record of a command from an option outside the sections of programs.
func CommandRecord(section, option string) *leftover.Child {
	return &leftover.Child{Name: section, Hook: option, UID: -1, Stop: killed}
}

// TakeUp returns what an Actor goes on with that gets a child which was left by a daemon that was killed. If it is not kept, it is STOPPING, and is told so by
// UsersStopped; again has it started anew after that.
func TakeUp(c leftover.Child, spec *process.Spec, keep, again bool) *Saved {
	memory := process.LeftMemory(c.PID, c.Since(), c.Stop, keep && c.Ended == 0, again)
	memory.Addresses = c.Addresses
	if c.Ended != 0 { // the rest of its process group is to be stopped
		return &Saved{
			Memory:      memory,
			Autorestart: spec.Autorestart,
			Child:       &SavedChild{FDs: [3]int{-1, -1, -1}, Cgroup: c.Cgroup},
			Rest:        &SavedGroup{Leader: c.PID, Status: process.Unwatched, Stopping: true},
		}
	}
	return &Saved{Memory: memory, Autorestart: spec.Autorestart, Child: new(openLeft(c))}
}

// openLeft opens the pipes of a child that was left.
func openLeft(c leftover.Child) SavedChild {
	child := SavedChild{PID: c.PID, Started: c.Started, Cgroup: c.Cgroup, FDs: [3]int{-1, -1, -1}}
	if !c.Listener { // its protocol cannot be taken up in the middle
		for stream := range child.FDs {
			child.FDs[stream] = c.Open(stream)
		}
	}
	return child
}

// left is a process that is not a child of this one: it is signalled and watched by its pidfd.
type left struct {
	pid     int
	started uint64

	mu   sync.Mutex
	fd   int // -1 where the kernel has none
	gone bool
}

// lookPeriod is how often a process is looked at that has no pidfd (Linux before 5.3).
const lookPeriod = 200 * time.Millisecond

// watchLeft has exited called, once, when the process is gone.
func (s *System) watchLeft(pid int, started uint64, exited func(syscall.WaitStatus)) *left {
	l := &left{pid: pid, started: started}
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
	case !leftover.Alive(pid, started): // be it a stranger by now
		s.Go(end)
	case l.fd < 0 || s.poller.add(l.fd, unix.EPOLLIN, func() { s.Go(end) }) != nil:
		s.Go(func() {
			for leftover.Alive(pid, started) {
				select {
				case <-s.quit:
					return
				case <-time.After(lookPeriod):
				}
			}
			end()
		})
	}
	return l
}

// kill sends a signal to the process, or to the group that it leads.
func (l *left) kill(sig syscall.Signal, group bool) error {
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

// close forgets the process.
func (l *left) close(s *System) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.fd >= 0 {
		s.poller.remove(l.fd)
		unix.Close(l.fd)
	}
	l.fd = -1
	l.gone = true
}

// TakeUpSocket returns the listening socket that a FastCGI program was left with, nil when the system does not give it.
func TakeUpSocket(spawner Spawner, c leftover.Child) *os.File {
	return takeFile(spawner, c, int(Stdin), c.Socket)
}

// TakeUpHeld is TakeUpSocket for one of those that the daemon held for a program.
func TakeUpHeld(spawner Spawner, c leftover.Child, url string) *os.File {
	return takeFile(spawner, c, c.Descriptor(url), url)
}

// takeFile returns what a process has open, nil when the system does not give it.
func takeFile(spawner Spawner, c leftover.Child, fd int, name string) *os.File {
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
