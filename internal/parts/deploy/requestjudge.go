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
	// countRequests counts the requests to the local replicas of the new version. It does not set the fields that
	// describe the previous version.
	countRequests(ctx context.Context, program process.Namespec) rollout.RequestTally
	// addBaseline sets the fields of tally that describe the previous version. It may have to query the other nodes.
	addBaseline(ctx context.Context, tally *rollout.RequestTally)
	// announceWait tells the user that the soak waits for the open requests of the programs.
	announceWait(programs []process.Namespec)
}

// forProgram returns a judge that ignores all other programs.
func (j requestJudge) forProgram(program process.Namespec) requestJudge {
	j.programs = slices.DeleteFunc(slices.Clone(j.programs), func(p process.Namespec) bool { return p != program })
	return j
}

// judge returns the failure of the first program whose requests are bad enough to fail it at any time.
func (j requestJudge) judge(ctx context.Context) error {
	for _, program := range j.programs {
		if err := j.judgeTally(ctx, j.source.countRequests(ctx, program), false); err != nil {
			return err
		}
	}
	return nil
}

func (j requestJudge) judgeTally(ctx context.Context, tally rollout.RequestTally, isSoakOver bool) error {
	if tally.MayFail(isSoakOver) {
		j.source.addBaseline(ctx, &tally)
	}
	return cmp.Or(ctx.Err(), tally.Judge(isSoakOver))
}

// watch judges the requests at intervals. It returns the first failure, or the error of ctx.
func (j requestJudge) watch(ctx context.Context) error {
	for ticks := time.Tick(judgeInterval); ; {
		if err := j.judge(ctx); err != nil {
			return err
		}
		select {
		case <-ticks:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// conclude gives the verdict at the end of the soak time. It waits for the requests that are open by then, and for
// later ones while a program is undecided, unless the channel failed is closed. Only an upload that is still
// arriving can outlast the limit of that wait, which is no fault of the version.
func (j requestJudge) conclude(ctx context.Context, failed <-chan struct{}) error {
	began := time.Now()
	soaked := map[process.Namespec]uint64{}
	pending, isAnnounced := j.programs, false
	for ticks := time.Tick(judgeInterval); ; {
		var undecided []process.Namespec
		for _, program := range pending {
			waited := time.Since(began)
			timeout, _ := j.source.findTimeout(program)
			hasTime := waited < timeout+timeoutReportDelay
			tally := j.source.countRequests(ctx, program)
			soaked[program] = cmp.Or(soaked[program], tally.Ended+uint64(tally.Open))
			tally.Soaked = soaked[program]
			tally.IsWaiting = hasTime && tally.HasOpenSince(waited)
			if err := j.judgeTally(ctx, tally, true); err != nil {
				return err
			}
			if tally.IsWaiting || hasTime && tally.IsUndecided() {
				undecided = append(undecided, program)
			}
		}
		pending = undecided
		if len(pending) == 0 {
			return nil
		}
		if time.Since(began) > noticeableWait && !isAnnounced {
			isAnnounced = true
			j.source.announceWait(pending)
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
			j.source.addBaseline(ctx, &tally)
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
			if err := t.requests.judge(ctx); err != nil {
				return err
			}
		case <-t.Failed():
			return t.Err()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
