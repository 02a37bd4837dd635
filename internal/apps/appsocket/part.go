package appsocket

import (
	"context"
	"maps"
	"os"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/lib/hostport"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/userpath"
	"github.com/supvisors/supvisors/rpc"
)

const serverURLVariable = "SUPERVISOR_SERVER_URL"

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	Gate       *auth.Gate
	Supervisor *supervisor.Supervisor
	Table      *rpc.Table
}

// Part opens a socket when an app's event listener starts, and closes it when no listener needs it any more.
type Part struct {
	deps    *Deps
	handler *handler
	// ctx is the base context of all requests. No socket opens after it has ended.
	ctx  context.Context
	stop context.CancelCauseFunc

	// mu is never held during I/O, so that a hanging disk delays only the starts of the listeners that use it.
	mu      sync.Mutex
	sockets map[listener.Unix]*socket
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part {
	p := &Part{deps: &deps, sockets: map[listener.Unix]*socket{}}
	p.ctx, p.stop = context.WithCancelCause(deps.Sockets.With(context.Background()))
	return p
}

// Open implements base.Part.
func (p *Part) Open() (err error) {
	p.handler, err = newHandler(p.deps)
	if err != nil {
		return err
	}
	p.deps.AddEnvironment(p.environment)
	// Listeners are already running after an upgrade in place.
	for _, proc := range p.deps.Supervisor.Processes() {
		if proc.Info.PID != 0 && needsSocket(proc.Spec) {
			p.openSocket(proc.Spec, addressOf(proc.Spec))
			numbered := numberedAddressOf(proc.Spec)
			if _, err := os.Lstat(numbered.Path); err == nil {
				p.openSocket(proc.Spec, numbered)
			}
		}
	}
	return nil
}

// Run closes the sockets of removed listeners until ctx ends.
func (p *Part) Run(ctx context.Context) {
	removals := p.deps.Bus.Subscribe(1, event.TypeProcessGroupRemoved)
	defer context.AfterFunc(ctx, removals.Close)()
	for range removals.C {
		for _, s := range p.allSockets() {
			p.dropUnlessNeeded(s)
		}
	}
}

// dropUnlessNeeded closes and forgets a socket that no listener needs. It keeps one that a start has asked for meanwhile.
func (p *Part) dropUnlessNeeded(s *socket) {
	p.mu.Lock()
	finished := s.finishedOpens
	p.mu.Unlock()
	isClosed := s.closeUnless(p.isNeeded)
	p.mu.Lock()
	defer p.mu.Unlock()
	if isClosed && s.begunOpens == finished {
		delete(p.sockets, s.address)
	}
}

// Yield implements base.Yielder. New connections then queue for the next binary.
func (p *Part) Yield(context.Context) { p.closeAll(rpc.ErrTryAgain) }

// Close implements base.Part.
func (p *Part) Close() error {
	p.closeAll(nil)
	return nil
}

func (p *Part) closeAll(cause error) {
	p.stop(cause)
	for _, s := range p.allSockets() {
		s.closeUnless(func(listener.Unix) bool { return false })
	}
}

func (p *Part) allSockets() []*socket {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Values(p.sockets))
}

// environment opens the socket of an app's listener that is about to start, and returns the variable that names it.
func (p *Part) environment(ns process.Namespec) []string {
	proc, err := p.deps.Supervisor.Process(ns)
	if err != nil || !needsSocket(proc.Spec) {
		return nil
	}
	address := addressOf(proc.Spec)
	p.openSocket(proc.Spec, address)
	return []string{serverURLVariable + "=unix://" + address.Path}
}

// openSocket logs a failure instead of returning it, because many listeners never call the daemon.
func (p *Part) openSocket(spec *process.Spec, address listener.Unix) {
	p.mu.Lock()
	s := p.sockets[address]
	if s == nil {
		s = &socket{address: address, handler: p.handler, log: p.deps.Log.Logger}
		p.sockets[address] = s
	}
	s.begunOpens++
	p.mu.Unlock()
	err := s.open(p.ctx)
	p.mu.Lock()
	s.finishedOpens++
	p.mu.Unlock()
	if err != nil {
		p.deps.Log.Error("event listener cannot call the daemon: repair the app's folder, or set serverurl",
			"process", spec.Namespec().String(), "socket", address.Path, "error", err)
	}
}

func (p *Part) isNeeded(address listener.Unix) bool {
	return slices.ContainsFunc(p.deps.Supervisor.Processes(), func(proc supervisor.Process) bool {
		return needsSocket(proc.Spec) && (addressOf(proc.Spec) == address || numberedAddressOf(proc.Spec) == address)
	})
}

// needsSocket reports whether a process is an app's event listener whose section names no server of its own.
func needsSocket(spec *process.Spec) bool {
	return spec.IsInApp() && spec.Listener && spec.AutoServerURL &&
		!slices.ContainsFunc(spec.Environment, func(v process.EnvVar) bool { return v.Name == serverURLVariable })
}

// addressOf returns the socket of a listener. An app has one for each user, which only that user can open.
func addressOf(spec *process.Spec) listener.Unix {
	address := numberedAddressOf(spec)
	if path := userpath.Of(spec.App, spec.UID).Socket(); len(path) <= hostport.MaxUnixPath {
		address.Path = path
	}
	return address
}

// numberedAddressOf returns the socket of a listener that an earlier release has started, or whose user's name would
// make the path too long.
func numberedAddressOf(spec *process.Spec) listener.Unix {
	paths := userpath.Of(spec.App, spec.UID)
	return listener.Unix{Path: paths.NumberedSocket(), Mode: 0o600, UID: paths.UID, GID: -1, SkipsMaintenance: true}
}
