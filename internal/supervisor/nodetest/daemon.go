package nodetest

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/filewatch"
)

// daemon simulates one daemon process from its start to its exit, across in-place upgrades. It mirrors the
// behavior of package daemon.
type daemon struct {
	node     *node
	ctx      context.Context // ctx ends when the daemon is killed.
	kill     context.CancelFunc
	gate     requestGate
	upgrades chan struct{}
	signals  chan struct{} // A send on signals simulates SIGTERM.
	ended    chan struct{}
	state    *state.Folder     // state belongs to the current generation. host.mu guards it.
	held     map[string][]byte // held holds the state files that the previous generation could not write.
}

// start starts the daemon as a service manager would. It does nothing if the daemon is running.
func (n *node) start() {
	d := &daemon{
		node:     n,
		upgrades: make(chan struct{}, 1),
		signals:  make(chan struct{}, 1),
		ended:    make(chan struct{}),
		gate:     requestGate{opened: make(chan struct{})},
	}
	d.ctx, d.kill = context.WithCancel(context.Background())
	n.mu.Lock()
	if n.daemon != nil {
		n.mu.Unlock()
		return
	}
	n.daemon = d
	clear(n.observed)
	clear(n.lastListenerEvent)
	n.mu.Unlock()
	n.logf("system", "the daemon starts")
	n.resetExpectations()
	n.daemons.Go(d.run)
}

// markExited records that the daemon process has exited.
func (d *daemon) markExited() {
	d.kill() // This silences the activity log, which needs mu and which the state folder uses when it closes.
	d.node.mu.Lock()
	defer d.node.mu.Unlock()
	if d.node.daemon == d {
		if d.state != nil {
			d.state.Close() // The next daemon cannot use the state folder while it is open.
			d.node.disk.lost.Store(d.node.disk.full.Load())
		}
		d.node.daemon = nil
		close(d.ended)
	}
}

func (d *daemon) terminate() {
	wakeup.Send(d.signals)
}

// run is the main function of the simulated daemon.
func (d *daemon) run() {
	defer d.kill()
	var saved *supervisor.Saved
	for {
		i, err := d.newGeneration(saved)
		if err != nil {
			if d.ctx.Err() == nil {
				d.node.violate("the daemon does not start: %v", err)
			}
			d.gate.close(errKilled)
			d.markExited()
			return
		}
		saved = i.run(d)
		if saved == nil {
			return
		}
	}
}

// newGeneration simulates an exec of the daemon's binary. saved is the state from an in-place upgrade, or nil.
func (d *daemon) newGeneration(saved *supervisor.Saved) (*generation, error) {
	n := d.node
	i := &generation{node: n}
	i.ctx, i.kill = context.WithCancel(d.ctx)
	cfg, err := n.load()
	if err != nil {
		return nil, err
	}
	i.state = state.NewFolder(state.FolderConfig{
		Dir:       n.disk.dir,
		Unwritten: d.held,
		Logger:    slog.New(activity{generation: i}),
	})
	n.mu.Lock()
	d.state, n.watcher = i.state, filewatch.NewManual(slog.New(activity{generation: i}))
	n.mu.Unlock()
	bus := event.NewBus()
	context.AfterFunc(i.ctx, bus.Close)
	deps := supervisor.Deps{
		Spawner: i,
		Bus:     bus,
		Notify:  i.observe,
		Log:     &activitylog.Log{Logger: slog.New(activity{generation: i})},
		Reload:  n.load,
		Node:    "node",
		Syslog:  discardWriter{},
		Stdout:  discardWriter{},
		Jobs:    stateStore{generation: i},
		Files:   n.watcher,
	}
	if cfg.Supervisord.RestoreState {
		deps.Desired = stateStore{generation: i}
	}
	left := n.leftovers()
	if saved == nil {
		deps.Leftovers = left
		n.setReaps(i, true)
	} else {
		deps.Saved = saved
		deps.Loaded, err = config.Restore(saved.Loaded, confPath, config.Flags{})
		if err != nil {
			return nil, err
		}
	}
	i.sup, err = supervisor.New(cfg, deps)
	if err != nil {
		return nil, err
	}
	if saved == nil {
		n.recordInitialStates(i.sup.Processes())
	}
	n.setReaps(i, true)
	return i, nil
}

// startupTimeout is how long client requests are held back while the daemon starts its programs.
const startupTimeout = time.Second

// run serves clients until the generation ends. It returns the saved state for an in-place upgrade, or nil if
// the daemon exits.
func (i *generation) run(d *daemon) *supervisor.Saved {
	openTimer := time.AfterFunc(startupTimeout, func() { d.gate.open(i) })
	stopSignals := make(chan struct{})
	heard := make(chan struct{})
	go func() {
		defer close(heard)
		select {
		case <-d.signals:
			i.sup.End(caller.With(i.ctx, caller.Caller{API: caller.Signal}), supervisor.Shutdown)
		case <-stopSignals:
		}
	}()
	i.state.Started()
	i.sup.Start()
	openTimer.Stop()
	d.gate.open(i)
	var saved *supervisor.Saved
	select {
	case <-i.awaitUpgrade(d):
		close(stopSignals) // The next generation handles any later signal.
		<-heard
		saved = i.freeze(d)
		if saved != nil && i.sup.State() == supervisor.Shutdown {
			d.terminate()
		}
		return saved
	case <-i.sup.Ending():
		i.node.logf("daemon", "ends")
		i.isShuttingDown.Store(true)
		if i.sup.Shutdown(i.ctx) == nil {
			i.node.logf("daemon", "has ended")
			d.gate.close(errEnded)
			i.node.orphan()
			d.markExited()
			close(stopSignals)
			return nil
		}
	case <-i.ctx.Done():
	}
	close(stopSignals)
	d.gate.close(errKilled)
	i.cleanUp()
	return nil
}

// awaitUpgrade returns a channel that is closed when an upgrade has been requested and CheckLogs has succeeded.
func (i *generation) awaitUpgrade(d *daemon) <-chan struct{} {
	begins := make(chan struct{})
	go func() {
		for {
			select {
			case <-d.upgrades:
			case <-i.sup.Ending():
				return
			case <-i.ctx.Done():
				return
			}
			err := i.sup.CheckLogs(i.ctx)
			if err == nil {
				close(begins)
				return
			}
			i.node.logf("daemon", "is not upgraded: %v", err)
		}
	}()
	return begins
}

// freeze simulates an in-place upgrade and returns the saved state after a JSON round trip.
func (i *generation) freeze(d *daemon) *supervisor.Saved {
	n := i.node
	n.logf("daemon", "is upgraded")
	i.sup.DeferStarts()
	d.gate.suspend()
	n.setReaps(i, false)
	frozen, err := i.sup.Freeze(context.Background())
	if i.ctx.Err() != nil {
		d.gate.close(errKilled)
		return nil
	}
	i.state.Close()
	d.held = i.state.Unwritten()
	i.kill() // Killing the generation simulates the exec.
	text, bad := json.Marshal(frozen)
	saved := &supervisor.Saved{}
	if err = errors.Join(err, bad, json.Unmarshal(text, saved)); err != nil {
		n.violate("the upgrade lost state: %v", err)
	}
	return saved
}

// cleanUp ends the remaining goroutines of a killed generation.
func (i *generation) cleanUp() { _, _ = i.sup.Freeze(context.Background()) }
