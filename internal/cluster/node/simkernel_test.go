package node_test

import (
	"context"
	"errors"
	"io"
	"path"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// firstPID is above the kernel's limit, so that no simulated process shares its number with a real one.
const firstPID = 1<<22 + 1

// slowStop is the time that a slow program takes to end after its stop signal.
const slowStop = 4 * time.Second

// processTable has all processes that have ever run on any host.
type processTable struct {
	mu   sync.Mutex
	runs []*run
}

// hostsOf returns the host of each process of a program that has been alive at some time since the given one.
func (t *processTable) hostsOf(program string, since time.Time) (hosts []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range t.runs {
		if r.program == program && (r.endedAt.IsZero() || r.endedAt.After(since)) {
			hosts = append(hosts, r.kernel.host.nick)
		}
	}
	slices.Sort(hosts)
	return hosts
}

// kernel implements child.Spawner for one run of a daemon. The command line says how a program behaves:
//
//	/bin/NAME        runs until a signal ends it
//	/bin/NAME slow   takes slowStop to end after a signal
//	/bin/NAME brief  exits after a second
type kernel struct {
	host *host
	// alive ends when the daemon is killed, and its programs with it.
	alive context.Context
}

// Lookup implements child.Spawner.
func (k *kernel) Lookup(program string, _ []string) (string, error) { return program, nil }

// Go implements child.Spawner.
func (k *kernel) Go(f func()) { go f() }

// Adopt implements child.Spawner.
func (k *kernel) Adopt(child.SavedChild, child.Sink) (child.Child, error) {
	return nil, errors.ErrUnsupported
}

// Spawn implements child.Spawner.
func (k *kernel) Spawn(_ context.Context, cmd child.Command, sink child.Sink) (child.Child, error) {
	if err := k.alive.Err(); err != nil {
		return nil, err
	}
	r := &run{kernel: k, program: path.Base(cmd.Path), isSlow: slices.Contains(cmd.Args, "slow"), sink: sink}
	table := &k.host.site.processes
	table.mu.Lock()
	r.pid = firstPID + len(table.runs)
	table.runs = append(table.runs, r)
	table.mu.Unlock()
	k.host.logf("%s begins", r.program)
	context.AfterFunc(k.alive, func() { r.end(syscall.WaitStatus(syscall.SIGKILL)) })
	if slices.Contains(cmd.Args, "brief") {
		time.AfterFunc(time.Second, func() { r.end(0) })
	}
	return r, nil
}

// run is a simulated process without output. It implements child.Child.
type run struct {
	kernel  *kernel
	program string
	pid     int
	isSlow  bool
	sink    child.Sink
	endedAt time.Time // processTable.mu guards endedAt.
}

func (r *run) end(status syscall.WaitStatus) {
	table := &r.kernel.host.site.processes
	table.mu.Lock()
	wasAlive := r.endedAt.IsZero()
	if wasAlive {
		r.endedAt = time.Now()
	}
	table.mu.Unlock()
	if wasAlive {
		r.kernel.host.logf("%s ends", r.program)
		r.sink.Exited(status)
	}
}

func (r *run) Kill(sig syscall.Signal, _ bool) error {
	if sig == syscall.SIGCONT { // It accompanies each stop signal.
		return nil
	}
	delay := time.Millisecond
	if r.isSlow && sig != syscall.SIGKILL {
		delay = slowStop
	}
	time.AfterFunc(delay, func() { r.end(syscall.WaitStatus(sig)) })
	return nil
}

func (r *run) PID() int                                           { return r.pid }
func (r *run) Read(child.Stream, int, func([]byte)) (bool, error) { return false, io.EOF }
func (r *run) Write(data []byte) (int, error)                     { return len(data), nil }
func (r *run) Close(child.Stream)                                 {}
func (r *run) Save() child.SavedChild                             { return child.SavedChild{PID: r.pid} }
