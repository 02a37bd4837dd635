package api

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/api/readiness"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// minCheckInterval is the shortest time between two checks of ops.wait, so that a burst of changes costs one check.
	minCheckInterval = 50 * time.Millisecond
	// maxCheckInterval is the longest such time. No event announces that a restarted process has run long enough.
	maxCheckInterval = time.Second
	// checkPauseFactor lengthens the shortest time in a large cluster, so that a call uses at most a tenth of a core.
	checkPauseFactor = 9
)

func (o *operations) waitMethod() rpc.Method {
	return rpc.Method{
		Name:   ops.WaitMethod,
		Doc:    "Wait until everything that should run is running and healthy.",
		Access: rpc.Read,
		Params: param.Options(
			rpc.Param{Name: "names", Kind: rpc.Array, Doc: "groups, programs or processes; by default, all, and all nodes"},
			rpc.Param{Name: "timeout", Kind: rpc.Int,
				Doc: fmt.Sprintf("seconds to wait, at most %d; by default, the method checks once", ops.MaxWaitSeconds)}),
		Result: param.AlwaysTrue,
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			client, names := caller.From(ctx), applicationNames(a)
			if slices.Contains(names, "all") {
				names = nil
			}
			for _, name := range names {
				if !client.MayAccessSome(process.ParseNamespec(name).Group) {
					return nil, faults.OutOfScope(name)
				}
			}
			timeout := process.Seconds(min(max(param.Option[int](a, "timeout"), 0), ops.MaxWaitSeconds))
			return true, o.awaitReadiness(ctx, client, names, timeout)
		},
	}
}

// awaitReadiness returns nil as soon as nothing is missing. After the timeout, it returns the fault BUSY with one line
// for each thing that is missing.
func (o *operations) awaitReadiness(ctx context.Context, client caller.Caller, names []string, timeout time.Duration) error {
	deadline := time.Now().Add(timeout)
	watch := o.scheduler.Watch(1)
	defer watch.Close()
	for {
		began, changed := time.Now(), o.sup.NextChange()
		missing := o.listMissing(client, names)
		if len(missing) == 0 {
			return nil
		}
		if !time.Now().Before(deadline) {
			return rpc.NewFault(rpc.Busy, strings.Join(missing, "\n"))
		}
		pause := min(max(checkPauseFactor*time.Since(began), minCheckInterval), maxCheckInterval)
		wakeup.Sleep(ctx, pause)
		select {
		case <-watch.C:
		case <-changed:
		case <-time.After(min(time.Until(deadline), maxCheckInterval-pause)):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// listMissing is like readiness.Check, but first requires that this node knows what should run.
func (o *operations) listMissing(client caller.Caller, names []string) []string {
	in := readiness.Input{IsStandalone: o.cluster == nil, Caller: client, Names: names}
	in.View, in.Now = o.scheduler.View(), time.Now()
	// The scheduler of a standalone daemon without replicas may be dormant, and then never elects itself.
	needsMaster := !in.IsStandalone || len(o.sup.ReplicatedPrograms()) > 0
	switch state, catchUp := in.View.EffectiveState(), o.catchUp(); {
	case o.isEnding():
		return []string{"the daemon is shutting down or reloading"}
	case catchUp != "":
		return []string{catchUp}
	case !o.sup.HasAutostarted(), in.IsStandalone && needsMaster && state != cluster.Operation:
		return []string{"the daemon is starting its programs"}
	case needsMaster && state != cluster.Operation:
		return []string{"the cluster is in the state " + state.String()}
	}
	if in.IsStandalone {
		clock := node.NewClock()
		for _, p := range o.sup.Processes() {
			if p.Spec.Replica == nil {
				in.Local = append(in.Local, clock.ProcessInfo(node.LocalProcess(p), in.Now))
			}
		}
	}
	return readiness.Check(in)
}
