package ingress

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/traffic"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/probe"
)

const (
	// frontPageTimeout limits a node's own request for a front page, unless request_timeout is shorter.
	frontPageTimeout = 10 * time.Second
	// frontPagePause is the shortest time between two of those requests for one program.
	frontPagePause = 10 * time.Second
)

// A failureAlarm decides which lasting failures are a problem. A few failed requests may all come from a scanner, so
// they count only if the front page fails too, or if the same requests have succeeded before.
type failureAlarm struct {
	findFailures func() map[process.Namespec]traffic.Failures
	// askFrontPage returns the path of a program's front page, and whether some replica serves that page.
	askFrontPage func(context.Context, process.Namespec) (path string, works bool)
	counted      chan struct{}

	mu     sync.Mutex
	checks map[process.Namespec]failureCheck
}

// A failureCheck is the latest attempt to confirm the failures of a program.
type failureCheck struct {
	at time.Time
	// failed is the number of failed requests at that time.
	failed                 uint64
	pageWorks, isConfirmed bool
}

func (p *Part) newFailureAlarm() *failureAlarm {
	return &failureAlarm{
		findFailures: p.recorder.LastingFailures,
		askFrontPage: p.askFrontPage,
		counted:      make(chan struct{}, 1),
		checks:       map[process.Namespec]failureCheck{},
	}
}

// noteCounts notifies the alarm that the ingress has reported new request counts. It never blocks.
func (a *failureAlarm) noteCounts() {
	wakeup.Send(a.counted)
}

func (a *failureAlarm) run(ctx context.Context) {
	for {
		select {
		case <-a.counted:
			a.checkFailures(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// checkFailures repeats a check only while the front page fails, or after further failures.
func (a *failureAlarm) checkFailures(ctx context.Context) {
	failing := a.findFailures()
	var all sync.WaitGroup
	defer all.Wait()
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.checks, func(name process.Namespec, _ failureCheck) bool { return failing[name].Since.IsZero() })
	for name, f := range failing {
		last := a.checks[name]
		if f.IsWidespread || time.Since(last.at) < frontPagePause || last.pageWorks && last.failed == f.Failed {
			continue
		}
		all.Go(func() {
			path, works := a.askFrontPage(ctx, name)
			isConfirmed := !works && ctx.Err() == nil || f.HasRegressed(path)
			a.mu.Lock()
			defer a.mu.Unlock()
			a.checks[name] = failureCheck{at: time.Now(), failed: f.Failed, pageWorks: works, isConfirmed: isConfirmed}
		})
	}
}

// findConfirmed returns the failures that are a problem. It never waits for a request.
func (a *failureAlarm) findConfirmed() map[process.Namespec]traffic.Failures {
	failing := a.findFailures()
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(failing, func(name process.Namespec, f traffic.Failures) bool {
		return !f.IsWidespread && !a.checks[name].isConfirmed
	})
	return failing
}

// askFrontPage asks the replicas on all nodes. A node that is unreachable cannot show that the page works.
func (p *Part) askFrontPage(ctx context.Context, program process.Namespec) (path string, works bool) {
	if view := p.deps.Scheduler.View().Program(program); view != nil {
		page, hasPage := currentWeb(view).FrontPage()
		if !hasPage { // Only the requests that have succeeded before can confirm the failures.
			return "", true
		}
		path = page.Path
	}
	nodes := p.Traffic().askNodes(ctx, trafficQuery{FrontPage: &program})
	return path, slices.ContainsFunc(nodes, func(n *nodeTraffic) bool { return n.report.ServesFrontPage })
}

// servesFrontPage asks the local replicas of a program directly, so that the requests count in no statistic.
func (t Traffic) servesFrontPage(ctx context.Context, program process.Namespec) bool {
	for _, p := range t.deps.Supervisor.Processes() {
		spec := p.Spec
		page, hasPage := spec.FrontPage()
		isReplica := spec.Group == program.Group && spec.Program == program.Process
		if !isReplica || !hasPage || p.Info.State != process.Running {
			continue
		}
		status, err := probe.FetchPage(ctx, spec.Replica.Port, page, min(spec.RequestTimeout, frontPageTimeout))
		if err == nil && status < http.StatusInternalServerError {
			return true
		}
	}
	return false
}
