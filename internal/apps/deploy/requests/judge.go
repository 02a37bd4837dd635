package requests

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
)

// judgeInterval is how often a node looks at the requests.
const judgeInterval = time.Second

// A Judge gives this node's verdict on the requests to a version. The zero value judges no program.
type Judge struct {
	programs []process.Namespec
	source   Source
	watches  map[process.Namespec]*programWatch
}

// A programWatch is shared by the tasks of a roll-out and the goroutine that keeps watching between them.
type programWatch struct {
	mu sync.Mutex
	rollout.RequestWatch
	// reported is the number of failed requests in the latest note about the program.
	reported  uint64
	elsewhere peerMeter
}

// A peerMeter adds up the requests to the new version on the other nodes.
type peerMeter struct {
	sum route.ReplicaCounts
	// latest has the previous readings by node. It is nil before the first update.
	latest map[string]route.ReplicaCounts
}

// update adds the readings of the nodes that have responded. It skips the requests that a node counted while it was
// unreachable, because failures from before a second look must not count in that look.
func (m *peerMeter) update(readings map[string]route.ReplicaCounts) {
	m.sum.Open = 0
	for node, reading := range readings {
		if earlier, hasResponded := m.latest[node]; hasResponded || m.latest == nil {
			m.sum.Add(reading.Since(earlier))
		}
	}
	m.latest = make(map[string]route.ReplicaCounts, len(readings))
	maps.Copy(m.latest, readings)
}

func (m *peerMeter) counts() rollout.RequestCounts {
	return rollout.RequestCounts{Ended: m.sum.Requests, Failed: m.sum.Failed, Abandoned: m.sum.Abandoned, Open: m.sum.Open}
}

// NewJudge returns a Judge of the requests to the given programs.
func NewJudge(programs []process.Namespec, source Source) Judge {
	j := Judge{programs: programs, source: source, watches: map[process.Namespec]*programWatch{}}
	for _, program := range programs {
		j.watches[program] = &programWatch{}
	}
	return j
}

// A Source supplies the facts about a program from which a Judge decides.
type Source interface {
	// FindTimeout returns the request_timeout in force, and whether a replica of the new version is on this node.
	FindTimeout(program process.Namespec) (time.Duration, bool)
	// CountRequests counts the requests to the local replicas of the new version. It does not set the fields that
	// describe the previous version.
	CountRequests(ctx context.Context, program process.Namespec) rollout.RequestTally
	// CountElsewhere counts the requests to the new version on each other node that responds with its latest counts.
	CountElsewhere(ctx context.Context, program process.Namespec) map[string]route.ReplicaCounts
	// AddBaseline sets the fields of tally that describe the previous version. It may have to query the other nodes.
	AddBaseline(ctx context.Context, tally *rollout.RequestTally)
	// AnnounceWait reports to the user what the roll-out is waiting for. A repeated message is not reported again.
	AnnounceWait(what string)
}

// JudgesAny reports whether the requests to any program can fail the version.
func (j Judge) JudgesAny() bool { return len(j.programs) > 0 }

// ForProgram returns a separate judge that ignores all other programs.
func (j Judge) ForProgram(program process.Namespec) Judge {
	isOther := func(p process.Namespec) bool { return p != program }
	return NewJudge(slices.DeleteFunc(slices.Clone(j.programs), isOther), j.source)
}

// step passes the latest counts of a program to its watch, and reports whether a verdict is pending. isAwaited is true
// if the user has been waiting for that verdict.
func (j Judge) step(ctx context.Context, program process.Namespec, isAwaited bool) (isPending bool, err error) {
	w := j.watches[program]
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	tally := j.source.CountRequests(ctx, program)
	tally.Elsewhere = w.elsewhere.counts()
	if w.NeedsBaseline(tally) {
		w.elsewhere.update(j.source.CountElsewhere(ctx, program))
		tally.Elsewhere = w.elsewhere.counts()
		j.source.AddBaseline(ctx, &tally)
	}
	if ctx.Err() != nil { // The tally may be incomplete.
		return false, ctx.Err()
	}
	timeout, _ := j.source.FindTimeout(program)
	if err := w.Step(now, tally, timeout); err != nil {
		return false, err
	}
	switch {
	case isAwaited && w.IsLookingAgain():
		j.source.AnnounceWait("a second look at " + program.String() + ", because requests have failed")
	case isAwaited && w.IsPending():
		j.source.AnnounceWait(program.String() + " to answer the open requests")
	}
	return w.IsPending(), nil
}

// Watch judges the requests at intervals, until the channel failed is closed. It returns the first failure of the
// requests, or the error of ctx.
func (j Judge) Watch(ctx context.Context, failed <-chan struct{}) error {
	return j.stepUntil(ctx, failed, false)
}

// Review returns the verdict on the requests that have ended. If their results require a second check, Review
// waits for it.
func (j Judge) Review(ctx context.Context) error {
	for _, w := range j.watches {
		w.mu.Lock()
		w.Review()
		w.mu.Unlock()
	}
	return j.stepUntil(ctx, nil, true)
}

// Conclude gives the verdict at the end of the soak time, unless the channel failed is closed first. Unlike Review, it
// always waits for the open requests.
func (j Judge) Conclude(ctx context.Context, failed <-chan struct{}) error {
	for _, w := range j.watches {
		w.mu.Lock()
		w.EndSoak(time.Now())
		w.mu.Unlock()
	}
	return j.stepUntil(ctx, failed, true)
}

// stepUntil implements Watch. With endsAtVerdict, it also returns once each program has passed.
func (j Judge) stepUntil(ctx context.Context, failed <-chan struct{}, endsAtVerdict bool) error {
	var ticks <-chan time.Time
	if len(j.programs) > 0 {
		ticks = time.Tick(judgeInterval)
	}
	for began, programs := time.Now(), j.programs; ; {
		var remaining []process.Namespec
		for _, program := range programs {
			isPending, err := j.step(ctx, program, endsAtVerdict && time.Since(began) > progress.NoticeableWait)
			if err != nil {
				return err
			}
			if isPending || !endsAtVerdict {
				remaining = append(remaining, program)
			}
		}
		programs = remaining
		if endsAtVerdict && len(programs) == 0 {
			return nil
		}
		select {
		case <-ticks:
		case <-failed:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Describe returns notes about the programs whose requests have failed since the previous call. After a soak, it also
// describes the other programs that have a replica of the new version on this node.
func (j Judge) Describe(ctx context.Context, hasSoaked bool) (notes []progress.Note) {
	for _, program := range j.programs {
		w := j.watches[program]
		w.mu.Lock()
		tally := j.source.CountRequests(ctx, program)
		if _, isHere := j.source.FindTimeout(program); hasSoaked && isHere || tally.Failed != w.reported {
			w.reported = tally.Failed
			if tally.Ended > 0 {
				j.source.AddBaseline(ctx, &tally)
			}
			notes = append(notes, tally.Notes()...)
		}
		notes = append(notes, w.TakeWarnings()...)
		w.mu.Unlock()
	}
	return notes
}
