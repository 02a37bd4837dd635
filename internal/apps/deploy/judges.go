package deploy

import (
	"cmp"
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
)

// judges lists all that can reject a new replica, apart from the health of its process. Deploys, rollbacks, spares,
// restarts and moves use the same list. The zero value rejects nothing.
type judges struct {
	// links is nil unless the version is new.
	links    *linkTrial
	pages    pageTrial
	requests requestJudge
}

// newJudges returns the judges for the replicas that a roll-out starts. For any other start, r is the zero Rollout, and
// only the gate applies.
func (d *driver) newJudges(r *rollout.Rollout) judges {
	return judges{links: d.findLinkTrial(r.Subject), pages: d.newPageTrial(r), requests: d.newRequestJudge(r)}
}

// judgeStart implements child.PageGate. Only a roll-out makes a start fail. A restart or a move reads the published gate.
func (d *driver) judgeStart(
	ctx context.Context, spec *process.Spec, current process.Gate, report func(process.PageChecked),
) {
	r := rolloutFor(d.snapshot().Rollouts, rollout.NewSubject(rollout.App, spec.App.Name))
	// A rejected version may start again before its rollback reaches this node, and must get no visitors then.
	isOnTrial := spec.App.Version == r.To.Number && (r.Phase == rollout.Changing || r.Phase == rollout.RollingBack)
	if !isOnTrial {
		r = rollout.Rollout{}
	}
	j := d.newJudges(&r)
	if !hasFrontPage(spec) {
		var result process.PageChecked
		if err := j.links.inspect(ctx); err != nil {
			result.Err = err.Error()
		}
		report(result)
		return
	}
	gate := &pageGate{pageCheck: j.pages.newCheck(ctx, spec, spec.MainEntry())}
	gate.askSiblings = func(ctx context.Context) *rollout.PageResponse {
		return d.oldPages.askSiblings(ctx, spec, d.listSiblings(spec))
	}
	if current == (process.Gate{}) {
		d.setGateTerms(ctx, gate, spec, &r)
		current = gate.awaitStart(ctx)
		err := j.links.inspect(ctx)
		if isOnTrial && current.HasFailed {
			err = cmp.Or(err, gate.Judge())
		}
		if err == nil && !current.IsWithheld {
			err = j.pages.judgeMovedPages(ctx, spec, gate.successorWait)
		}
		if err != nil {
			report(process.PageChecked{Err: err.Error()})
			return
		}
		report(process.PageChecked{Gate: current})
	}
	gate.watch(ctx, current, func(next process.Gate) { report(process.PageChecked{Gate: next}) })
}

// listSiblings omits the replicas of a version that is being withdrawn, because they must not hold up the return.
func (d *driver) listSiblings(spec *process.Spec) []cluster.ReplicaView {
	withdrawn := 0
	r := rolloutFor(d.snapshot().Rollouts, rollout.NewSubject(rollout.App, spec.App.Name))
	if r.Phase == rollout.RollingBack {
		withdrawn = r.To.Number
	}
	return findSiblings(d.deps.Scheduler.View(), spec, withdrawn)
}

// setGateTerms sets the waits of a gate, and the page that the replica has to match, by what has caused the start.
func (d *driver) setGateTerms(ctx context.Context, g *pageGate, spec *process.Spec, r *rollout.Rollout) {
	g.beforeRollout = d.recallRestoredPage(spec)
	standsInForReadyCheck := spec.Ready.Kind != process.CheckHTTP && !g.Old.IsBad()
	if standsInForReadyCheck || g.beforeRollout.Works() {
		g.loneWait = rollout.ShortPageWait
	}
	isOnTrial := r.Phase != 0
	status := findLocalStatus(d.deps.Scheduler.View(), spec.Namespec())
	if isOnTrial || status.Succession != "" {
		g.successorWait = pageWaitOf(d.deps.Supervisor.Loaded(), spec)
	}
	switch {
	case isOnTrial && r.SkipsGate(), !isOnTrial && status.Succession == cluster.SkipGate:
		g.askSiblings = nil
	case isOnTrial: // The check has the page of the old version.
	case status.Succession == cluster.MatchPredecessor:
		before := rollout.SeriesOfServing(d.askFinalPage(ctx, spec.Namespec(), status.Origin))
		g.Old = before
		g.askOld = func(context.Context) rollout.PageSeries { return before }
	case status.Succession == cluster.MatchSibling:
		ctx, cancel := transit.WithTimeout(ctx, rollout.ShortPageWait)
		defer cancel()
		g.Old = rollout.SeriesOfServing(g.askSiblings(ctx))
		g.askOld = func(context.Context) rollout.PageSeries { return rollout.PageSeries{} }
	}
	if g.loneWait == 0 && !g.Old.Works() && !d.mayHaveSiblings(spec) {
		g.askSiblings = nil
	}
}

// recallRestoredPage returns the earlier responses of a replica's version, if a failed roll-out is returning to it.
func (d *driver) recallRestoredPage(spec *process.Spec) rollout.PageSeries {
	r := rolloutFor(d.snapshot().Rollouts, rollout.NewSubject(rollout.App, spec.App.Name))
	if r.Phase != rollout.RollingBack || spec.App.Version == r.To.Number {
		return rollout.PageSeries{}
	}
	for _, id := range d.newPageTrial(&r).listPages() {
		isFront := id == pageID{program: id.program} || id.entry == spec.MainEntry()
		if isFront && r.OldPageOf(id.program, id.entry).From == programOf(spec) {
			last, before := d.oldPages.find(&r, id).Series, r.PagesBefore.Find(programOf(spec))
			if before != nil && before.IsGood() && !last.Last.MayShowMaintenance() {
				return rollout.SeriesOfServing(before)
			}
			return last
		}
	}
	return rollout.PageSeries{}
}

// mayHaveSiblings reports whether the program has another replica, which may be starting at the same time.
func (d *driver) mayHaveSiblings(spec *process.Spec) bool {
	p := d.deps.Scheduler.View().Program(programOf(spec))
	return p != nil && len(p.Replicas)+len(p.Surplus) > 1
}

// soakAndJudge is like soakWithRequests, but also judges the pages at the end of the soak.
func (t *openTrial) soakAndJudge(ctx context.Context, d time.Duration, onSoak func()) error {
	hasSoaked := false
	err := t.soakWithRequests(ctx, d, func() {
		hasSoaked = true
		_ = t.links.inspect(ctx) // The soak ends with that error.
		onSoak()
		t.setSoaking(true)
	})
	if hasSoaked {
		defer t.setSoaking(false)
	}
	if err != nil || !hasSoaked || len(t.pages.judged) == 0 {
		return err
	}
	err = t.pages.conclude(ctx, t.Result().Checked)
	return cmp.Or(t.Err(), err)
}
