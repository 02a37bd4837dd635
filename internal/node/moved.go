package node

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// ErrAway tells that a node has gone while it was being drained.
var ErrAway = errors.New("the node does not answer any more")

// Moved waits until the Master has moved away what it can from a node that a user drains, as the Views of any node tell. Programs that no other node can
// take, or whose application holds an update lock, are not waited for. The error is ErrAway, ErrNoMaster, or the error of ctx.
func Moved(ctx context.Context, views <-chan *cluster.View, identifier string) error {
	ran := map[process.Namespec]bool{}
	var rest <-chan time.Time // set while nothing moves, which may be as the Master has yet to hear of the node
	for {
		select {
		case v := <-views:
			n := v.Instance(identifier)
			if n == nil || n.State != cluster.InstanceRunning {
				return ErrAway
			}
			left, moving := onTheMove(v, n, ran)
			switch state := v.Self.Modes.State; {
			case state == cluster.Election || state == cluster.Distribution || moving: // it will go on
				rest = nil
			case state != cluster.Operation && state != cluster.Conciliation || v.Master() == nil:
				return ErrNoMaster
			case !left && !busy(v):
				return nil
			case rest == nil:
				rest = time.After(onTheirWay)
			}
		case <-rest:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// onTheMove reports whether something managed is left on a node, and whether something is on its way from there. ran is what was seen there so far.
func onTheMove(v *cluster.View, n *cluster.InstanceView, ran map[process.Namespec]bool) (left, moving bool) {
	works := busy(v)
	for _, app := range v.Applications {
		if !app.Rules.Managed {
			continue
		}
		locked := slices.Contains(n.Locks, app.Name)
		for _, p := range app.Processes {
			if info := p.At(n.Identifier); info != nil && !info.State.IsStopped() {
				ran[p.Namespec] = true
				if !locked {
					left, moving = true, moving || works
				}
			}
			waits := slices.ContainsFunc(p.Infos, func(at cluster.ProcessAt) bool { return at.Info.Needy }) // for others, which may never come
			moving = moving || ran[p.Namespec] && !waits && (p.State == process.Starting || p.State == process.Backoff || p.State == process.Stopping)
		}
	}
	owed := func(m *cluster.InstanceView) bool {
		return m.State == cluster.InstanceRunning && slices.ContainsFunc(m.Modes.Owed, func(ns process.Namespec) bool { return ran[ns] && !slices.Contains(n.Locks, ns.Group) })
	}
	return left, moving || slices.ContainsFunc(v.Instances, owed)
}
