package notify

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/state/history"
)

// batchDelay is how long new history records accumulate before they are read.
const batchDelay = 100 * time.Millisecond

// The pauses between attempts to reach a receiver double from the first to the last. They end at lastProbe while the
// receiver is unavailable, so that its recovery is noticed soon. After any other error, the message may have arrived.
const firstRetry, lastProbe, lastRetry = 5 * time.Second, 20 * time.Second, 10 * time.Minute

// Part sends notifications to the receivers that the [notify:x] sections configure.
type Part struct {
	deps     *Deps
	topology clusternode.Topology
	log      *slog.Logger
	progress progress
	// peers is not used on a standalone daemon.
	peers requester
	// connect opens and closes a connection to a webhook. Tests replace it.
	connect func(ctx context.Context, address secret.URL, timeout time.Duration) error
	turns   turns
	// receivers has the receivers of the current configuration.
	receivers atomic.Pointer[[]*receiver]
	// reread is signaled after the daemon has read its configuration again.
	reread chan struct{}
}

// Open implements base.Part.
func (p *Part) Open() error {
	deps := p.deps
	p.log = deps.Log.Logger
	p.reread = make(chan struct{}, 1)
	p.progress.open(deps, deps.Supervisor.Loaded().Notify)
	p.receivers.Store(new([]*receiver))
	p.setReceivers(deps.Supervisor.Loaded().Notify)
	deps.OnReread(func(cfg *config.Config) {
		p.setReceivers(cfg.Notify)
		wakeup.Send(p.reread)
	})
	deps.AddProblems(p.failedReceivers)
	if deps.Cluster != nil {
		p.peers = deps.Cluster
		deps.Handle(peerPath, base.Peer, http.HandlerFunc(p.servePeer))
		deps.Handle(clusternode.AlarmPath, base.Peer, http.HandlerFunc(p.serveAlarm))
	}
	return nil
}

// setReceivers replaces the receivers. One whose section has not changed keeps its state.
func (p *Part) setReceivers(sections []config.Notify) {
	old := *p.receivers.Load()
	receivers := make([]*receiver, len(sections))
	for i, section := range sections {
		receivers[i] = &receiver{
			Notify:       section,
			retryNow:     make(chan struct{}, 1),
			masterAlarms: make(chan history.Record, maxMasterAlarms),
		}
		if j := slices.IndexFunc(old, func(r *receiver) bool { return reflect.DeepEqual(r.Notify, section) }); j >= 0 {
			receivers[i] = old[j]
		}
	}
	p.receivers.Store(&receivers)
}

// Run implements base.Part. If a reread changes the receivers, Run restarts all of them from their saved
// positions.
func (p *Part) Run(ctx context.Context) {
	for ctx.Err() == nil {
		receivers := *p.receivers.Load()
		sections := make([]config.Notify, len(receivers))
		for i, r := range receivers {
			sections[i] = r.Notify
		}
		p.progress.keepOnly(sections)

		serving, stop := context.WithCancel(ctx)
		var all sync.WaitGroup
		for _, r := range receivers {
			if r.FollowsProblems {
				all.Go(func() { p.announce(serving, r) })
			} else {
				all.Go(func() { p.serve(serving, r) })
			}
		}
		all.Go(func() { p.watchDegraded(serving) })
		if isWatched(sections, config.NotifyConflict) {
			all.Go(func() { p.watchConflicts(serving) })
		}
		if isWatched(sections, config.NotifyProblem) {
			all.Go(func() { p.watchList(serving, config.NotifyProblem, isSeriousProblem) })
		}
		if isWatched(sections, config.NotifyCertificate) {
			all.Go(func() { p.watchList(serving, config.NotifyCertificate, isCertificateAlarm) })
		}
		for ctx.Err() == nil && slices.Equal(receivers, *p.receivers.Load()) {
			select {
			case <-p.reread:
			case <-ctx.Done():
			}
		}
		stop()
		all.Wait()
	}
}

// isWatched reports whether any receiver needs the event, which is "conflict", "certificate" or "problem". A receiver
// of "problem" also needs the other two events.
func isWatched(sections []config.Notify, event string) bool {
	return slices.ContainsFunc(sections, func(n config.Notify) bool {
		return slices.Contains(n.When, event) || slices.Contains(n.When, config.NotifyProblem)
	})
}

// Close implements base.Part.
func (p *Part) Close() error { return nil }

// serve sends the events that a receiver lists until ctx ends. Unsent records are delivered after the next start.
func (p *Part) serve(ctx context.Context, n *receiver) {
	h := p.deps.History
	seen, alarms := p.progress.position(n.Name)
	w := &recordFilter{groups: n.Groups, when: n.When, names: n.Names, activeAlarms: alarms}
	waiting := p.newBacklog(ctx, n)
	var losses lossCheck
	readNewRecords := func() {
		// Advance to the last record even if some records cannot be read.
		last := h.Last()
		for _, r := range h.Select(history.Query{After: seen}) {
			last = max(last, r.ID)
			if w.wants(&r) {
				waiting.fresh.add(r)
			}
		}
		seen = last
	}
	for h.Wait(ctx, seen) == nil && wakeup.Sleep(ctx, batchDelay) {
		readNewRecords()
		sent := !waiting.empty()
		if sent {
			if !wakeup.Sleep(ctx, n.Gather) {
				return
			}
			readNewRecords()
		}
		for pause := firstRetry; !waiting.empty(); {
			err := p.sendRecords(ctx, n, waiting, &losses)
			if err == nil {
				break
			}
			if ctx.Err() != nil {
				return
			}
			wait := turnPause
			if !errors.Is(err, errMeeting) {
				wait = p.logRetry(n, err, pause)
				pause = nextPause(pause, err)
			}
			select {
			case <-time.After(wait):
			case <-n.retryNow:
			case <-ctx.Done():
				return
			}
			readNewRecords()
		}
		p.progress.advance(n.Name, seen, w.activeAlarms, sent)
	}
}

func (p *Part) newBacklog(ctx context.Context, n *receiver) *backlog {
	return &backlog{
		deliver: func(b batch) error { return p.deliver(ctx, n, b) },
		drop: func(b batch, err error) {
			p.log.Error("notify:"+n.Name+" refuses a message, which is dropped", "error", err, "events", b.count)
		},
	}
}

// nextPause returns the pause that follows the given one after a further failed delivery.
func nextPause(pause time.Duration, err error) time.Duration {
	if isUnavailable(err) {
		return min(2*pause, lastProbe)
	}
	return min(2*pause, lastRetry)
}

// logRetry logs a failed delivery. It returns the time until the next attempt, which is at least pause.
func (p *Part) logRetry(n *receiver, err error, pause time.Duration) time.Duration {
	wait := max(pause, retryAfter(err))
	p.log.Warn("notify:"+n.Name+" cannot be reached", "error", err, "again", wait)
	return wait
}
