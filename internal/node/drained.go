package node

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// ErrNoMaster tells that no Master can move programs away from this node.
var ErrNoMaster = errors.New("there is no Master")

// onTheirWay is how long an order may take to its node: others may have sent one here before they knew that this node is Draining.
const onTheirWay = tickPeriod

// Drained waits until the Master has moved what is managed on a node that is Draining, as the Views of that node tell: nothing of it is up there, and
// nothing of it is about to be started elsewhere. It does not wait for what else the others do, nor for the end of conflicts. The error is ErrNoMaster, or
// the error of ctx.
func Drained(ctx context.Context, views <-chan *cluster.View) error {
	ran := map[process.Namespec]bool{}
	var alone <-chan time.Time // set while only others have something to do
	for {
		select {
		case v := <-views:
			switch state := v.Self.Modes.State; {
			case state == cluster.Election || state == cluster.Distribution: // it will go on
				alone = nil
			case state != cluster.Operation && state != cluster.Conciliation || v.Master() == nil:
				return ErrNoMaster
			case moves(v, ran):
				alone = nil
			case !busy(v):
				return nil
			case alone == nil:
				alone = time.After(onTheirWay)
			}
		case <-alone:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// busy reports whether any node is about to start or stop something.
func busy(v *cluster.View) bool {
	return slices.ContainsFunc(v.Instances, func(n *cluster.InstanceView) bool {
		return n.State == cluster.InstanceRunning && (n.Modes.Starting || n.Modes.Stopping)
	})
}

// moves reports whether something managed is left on this node or on its way from here. ran is what was seen here so far.
func moves(v *cluster.View, ran map[process.Namespec]bool) bool {
	left := v.Starts+v.Stops > 0
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			if info := p.At(v.Self.Identifier); app.Rules.Managed && info != nil && !info.State.IsStopped() {
				ran[p.Namespec], left = true, true
			}
			left = left || ran[p.Namespec] && (p.State == process.Starting || p.State == process.Backoff)
		}
	}
	return left || slices.ContainsFunc(v.Instances, func(n *cluster.InstanceView) bool {
		return n.State == cluster.InstanceRunning && slices.ContainsFunc(n.Modes.Owed, func(ns process.Namespec) bool { return ran[ns] })
	})
}
