package failover

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

const (
	// updatePause is the shortest time between two lists, which bounds the cost while many processes start.
	updatePause = 50 * time.Millisecond
	// retryPause follows an update that has failed.
	retryPause = time.Second
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	Cluster    *clusternode.Cluster
	Supervisor *supervisor.Supervisor
	Children   *child.System
	// ChildRecords is the file from which the watchdog reads the children's pids. It is nil if there is no such file.
	ChildRecords *leftover.File
}

// Part owns the failover watchdog of a cluster node.
type Part struct {
	deps *Deps
	// wakeups receives a token when a watchdog has exited, or an update must be repeated.
	wakeups chan struct{}
	// inherited is the watchdog of the previous binary. It is zero unless the daemon was upgraded.
	inherited leftover.Process
	// watchdog is nil if there is none, and sent is its list.
	watchdog *watchdog
	sent     []fence.Failover
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps, wakeups: make(chan struct{}, 1)} }

// Open implements base.Part.
func (p *Part) Open() error {
	p.watchdog = adoptWatchdog(p.deps.Children, p.inherited, p.wakeups)
	return nil
}

// Run implements base.Part. It follows the cluster's view, also while the daemon stops its programs.
func (p *Part) Run(ctx context.Context) {
	if p.deps.Config.Supervisord.Leftovers != config.StopLeftovers || p.deps.ChildRecords == nil {
		return
	}
	views := p.deps.Cluster.Watch(1)
	defer views.Close()
	for hasFailed := false; ; {
		select {
		case <-views.C:
		case <-p.wakeups:
		case <-ctx.Done():
			return
		}
		pause := updatePause
		err := p.update(ctx, p.listFailovers(p.deps.Cluster.View()))
		if err != nil && ctx.Err() == nil {
			if !hasFailed {
				p.deps.Log.Warn("if the daemon is killed, programs that fail over will run twice", "error", err)
			}
			pause = retryPause
			wakeup.Send(p.wakeups)
		}
		hasFailed = err != nil
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// listFailovers returns the list for the watchdog. It has one entry for all replicas of a program.
func (p *Part) listFailovers(v *cluster.View) (list []fence.Failover) {
	listed := map[fence.Failover]bool{}
	for _, ns := range v.LocalFailovers() {
		f := fence.Failover{Group: ns.Group, Name: ns.Process}
		if found := v.Process(ns); found.IsReplica {
			f = fence.Failover{Group: ns.Group, Program: found.At(v.Self.Identifier).Program}
		}
		if !listed[f] {
			listed[f] = true
			f.EndsTree = p.deps.Supervisor.StopEndsTree(ns)
			list = append(list, f)
		}
	}
	return list
}

// update gives the watchdog a list. It starts or ends the watchdog as needed.
func (p *Part) update(ctx context.Context, list []fence.Failover) error {
	isListening := p.watchdog.isListening()
	switch {
	case len(list) == 0:
		// An inherited watchdog ends by itself, and stays until then because the view may still lack the peers.
		if isListening {
			p.replace(nil)
		}
		return nil
	case isListening && slices.Equal(list, p.sent):
		return nil
	case isListening:
		p.sent = list
		return p.watchdog.send(list)
	}
	if err := p.watchdog.checkLifetime(); err != nil {
		p.replace(nil)
		return err
	}
	next, err := startWatchdog(ctx, p.deps.Children, p.deps.ChildRecords.Path(), p.wakeups)
	if err != nil {
		return err
	}
	p.sent = list
	err = next.send(list)
	p.replace(next)
	return err
}

// replace ends the current watchdog. next may be nil.
func (p *Part) replace(next *watchdog) {
	p.watchdog.kill()
	p.watchdog = next
}

// Close implements base.Part.
func (p *Part) Close() error {
	p.replace(nil)
	return nil
}

// FrozenAs implements base.Freezer.
func (p *Part) FrozenAs() string { return "failover_watchdog" }

// Freeze implements base.Freezer. The watchdog keeps running, so that a death during the upgrade is covered.
func (p *Part) Freeze(context.Context) (json.RawMessage, error) {
	return json.Marshal(p.watchdog.release())
}

// Thaw implements base.Freezer.
func (p *Part) Thaw(saved json.RawMessage) error { return json.Unmarshal(saved, &p.inherited) }
