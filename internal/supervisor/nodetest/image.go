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

	"github.com/supvisors/supvisors/internal/history/eventlog"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// image is one image of the daemon from its exec until the next one, or until it is killed: then nothing that it still does reaches the host. It is the
// Spawner of its Supervisor.
type image struct {
	node *node
	ctx  context.Context // ends when it is killed
	kill context.CancelFunc
	sup  *supervisor.Supervisor

	state *eventlog.Folder

	begun atomic.Int64 // goroutines, by Go
	ends  atomic.Bool  // it stops its programs
	reaps bool         // it waits for its children; of host.mu
}

// errKilled is what a daemon that was killed would be told by the system.
var errKilled = errors.New("the daemon was killed")

// pause has time pass between two steps of the daemon, for as long as it lives.
func (i *image) pause(d time.Duration) error {
	if d > 0 {
		select {
		case <-time.After(d):
		case <-i.ctx.Done():
		}
	}
	if i.ctx.Err() != nil {
		return errKilled
	}
	return nil
}

// busyTime is how long a goroutine may wait for a processor on a busy host. It is longer than an actor waits for a file.
const busyTime = 150 * time.Millisecond

// Go implements child.Spawner. One story in four is on a busy host, where some goroutines begin late.
func (i *image) Go(f func()) {
	var wait time.Duration
	if h := i.node.host; h.chance(4, "busy") == 0 && h.chance(8, "late", i.begun.Add(1)) == 0 {
		wait = busyTime
	}
	go func() {
		_ = i.pause(wait) // f finds out that the daemon was killed
		f()
	}()
}

// Lookup implements child.Spawner. The file may be on a server that does not answer.
func (i *image) Lookup(program string, _ []string) (string, error) {
	return program, i.pause(i.node.hung(program))
}

// Spawn implements child.Spawner.
func (i *image) Spawn(ctx context.Context, cmd child.Command, sink child.Sink) (child.Child, error) {
	var once sync.Once
	exited := func(status syscall.WaitStatus) { once.Do(func() { sink.Exited(status) }) }
	h := i.node.host
	p := &proc{parent: i, nature: natureOf(cmd.Args), exited: exited, ready: sink.Ready, role: "check"}
	for _, v := range cmd.Env {
		if name, ok := strings.CutPrefix(v, "SUPERVISOR_PROCESS_NAME="); ok {
			p.of.Process = name
		}
		if name, ok := strings.CutPrefix(v, "SUPERVISOR_GROUP_NAME="); ok {
			p.of.Group = name
		}
	}
	if cmd.Record != nil {
		p.role = cmd.Record.Hook
		p.whole = cmd.Record.Stop.KillAsGroup
		p.exited = func(status syscall.WaitStatus) {
			h.disk.ended(p)
			exited(status)
		}
	}
	if i.ctx.Err() != nil {
		return nil, errKilled
	}
	h.fork(p)
	if cmd.Record != nil {
		h.disk.began(p, *cmd.Record)
	}
	if p.role == "" {
		h.checkVersion(p, cmd.Env)
	}
	select {
	case <-time.After(h.execTime(p) + h.hung(cmd.Path)):
	case <-i.ctx.Done():
	case <-ctx.Done():
		p.end(syscall.WaitStatus(syscall.SIGKILL))
		return nil, ctx.Err()
	}
	p.begin()
	if i.ctx.Err() != nil {
		return nil, errKilled
	}
	return &osChild{image: i, proc: p, exited: exited}, nil
}

// Adopt implements child.Spawner.
func (i *image) Adopt(saved child.SavedChild, sink child.Sink) (child.Child, error) {
	c := &osChild{image: i, started: saved.Started}
	if saved.PID == 0 {
		return c, nil
	}
	c.proc = i.node.byPID(saved.PID)
	if i.pause(i.node.execTime(&proc{role: fmt.Sprint("adoption of ", saved.PID)})) != nil {
		return c, nil // for nobody: this way, all that was made can be buried
	}
	if saved.Started != 0 {
		i.node.forgive(c.proc)
	}
	i.node.adopt(i, c.proc, sink.Ready, func(status syscall.WaitStatus) {
		if saved.Started != 0 { // it is no child of this daemon
			status = process.Unwatched
		}
		i.node.disk.ended(c.proc)
		sink.Exited(status)
	})
	go sink.Ready(child.Stdout) // what it has written meanwhile
	return c, nil
}

// Outlived tells whether processes of the group of a child live on, as child.System does.
func (i *image) Outlived(leader int, _ bool, gone func()) bool {
	h := i.node.host
	rest := h.those(func(p *proc) bool { return p.leader.pid == leader && !p.ended })
	if len(rest) == 0 {
		h.disk.gone(leader)
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.survivors[rest[0].leader] = func() {
		h.disk.gone(leader)
		gone()
	}
	return true
}

// KillSurvivors sends them a signal.
func (i *image) KillSurvivors(leader int, sig syscall.Signal) error {
	if i.ctx.Err() != nil {
		return errKilled
	}
	rest := i.node.those(func(p *proc) bool { return p.leader.pid == leader && !p.ended })
	for _, p := range rest {
		p.signal(sig)
	}
	if len(rest) == 0 {
		return child.ErrGone
	}
	return nil
}

// osChild is a child.Child.
type osChild struct {
	image   *image
	proc    *proc // nil when only its output was left
	started uint64
	exited  func(syscall.WaitStatus) // tells the image that spawned it; nil for an adopted child
}

// PID implements child.Child.
func (c *osChild) PID() int { return c.proc.pid }

// Kill implements child.Child.
func (c *osChild) Kill(sig syscall.Signal, group bool) error {
	h := c.image.node.host
	if sig == syscall.SIGKILL && c.exited != nil { // an exec or a kill ends the goroutine that waits for this child
		context.AfterFunc(c.image.ctx, func() { c.exited(syscall.WaitStatus(sig)) })
	}
	if err := c.image.pause(time.Duration(h.chance(int(signalTime), "kill", c.proc.pid,
		time.Since(h.begin)))); err != nil {
		return err
	}
	if h.find(c.proc.pid) == nil {
		return child.ErrGone
	}
	if sig == syscall.SIGTERM || sig == syscall.SIGKILL {
		h.mu.Lock()
		c.proc.told = true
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
	if s == child.Stdout && c.image.ctx.Err() == nil { // A daemon that was killed takes nothing from the pipe.
		c.image.node.mu.Lock()
		output := c.proc.output
		c.proc.output = ""
		c.image.node.mu.Unlock()
		if output != "" {
			take([]byte(output))
		}
	}
	if c.image.node.find(c.proc.pid) == nil {
		return false, io.EOF
	}
	return false, nil
}

// Write implements child.Child.
func (c *osChild) Write(data []byte) (int, error) {
	if c.image.ctx.Err() == nil && c.proc.hears {
		go c.proc.hear(slices.Clone(data))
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
