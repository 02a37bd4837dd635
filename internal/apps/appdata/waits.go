package appdata

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	// spreadTimeout is how long a mark may take to reach the other nodes.
	spreadTimeout = 10 * time.Second
	// stepTimeout limits an install, and the stop and the start of an app beyond the times that its programs ask for.
	stepTimeout = 2 * time.Minute
	// An app has started when it has run for steadyTime, and has failed when it has been stuck for stuckTime.
	steadyTime, stuckTime = time.Second, 15 * time.Second
)

// awaitView reports whether a view meets a condition before the timeout and the end of ctx.
func awaitView(ctx context.Context, s clusternode.Scheduler, timeout time.Duration, isMet func(*cluster.View) bool) bool {
	watch := s.Watch(1)
	defer watch.Close()
	for deadline := time.After(timeout); ; {
		select {
		case v := <-watch.C:
			if isMet(v) {
				return true
			}
		case <-deadline:
			return false
		case <-ctx.Done():
			return false
		}
	}
}

// listHolders returns the sorted nicks of the nodes with a replica of an app. Every eligible node has its jobs, so they
// count only if the app has nothing else.
func listHolders(v *cluster.View, app string) (nicks []string) {
	programs := v.ProgramsOf(app)
	hasService := slices.ContainsFunc(programs, func(p *cluster.ProgramView) bool { return !p.Options.IsJob })
	for _, p := range programs {
		if p.Options.IsJob != hasService {
			nicks = append(nicks, p.Holders()...)
		}
	}
	slices.Sort(nicks)
	return slices.Compact(nicks)
}

// checkEligible returns an error unless a node can run all programs of an app.
func checkEligible(v *cluster.View, app, nick string) error {
	if err := checkReachable(v, nick); err != nil {
		return err
	}
	if !v.HasCurrentVersion(app, nick) {
		return fmt.Errorf("%s does not have the current version of %s: choose a node that the option nodes admits, "+
			"or wait until it has caught up; if no node has the code, deploy the app first", nick, app)
	}
	return nil
}

// listLocalReplicas returns the processes of an app that the view shows on the local node.
func listLocalReplicas(v *cluster.View, app string) (found []*cluster.ProcessInfo) {
	for _, p := range v.ProgramsOf(app) {
		for _, r := range slices.Concat(p.Replicas, p.Surplus) {
			if r.Nick == v.Self.Nick && r.Info != nil && !p.Options.IsJob {
				found = append(found, r.Info)
			}
		}
	}
	return found
}

// allowedTime returns how long the stop or the start of an app may take.
func allowedTime(v *cluster.View, app string) time.Duration {
	var seconds float64
	for _, i := range listLocalReplicas(v, app) {
		seconds += max(i.StartTime, i.StopTime, float64(i.StartSecs), float64(i.StopWaitSecs))
	}
	return stepTimeout + time.Duration(seconds)*time.Second
}

// confirmStart returns an error unless the Master could start the app on a node now.
func (k *keeper) confirmStart(ctx context.Context, nick string) error {
	if _, err := k.Scheduler.Ask(ctx, cluster.ConfirmNode{Nick: nick}); err != nil {
		return fmt.Errorf("it could not be started on %s: %w", nick, err)
	}
	return nil
}

// awaitStop waits until the scheduler has removed the app from this node, and none of its processes is left.
func (k *keeper) awaitStop(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, allowedTime(k.Scheduler.View(), k.app))
	defer cancel()
	awaitView(ctx, k.Scheduler, never, func(v *cluster.View) bool { return len(listLocalReplicas(v, k.app)) == 0 })
	if err := cmp.Or(context.Cause(ctx), k.Supervisor.AwaitAppGone(ctx, k.app)); err != nil {
		return fmt.Errorf("%s has not stopped on %s: %w", k.app, k.NodeName, err)
	}
	return nil
}

// awaitSpread waits until the reachable nodes have stored a claim. A node that cannot store it obeys it all the same.
func (k *keeper) awaitSpread(ctx context.Context, c sticky.Claim) {
	awaitView(ctx, k.Scheduler, spreadTimeout, func(v *cluster.View) bool {
		marks := v.DataMarks(k.app)
		return !slices.ContainsFunc(listKeepingNodes(v), func(nick string) bool { return c.Beats(marks[nick].Known) })
	})
}

// awaitInstall waits until the follower has made the data of a claim live.
func (k *keeper) awaitInstall(ctx context.Context, c sticky.Claim) error {
	hasEnded := awaitView(ctx, k.Scheduler, allowedTime(k.Scheduler.View(), k.app), func(v *cluster.View) bool {
		return v.DataMarks(k.app)[k.NodeName].Live.Is(c) || v.DataPlacement(k.app).Beats(c)
	})
	switch {
	case k.bestClaim().Beats(c):
		return datadir.ErrOvertaken
	case !hasEnded:
		return fmt.Errorf("%s has not put the data in place yet, and keeps trying: %w", k.NodeName,
			cmp.Or(context.Cause(ctx), k.found().dutyErr, context.DeadlineExceeded))
	}
	return nil
}

// A startPhase says how far the start of an app has come. The phase of an app is the highest of its replicas.
type startPhase int

const (
	started startPhase = iota
	starting
	stuck
	failed
)

// judgeStart returns the phase of an app on the data of a claim, and the reason unless it has started.
func judgeStart(v *cluster.View, app string, c sticky.Claim) (phase startPhase, reason string) {
	switch p := v.DataPlacement(app); {
	case p.Beats(c):
		return failed, datadir.ErrOvertaken.Error()
	case !p.Is(c) || !p.Admits(c.Node):
		return stuck, "its data is not live"
	}
	for _, p := range v.ProgramsOf(app) {
		for _, r := range p.Replicas {
			own, why := starting, r.Reason
			switch {
			case !p.IsService(), r.IsStopped, r.Progress == cluster.ReplicaStopped:
				own = started
			case r.Info != nil && r.Info.State == process.Fatal:
				own, why = failed, cmp.Or(r.Info.SpawnErr, why)
			case r.IsUnhealthy():
				own, why = stuck, r.Info.Unhealthy
			case r.Progress == cluster.ReplicaStuck:
				own = stuck
			case r.Progress == cluster.ReplicaReady && (c.Node == "" || r.Nick == c.Node):
				own = started
			}
			if own > phase {
				phase, reason = own, r.Name.String()+": "+cmp.Or(why, "it does not run")
			}
		}
	}
	return phase, reason
}

// awaitStart waits until all replicas that should run do so on the data of a claim.
func (k *keeper) awaitStart(ctx context.Context, c sticky.Claim) error {
	for begin := time.Now(); ; {
		v := k.Scheduler.View()
		phase, reason := judgeStart(v, k.app, c)
		if phase == failed || phase != started && time.Since(begin) > allowedTime(v, k.app) {
			return errors.New(reason)
		}
		wait := stuckTime
		if phase == started {
			wait = steadyTime
		}
		hasChanged := awaitView(ctx, k.Scheduler, wait, func(v *cluster.View) bool {
			var next startPhase
			next, reason = judgeStart(v, k.app, c)
			return next != phase
		})
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case !hasChanged && phase == started:
			return nil
		case !hasChanged && phase == stuck:
			return errors.New(reason)
		}
	}
}
