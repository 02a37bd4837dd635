package nodetest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// generation is the daemon between one exec and the next in-place upgrade or kill. After that, its calls have
// no effect on the host. It implements child.Spawner for its Supervisor.
type generation struct {
	node *node
	ctx  context.Context // ctx ends when the generation is killed or replaced.
	kill context.CancelFunc
	sup  *supervisor.Supervisor

	state *state.Folder

	goroutines     atomic.Int64 // goroutines counts the calls of Go.
	isShuttingDown atomic.Bool  // isShuttingDown is set when the daemon begins to stop its programs.
	reaps          bool         // reaps is true while the generation reaps children. host.mu guards it.
}

// errKilled is returned by simulated system calls after the daemon was killed.
var errKilled = errors.New("the daemon was killed")

// pause sleeps for d. It returns errKilled if the generation has ended.
func (i *generation) pause(d time.Duration) error {
	if d > 0 {
		wakeup.Sleep(i.ctx, d)
	}
	if i.ctx.Err() != nil {
		return errKilled
	}
	return nil
}

// busyTime is the scheduling delay of a goroutine on a busy host. It exceeds the time that an actor waits for
// file I/O.
const busyTime = 150 * time.Millisecond

// Go implements child.Spawner. One scenario in four simulates a busy host, on which some goroutines start late.
func (i *generation) Go(f func()) {
	var wait time.Duration
	if h := i.node.host; h.randomInt(4, "busy") == 0 && h.randomInt(8, "late", i.goroutines.Add(1)) == 0 {
		wait = busyTime
	}
	go func() {
		_ = i.pause(wait) // f itself detects that the daemon was killed.
		f()
	}()
}

// Lookup implements child.Spawner. It blocks while the program's file is on a hanging file system.
func (i *generation) Lookup(program string, _ []string) (string, error) {
	return program, i.pause(i.node.hangRemaining(program))
}

// Spawn implements child.Spawner.
func (i *generation) Spawn(ctx context.Context, cmd child.Command, sink child.Sink) (child.Child, error) {
	var once sync.Once
	exited := func(status syscall.WaitStatus) { once.Do(func() { sink.Exited(status) }) }
	h := i.node.host
	p := &proc{parent: i, behavior: parseBehavior(cmd.Args), exited: exited, ready: sink.Ready, role: "check"}
	for _, v := range cmd.Env {
		if name, ok := strings.CutPrefix(v, "SUPERVISOR_PROCESS_NAME="); ok {
			p.namespec.Process = name
		}
		if name, ok := strings.CutPrefix(v, "SUPERVISOR_GROUP_NAME="); ok {
			p.namespec.Group = name
		}
	}
	if cmd.Record != nil {
		p.role = cmd.Record.Hook
		p.killAsGroup = cmd.Record.Stop.KillAsGroup
		p.exited = func(status syscall.WaitStatus) {
			h.disk.recordExit(p)
			exited(status)
		}
	}
	if i.ctx.Err() != nil {
		return nil, errKilled
	}
	h.fork(p)
	if cmd.Record != nil {
		h.disk.recordStart(p, *cmd.Record)
	}
	if p.role == "" {
		h.checkVersion(p, cmd.Env)
	}
	select {
	case <-time.After(h.execTime(p) + h.hangRemaining(cmd.Path)):
	case <-i.ctx.Done():
	case <-ctx.Done():
		p.end(syscall.WaitStatus(syscall.SIGKILL))
		return nil, ctx.Err()
	}
	p.begin()
	if i.ctx.Err() != nil {
		return nil, errKilled
	}
	return &osChild{generation: i, proc: p, exited: exited}, nil
}

// Adopt implements child.Spawner.
func (i *generation) Adopt(saved child.SavedChild, sink child.Sink) (child.Child, error) {
	c := &osChild{generation: i, started: saved.Started}
	if saved.PID == 0 {
		return c, nil
	}
	c.proc = i.node.byPID(saved.PID)
	if i.pause(i.node.execTime(&proc{role: fmt.Sprint("adoption of ", saved.PID)})) != nil {
		// The daemon was killed. Returning no error lets New finish, so that cleanUp can close all actors.
		return c, nil
	}
	if saved.Started != 0 {
		i.node.clearStopSignal(c.proc)
	}
	i.node.adopt(i, c.proc, sink.Ready, func(status syscall.WaitStatus) {
		// The exit status is unknown, because this daemon is not the parent of a leftover process.
		if saved.Started != 0 {
			status = process.Unwatched
		}
		i.node.disk.recordExit(c.proc)
		sink.Exited(status)
	})
	go sink.Ready(child.Stdout) // The child may have written output before the adoption.
	return c, nil
}

// Outlived reports whether other members of a child's process group are still alive, as child.System does.
func (i *generation) Outlived(leader int, _ bool, gone func()) bool {
	h := i.node.host
	rest := h.filterProcs(func(p *proc) bool { return p.leader.pid == leader && !p.ended })
	if len(rest) == 0 {
		h.disk.recordGroupExit(leader)
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.survivors[rest[0].leader] = func() {
		h.disk.recordGroupExit(leader)
		gone()
	}
	return true
}

// KillSurvivors sends a signal to the remaining members of a child's process group.
func (i *generation) KillSurvivors(leader int, sig syscall.Signal) error {
	if i.ctx.Err() != nil {
		return errKilled
	}
	rest := i.node.filterProcs(func(p *proc) bool { return p.leader.pid == leader && !p.ended })
	for _, p := range rest {
		p.signal(sig)
	}
	if len(rest) == 0 {
		return child.ErrGone
	}
	return nil
}

// osChild implements child.Child for a simulated process.
type osChild struct {
	generation *generation
	proc       *proc // proc is nil if only the child's output remains.
	started    uint64
	// exited reports the exit to the generation that spawned the child. It is nil for an adopted child.
	exited func(syscall.WaitStatus)
}

// PID implements child.Child.
func (c *osChild) PID() int { return c.proc.pid }

// Kill implements child.Child.
func (c *osChild) Kill(sig syscall.Signal, group bool) error {
	h := c.generation.node.host
	// A real exec or kill would end the goroutine that waits for this child, so the simulation releases it.
	if sig == syscall.SIGKILL && c.exited != nil {
		context.AfterFunc(c.generation.ctx, func() { c.exited(syscall.WaitStatus(sig)) })
	}
	if err := c.generation.pause(time.Duration(h.randomInt(int(signalTime), "kill", c.proc.pid,
		time.Since(h.begin)))); err != nil {
		return err
	}
	if h.find(c.proc.pid) == nil {
		return child.ErrGone
	}
	if sig == syscall.SIGTERM || sig == syscall.SIGKILL {
		h.mu.Lock()
		c.proc.gotStopSignal = true
		h.mu.Unlock()
	}
	if !group {
		c.proc.signal(sig)
		return nil
	}
	for _, p := range h.group(c.proc) {
		p.signal(sig)
	}
	return nil
}

// Read implements child.Child.
func (c *osChild) Read(s child.Stream, _ int, take func([]byte)) (bool, error) {
	if c.proc == nil {
		return false, io.EOF
	}
	if s == child.Stdout && c.generation.ctx.Err() == nil { // A daemon that was killed takes nothing from the pipe.
		c.generation.node.mu.Lock()
		output := c.proc.output
		c.proc.output = ""
		c.generation.node.mu.Unlock()
		if output != "" {
			take([]byte(output))
		}
	}
	if c.generation.node.find(c.proc.pid) == nil {
		return false, io.EOF
	}
	return false, nil
}

// Write implements child.Child.
func (c *osChild) Write(data []byte) (int, error) {
	if c.generation.ctx.Err() == nil && c.proc.isListener {
		go c.proc.handleEvent(slices.Clone(data))
	}
	return len(data), nil
}

// Close implements child.Child.
func (c *osChild) Close(child.Stream) {}

// Save implements child.Child.
func (c *osChild) Save() child.SavedChild {
	saved := child.SavedChild{Started: c.started}
	if c.proc != nil {
		saved.PID = c.proc.pid
	}
	return saved
}
