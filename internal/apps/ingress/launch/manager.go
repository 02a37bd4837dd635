package launch

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync"
	"syscall"

	"github.com/supvisors/supvisors/internal/access/listener/loglimit"
	"github.com/supvisors/supvisors/internal/apps/ingress/control"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// Config holds the dependencies of a Manager.
type Config struct {
	Spawner child.Spawner
	Log     *slog.Logger
	// Dir is the state folder, which no other daemon may be using. If it is empty, an ingress ends with its Manager.
	Dir string
	// Options applies until SetOptions is called.
	Options config.Ingress
	// OnCounts, if not nil, receives what has happened since its previous call, about once a second for each living
	// ingress. It gets only programs and replicas that have been in a table, and no Errors, which the Manager logs.
	// The Open fields of each call add up to the open requests of all ingress processes. Calls do not overlap, and
	// must not block.
	OnCounts func(route.Counts)
}

// Status describes the ingress of this node. It is the zero value while the node has no routes.
type Status struct {
	// PID is the process that takes new connections, or 0.
	PID int
	// HasHTTP and HasHTTPS report whether these ports are open.
	HasHTTP, HasHTTPS bool
	// PortProblem explains why a configured port is not open, or is empty.
	PortProblem string
	// StartProblem explains why the latest ingress did not start, or is empty. Its predecessor may still serve.
	StartProblem string
	// LogProblem explains why the latest write to the access log has failed, or is empty.
	LogProblem string
}

// A Manager runs the ingress of a node. It is safe for concurrent use. Without routes it has no process, port or timer.
type Manager struct {
	cfg          Config
	hasInherited bool
	// ctx ends in Close.
	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup
	// wakeups makes the reconciler run.
	wakeups chan struct{}
	// hopSlots has an element for each connection that ServeHops is passing on.
	hopSlots chan struct{}
	warnings loglimit.Limiter
	// portsMu keeps a trial of the ports from colliding with the reconciler or another trial.
	portsMu sync.Mutex
	// countsMu serializes the calls of OnCounts.
	countsMu sync.Mutex
	// accessLogMu serializes the writes to the access log.
	accessLogMu sync.Mutex

	mu sync.Mutex
	// changed is closed and replaced by each call of update.
	changed chan struct{}
	desired desiredState
	// reconciled is the revision of the desired state that led to status.
	reconciled uint64
	status     Status
	// applied has the latest options that have taken effect in full, or else Config.Options.
	applied config.Ingress
	// instances lists the living processes, including those that are starting or retired.
	instances []*instance
	// current takes the new connections. It may be nil.
	current *instance
}

// desiredState is what the daemon has requested.
type desiredState struct {
	revision uint64
	options  config.Ingress
	// table is the latest table that was not nil.
	table *route.Table
	mode  mode
}

type mode int

const (
	// undecided lasts until the first SetTable. An inherited ingress serves its last routes meanwhile.
	undecided mode = iota
	serving
	unused
	// shutDown has the same effect as the mode unused, but the Manager never leaves it.
	shutDown
)

// maxPendingHops limits the connections that the daemon holds for an ingress that is slow or is being replaced.
const maxPendingHops = 1024

var errClosed = errors.New("the daemon has released the ingress, and no longer controls it")

// Open returns a Manager, which takes over the ingress of the previous daemon if there is one.
func Open(cfg Config) *Manager {
	m := &Manager{
		cfg:      cfg,
		wakeups:  make(chan struct{}, 1),
		hopSlots: make(chan struct{}, maxPendingHops),
		changed:  make(chan struct{}),
		desired:  desiredState{revision: 1, options: cfg.Options},
		applied:  cfg.Options,
	}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.adoptPredecessors()
	r := &reconciler{m: m, ports: portSet{}}
	m.work.Go(r.run)
	return m
}

// HasInherited reports whether Open has found an ingress of the previous daemon.
func (m *Manager) HasInherited() bool { return m.hasInherited }

// Close releases the Manager. Unless Shutdown was called, the ingress keeps serving until the next Open.
func (m *Manager) Close() {
	m.cancel()
	m.work.Wait()
}

// SetTable sets the routes, and starts an ingress if none runs. A nil table means that the node has no domain, and
// retires the ingress. SetTable does not block. The caller must not modify the table afterwards.
func (m *Manager) SetTable(table *route.Table) {
	m.request(func(d *desiredState) {
		switch {
		case d.mode == shutDown:
		case table == nil:
			d.mode = unused
		default:
			d.mode = serving
		}
		if table != nil {
			d.table = table
		}
	})
}

// SetOptions applies the [ingress] section. It replaces the ingress if that is necessary, and does not block.
func (m *Manager) SetOptions(options config.Ingress) {
	m.request(func(d *desiredState) { d.options = options })
}

// Sync waits until the earlier calls of SetTable and SetOptions have taken effect. It returns an error if ctx ends
// first, or if no ingress could be started. A closed port is no error; see Status.
func (m *Manager) Sync(ctx context.Context) error {
	revision := m.desiredState().revision
	var failure error
	err := m.await(ctx, func() bool {
		switch {
		case m.reconciled < revision:
			return false
		case m.desired.mode != serving:
			return true
		case m.current == nil && m.status.StartProblem != "":
			failure = errors.New(m.status.StartProblem)
			return true
		}
		isBehind := func(in *instance) bool { return in.revision < revision }
		return m.current != nil && !slices.ContainsFunc(m.instances, isBehind)
	})
	return errors.Join(err, failure)
}

// Drain waits until no living ingress has a request open at a local replica, and closes the replica's streams. An
// ingress that starts later knows only the table, so the caller must remove the replica there too. The only error is
// the end of ctx or of the Manager.
func (m *Manager) Drain(ctx context.Context, replica string) error {
	revision := m.desiredState().revision
	return m.forEachInstance(ctx, func(in *instance) {
		// The request is sent even if ctx has ended, because it also closes the streams.
		_ = m.await(ctx, func() bool { return in.revision >= revision || in.client.Err() != nil })
		// An ingress that fails is killed, which ends its requests too.
		_, _ = in.client.Call(ctx, control.Request{Op: control.Drain, Replica: replica})
	})
}

// RefreshCounts returns when OnCounts has received all that has happened so far.
func (m *Manager) RefreshCounts(ctx context.Context) error {
	return m.forEachInstance(ctx, (*instance).fetchReport)
}

// Status returns the state of the process and its ports.
func (m *Manager) Status() Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	status := m.status
	if m.current != nil {
		status.LogProblem = m.current.logProblem
	}
	return status
}

// AppliedOptions returns the latest options that have taken effect in full, and the obstacle to later ones, if any.
func (m *Manager) AppliedOptions() (options config.Ingress, obstacle string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.applied, cmp.Or(m.status.PortProblem, m.status.StartProblem)
}

// TryPorts returns an error that names the port and its option if this node cannot open a port of [ingress].
func (m *Manager) TryPorts(ctx context.Context) error {
	m.request(func(*desiredState) {}) // A port that was closed gets another try.
	if err := m.Sync(ctx); err != nil {
		return err
	}
	m.portsMu.Lock()
	defer m.portsMu.Unlock()
	status := m.Status()
	switch {
	case status.PortProblem != "":
		return errors.New(status.PortProblem)
	case status.HasHTTP || status.HasHTTPS:
		return nil
	}
	return tryPorts(ctx, m.desiredState().options)
}

// ServeHops passes the TCP connections from the ingresses of other nodes to the local ingress, until ln is closed. The
// listener must have read the first byte of each, and no more.
func (m *Manager) ServeHops(ln net.Listener) {
	for {
		conn, err := ln.Accept()
		if err != nil {
			return
		}
		select {
		case m.hopSlots <- struct{}{}:
			go func() {
				m.passHop(conn)
				<-m.hopSlots
			}()
		default:
			conn.Close()
		}
	}
}

// passHop ignores errors, because the other node reacts to the closed connection.
func (m *Manager) passHop(conn net.Conn) {
	defer conn.Close()
	ctx, cancel := context.WithTimeout(m.ctx, hangTimeout)
	defer cancel()
	var target *instance
	_ = m.await(ctx, func() bool {
		target = m.current
		isStarting := m.reconciled == 0 || m.desired.mode == serving && m.status.StartProblem == ""
		return target != nil || !isStarting
	})
	raw, hasDescriptor := conn.(syscall.Conn)
	if target == nil || !hasDescriptor {
		return
	}
	socket, err := control.Duplicate(raw)
	if err != nil {
		return
	}
	defer control.CloseSockets(socket)
	conn.Close()
	_, _ = target.client.Call(m.ctx, control.Request{Op: control.ServeHop}, socket)
}

// Shutdown closes the ports for good, and waits until the open requests have ended, which takes at most the longest
// request timeout. If ctx ends first, it kills the ingress. Shutdown may be called more than once.
func (m *Manager) Shutdown(ctx context.Context) {
	m.request(func(d *desiredState) { d.mode = shutDown })
	revision := m.desiredState().revision
	hasEnded := func() bool { return m.reconciled >= revision && len(m.instances) == 0 }
	if m.await(ctx, hasEnded) == nil {
		return
	}
	for _, in := range m.livingInstances() {
		in.client.Close(errors.New("the daemon shuts down"))
	}
	_ = m.await(m.ctx, hasEnded) // Each step that remains has a deadline.
}

// request changes the desired state.
func (m *Manager) request(change func(*desiredState)) {
	m.update(func() {
		change(&m.desired)
		m.desired.revision++
	})
	m.wake()
}

func (m *Manager) wake() {
	wakeup.Send(m.wakeups)
}

// update calls change with mu held, and wakes the callers of await.
func (m *Manager) update(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
	close(m.changed)
	m.changed = make(chan struct{})
}

// await waits until isDone returns true. It calls isDone with mu held.
func (m *Manager) await(ctx context.Context, isDone func() bool) error {
	for {
		m.mu.Lock()
		done, changed := isDone(), m.changed
		m.mu.Unlock()
		if done {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		case <-m.ctx.Done():
			return errClosed
		}
	}
}

func (m *Manager) desiredState() desiredState {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.desired
}

func (m *Manager) currentInstance() *instance {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.current
}

func (m *Manager) livingInstances() []*instance {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.instances)
}

// forEachInstance calls f for all living processes at once, and waits until the calls or ctx have ended.
func (m *Manager) forEachInstance(ctx context.Context, f func(*instance)) error {
	instances := m.livingInstances()
	done := make(chan struct{}, len(instances))
	for _, in := range instances {
		go func() {
			f(in)
			done <- struct{}{}
		}()
	}
	for range instances {
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
	if m.ctx.Err() != nil {
		return errClosed
	}
	return ctx.Err()
}
