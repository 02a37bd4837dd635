package problems

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

const (
	// roundInterval is the shortest pause between two rounds in the background.
	roundInterval = time.Second
	// watchLifetime is how long a call of Latest or the request of a peer counts as watching.
	watchLifetime = 3 * maxAge
)

// readers holds the latest list, and knows who reads it on this node.
type readers struct {
	// wakeUp requests a round in the background.
	wakeUp chan struct{}

	mu     sync.Mutex
	latest doctor.List
	// watchers is true for the channels that have been signaled at least once.
	watchers    map[chan struct{}]bool
	polledUntil time.Time
}

// Latest implements [doctor.Lister].
func (r *readers) Latest() doctor.List {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.watchers) == 0 { // A watcher keeps the list current, and the work should end with its watch.
		if time.Now().After(r.polledUntil) {
			r.wake()
		}
		r.polledUntil = time.Now().Add(watchLifetime)
	}
	return r.latest
}

// Watch implements [doctor.Lister].
func (r *readers) Watch() (<-chan struct{}, func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.watchers == nil {
		r.watchers = map[chan struct{}]bool{}
	}
	changed := make(chan struct{}, 1)
	r.watchers[changed] = false
	r.wake()
	return changed, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.watchers, changed)
	}
}

func (r *readers) lastList() doctor.List {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.latest
}

func (r *readers) hasReaders() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.watchers) > 0 || time.Now().Before(r.polledUntil)
}

// publish makes list the latest one, unless a round that began later has ended first.
func (r *readers) publish(list doctor.List) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if list.Time.Before(r.latest.Time) {
		return
	}
	isSame := list.Merger == r.latest.Merger && slices.Equal(list.Unknown, r.latest.Unknown) &&
		slices.EqualFunc(list.Problems, r.latest.Problems, doctor.Problem.Equal)
	r.latest = list
	for changed, wasSignaled := range r.watchers {
		if !isSame || !wasSignaled {
			r.watchers[changed] = true
			wakeup.Send(changed)
		}
	}
}

func (r *readers) wake() { wakeup.Send(r.wakeUp) }

// Run keeps the list current until ctx ends. It does nothing while neither this node nor a peer has a reader.
func (l *lister) Run(ctx context.Context) {
	for {
		select {
		case <-l.wakeUp:
			if l.isWanted() {
				l.follow(ctx)
			}
		case <-ctx.Done():
			return
		}
	}
}

func (l *lister) isListWanted() bool { return l.hasReaders() || l.peers.isWatched(topicSummary) }
func (l *lister) isWanted() bool     { return l.isListWanted() || l.peers.isWatched(topicReport) }

// follow runs a round whenever a problem may have changed, until the last reader is gone.
func (l *lister) follow(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	views, stop := l.watchViews()
	defer stop()
	go l.wakeOnRecords(ctx, l.history.Last())
	for l.isWanted() {
		if l.peers.isWatched(topicReport) {
			l.peers.announce(ctx, topicReport, response{Report: l.makeReport(ctx, background)})
		}
		if l.isListWanted() {
			r, _ := l.awaitRound(ctx, background)
			l.peers.announce(ctx, topicSummary, response{Summary: r.summary})
		}
		due := time.After(l.untilNextRound())
		wakeup.Sleep(ctx, roundInterval)
		select {
		case <-views:
		case <-l.wakeUp:
		case <-due:
		case <-ctx.Done():
			return
		}
	}
}

// wakeOnRecords requests a round whenever the history gets a record after the given one.
func (l *lister) wakeOnRecords(ctx context.Context, last int) {
	for ctx.Err() == nil && l.history.Wait(ctx, last) == nil {
		last = l.history.Last()
		l.wake()
	}
}

// untilNextRound returns the time until the next scan, or until a problem opens or expires without an event.
func (l *lister) untilNextRound() time.Duration {
	list := l.lastList()
	deadlines := []time.Time{doctor.NextDegraded(l.view(), time.Now())}
	for _, p := range list.Problems {
		deadlines = append(deadlines, p.Until)
	}
	wait := scanInterval
	for _, deadline := range deadlines {
		if left := time.Until(deadline); left > 0 {
			wait = min(wait, left)
		}
	}
	return wait
}
