package deploy

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/cluster/rollout/progress"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	// judgeInterval is how often a node looks at the requests.
	judgeInterval = time.Second
	// timeoutReportDelay is how long it may take until the counts of the ingress show that a request has timed out.
	timeoutReportDelay = 5 * time.Second
)

// findJudgedPrograms returns the programs whose requests can fail a roll-out. That is of use only if the roll-out can
// return to replicas that serve the requests better.
func findJudgedPrograms(v *cluster.View, o *rollout.Request) (programs []process.Namespec) {
	if o.ReusesVersion || o.Soak == 0 {
		return nil
	}
	for _, change := range o.Replicas {
		p := v.Program(change.Program)
		if p != nil && p.Running > 0 && p.Options.HasDomain && change.After != nil && change.After.HasDomain {
			programs = append(programs, change.Program)
		}
	}
	return programs
}

// requestJudge judges a version by the requests to its replicas on this node. The zero value judges no program.
type requestJudge struct {
	programs []process.Namespec
	source   requestSource
	// reported holds the number of failed requests in the latest note about each program.
	reported map[process.Namespec]uint64
}

// requestSource supplies the facts about a program from which a requestJudge decides.
type requestSource interface {
	// findTimeout returns the request_timeout in force, and whether a replica of the new version is on this node.
	findTimeout(program process.Namespec) (time.Duration, bool)
	// countRequests returns the tally of those replicas, without its OldShare.
	countRequests(ctx context.Context, program process.Namespec) rollout.RequestTally
	// fetchOldShare returns the value for rollout.RequestTally.OldShare. It may have to ask the other nodes.
	fetchOldShare(ctx context.Context, program process.Namespec) float64
}

// forProgram returns a judge that ignores all other programs.
func (j requestJudge) forProgram(program process.Namespec) requestJudge {
	j.programs = slices.DeleteFunc(slices.Clone(j.programs), func(p process.Namespec) bool { return p != program })
	return j
}

// judge returns the failure of the first program that has one. Otherwise it returns the longest request_timeout
// among the programs that are undecided, or 0.
func (j requestJudge) judge(ctx context.Context, isSoakOver bool) (undecidedFor time.Duration, err error) {
	for _, program := range j.programs {
		tally := j.source.countRequests(ctx, program)
		if tally.Judge(isSoakOver) != nil { // The old share can only excuse failures.
			tally.OldShare = j.source.fetchOldShare(ctx, program)
		}
		if err := cmp.Or(ctx.Err(), tally.Judge(isSoakOver)); err != nil {
			return 0, err
		}
		if timeout, _ := j.source.findTimeout(program); tally.IsUndecided() {
			undecidedFor = max(undecidedFor, timeout)
		}
	}
	return undecidedFor, nil
}

// watch judges the requests at intervals. It returns the first failure, or the error of ctx.
func (j requestJudge) watch(ctx context.Context) error {
	for ticks := time.Tick(judgeInterval); ; {
		if _, err := j.judge(ctx, false); err != nil {
			return err
		}
		select {
		case <-ticks:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// conclude gives the verdict at the end of the soak time. If a program has open requests and no response yet, it waits
// until a request ends or the channel failed is closed. That wait has a limit, because clients that give up in turn
// would prolong it forever.
func (j requestJudge) conclude(ctx context.Context, failed <-chan struct{}) error {
	began := time.Now()
	for ticks := time.Tick(judgeInterval); ; {
		undecidedFor, err := j.judge(ctx, true)
		if undecidedFor == 0 || time.Since(began) > undecidedFor+timeoutReportDelay {
			return err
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

// describe returns notes about the programs whose requests have failed since the previous call. After a soak, it also
// describes the other programs that have a replica of the new version on this node.
func (j requestJudge) describe(ctx context.Context, hasSoaked bool) (notes []progress.Note) {
	for _, program := range j.programs {
		tally := j.source.countRequests(ctx, program)
		if _, isHere := j.source.findTimeout(program); !(hasSoaked && isHere) && tally.Failed == j.reported[program] {
			continue
		}
		j.reported[program] = tally.Failed
		if tally.Ended > 0 {
			tally.OldShare = j.source.fetchOldShare(ctx, program)
		}
		notes = append(notes, tally.Notes()...)
	}
	return limitNotes(notes)
}

// soakWithRequests is like Soak, but also fails as soon as the requests do. It calls onSoak when the soak time begins.
func (t *openTrial) soakWithRequests(ctx context.Context, d time.Duration, onSoak func()) error {
	soakCtx, endSoak := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	isJudged := false
	t.OnSoak(func() {
		onSoak()
		isJudged = len(t.requests.programs) > 0
		if isJudged {
			watcher.Go(func() { endSoak(t.requests.watch(soakCtx)) })
		}
	})
	err := t.Soak(soakCtx, d)
	t.OnSoak(nil)
	err = cmp.Or(t.Err(), context.Cause(soakCtx), err)
	endSoak(nil)
	watcher.Wait()
	if err != nil || !isJudged {
		return err
	}
	err = t.requests.conclude(ctx, t.Failed())
	return cmp.Or(t.Err(), err)
}

// awaitFailure returns the first failure of the processes or the requests after the soak, or the error of ctx.
func (t *openTrial) awaitFailure(ctx context.Context) error {
	var ticks <-chan time.Time
	if len(t.requests.programs) > 0 {
		ticks = time.Tick(judgeInterval)
	}
	for {
		select {
		case <-ticks:
			if _, err := t.requests.judge(ctx, false); err != nil {
				return err
			}
		case <-t.Failed():
			return t.Err()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
