package deploy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/deploy/requests"
	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
)

// verdictRetryDelay is the pause between two attempts to give the verdict on a soak to the scheduler.
const verdictRetryDelay = time.Second

// followSoaks judges each cluster.Soak of this node's restarts, for as long as the scheduler asks for it.
func (d *driver) followSoaks() {
	watch := d.deps.Scheduler.Watch(1)
	defer watch.Close()
	running := map[uint64]context.CancelFunc{}
	for {
		v := d.deps.Scheduler.View()
		for id, cancel := range running {
			if !slices.ContainsFunc(v.Soaks, func(s cluster.Soak) bool { return s.ID == id }) {
				cancel()
				delete(running, id)
			}
		}
		for _, soak := range v.Soaks {
			if running[soak.ID] == nil {
				ctx, cancel := context.WithCancel(d.ctx)
				running[soak.ID] = cancel
				s := restartSoak{Soak: soak, driver: d, web: v.Program(soak.Program).Definition.Web}
				d.spawn(func() { s.run(ctx) })
			}
		}
		select {
		case <-watch.C:
		case <-d.ctx.Done():
			return
		}
	}
}

// A restartSoak judges the page and the requests of the first replica to which a restart has brought changed secrets.
// The replicas with older secrets take the part of a deploy's previous version.
type restartSoak struct {
	cluster.Soak
	driver *driver
	web    process.Web
}

// run gives its verdict to the scheduler, unless ctx ends first.
func (s restartSoak) run(ctx context.Context) {
	deps := s.driver.deps
	length := process.Seconds(methods.DefaultSoak)
	if app, isHere := deps.Supervisor.Loaded().App(s.Program.Group); isHere {
		length = app.Soak
	}
	verdict := cluster.EndSoak{ID: s.ID}
	if err := s.judge(ctx, length); err != nil {
		verdict.Failure = describeSoakFailure(err)
	}
	for ctx.Err() == nil {
		if _, err := deps.Scheduler.Ask(ctx, verdict); err == nil {
			return
		}
		wakeup.Sleep(ctx, verdictRetryDelay) // An upgrade in place may have paused the scheduler, and may yet fail.
	}
}

func (s restartSoak) judge(ctx context.Context, length time.Duration) error {
	if length == 0 || len(s.web.Domains) == 0 {
		wakeup.Sleep(ctx, length)
		return nil
	}
	requestJudge := requests.NewJudge([]process.Namespec{s.Program}, newRestartRequests(ctx, s))
	soaking, cancel := context.WithTimeout(ctx, length)
	defer cancel()
	judgePage := s.driver.pages.BeginRestartSoak(ctx, s.Soak, s.web, s.findOldReplicas)
	if err := requestJudge.Watch(ctx, soaking.Done()); err != nil {
		return err
	}
	if err := requestJudge.Conclude(ctx, nil); err != nil {
		return err
	}
	return judgePage(ctx)
}

// findOldReplicas returns the replicas that serve with older secrets.
func (s restartSoak) findOldReplicas() (old []cluster.ReplicaView) {
	p := s.driver.deps.Scheduler.View().Program(s.Program)
	if p == nil {
		return nil
	}
	for _, r := range p.Replicas {
		serves := r.Progress == cluster.ReplicaReady && r.Info != nil && !r.IsUnhealthy()
		if serves && r.Info.Replica.SecretsClock < s.Replica.Info.Replica.SecretsClock {
			old = append(old, r)
		}
	}
	return old
}

// describeSoakFailure rewords a page or request error for a restart, which has neither a previous version nor --soak.
func describeSoakFailure(err error) string {
	text := err.Error()
	if failure, ok := errors.AsType[*rollout.PageError](err); ok {
		c := failure.Comparison
		text = fmt.Sprintf("its page %s gives %s (before: %s)", c.URL, c.New.Last, c.Old.Last)
	}
	if failure, ok := errors.AsType[*rollout.RequestsError](err); ok {
		t := failure.Tally
		text = fmt.Sprintf("%d of %d requests failed (before: %.1f%%)", t.Failed, t.Ended, 100*t.OldShare)
		if failure.Reason != "" {
			text += "; " + failure.Reason
		}
	}
	return text + ". Correct the secrets and restart again. Only if you expect these failures, use --force"
}
