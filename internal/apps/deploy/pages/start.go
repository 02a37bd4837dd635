package pages

import (
	"cmp"
	"context"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
)

// JudgeStart implements child.PageGate. It alone decides whether a new replica works. Only a roll-out makes a start
// fail. A restart or a move reads the published gate.
func (j *Judge) JudgeStart(
	ctx context.Context, spec *process.Spec, current process.Gate, report func(process.PageChecked),
) {
	r := j.deps.LatestRollout(spec.App.Name)
	// A rejected version may start again before its rollback reaches this node, and must get no visitors then.
	isOnTrial := spec.App.Version == r.To.Number && (r.Phase == rollout.Changing || r.Phase == rollout.RollingBack)
	if !isOnTrial {
		r = rollout.Rollout{}
	}
	trial, checkLinks := j.NewTrial(&r), j.deps.FindLinkCheck(r.Subject)
	if !hasFrontPage(spec) {
		var result process.PageChecked
		if err := checkLinks(ctx); err != nil {
			result.Err = err.Error()
		}
		report(result)
		return
	}
	gate := &pageGate{pageCheck: trial.newCheck(ctx, spec, spec.MainEntry())}
	gate.askSiblings = func(ctx context.Context) *rollout.PageResponse {
		return j.old.askSiblings(ctx, spec, j.listSiblings(spec))
	}
	if current == (process.Gate{}) {
		j.setGateTerms(ctx, gate, spec, &r)
		current = gate.awaitStart(ctx)
		err := checkLinks(ctx)
		if isOnTrial && current.HasFailed {
			err = cmp.Or(err, gate.Judge())
		}
		if err == nil && !current.IsWithheld {
			err = trial.judgeMovedPages(ctx, spec, gate.successorWait)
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
func (j *Judge) listSiblings(spec *process.Spec) []cluster.ReplicaView {
	withdrawn := 0
	r := j.deps.LatestRollout(spec.App.Name)
	if r.Phase == rollout.RollingBack {
		withdrawn = r.To.Number
	}
	return findSiblings(j.deps.Scheduler.View(), spec, withdrawn)
}

// setGateTerms sets the waits of a gate, and the page that the replica has to match, by what has caused the start.
func (j *Judge) setGateTerms(ctx context.Context, g *pageGate, spec *process.Spec, r *rollout.Rollout) {
	g.beforeRollout = j.recallRestoredPage(spec)
	standsInForReadyCheck := spec.Ready.Kind != process.CheckHTTP && !g.Old.IsBad()
	if standsInForReadyCheck || g.beforeRollout.Works() {
		g.loneWait = rollout.ShortPageWait
	}
	isOnTrial := r.Phase != 0
	status := findLocalStatus(j.deps.Scheduler.View(), spec.Namespec())
	if isOnTrial || status.Succession != "" {
		g.successorWait = pageWaitOf(j.deps.Supervisor.Loaded(), spec)
	}
	switch {
	case isOnTrial && r.SkipsGate(), !isOnTrial && status.Succession == cluster.SkipGate:
		g.askSiblings = nil
	case isOnTrial: // The check has the page of the old version.
	case status.Succession == cluster.MatchPredecessor:
		before := rollout.SeriesOfServing(j.askFinalPage(ctx, spec.Namespec(), status.Origin))
		g.Old = before
		g.askOld = func(context.Context) rollout.PageSeries { return before }
	case status.Succession == cluster.MatchSibling:
		ctx, cancel := transit.WithTimeout(ctx, rollout.ShortPageWait)
		defer cancel()
		g.Old = rollout.SeriesOfServing(g.askSiblings(ctx))
		g.askOld = func(context.Context) rollout.PageSeries { return rollout.PageSeries{} }
	}
	if g.loneWait == 0 && !g.Old.Works() && !j.mayHaveSiblings(spec) {
		g.askSiblings = nil
	}
}

// recallRestoredPage returns the earlier responses of a replica's version, if a failed roll-out is returning to it.
func (j *Judge) recallRestoredPage(spec *process.Spec) rollout.PageSeries {
	r := j.deps.LatestRollout(spec.App.Name)
	if r.Phase != rollout.RollingBack || spec.App.Version == r.To.Number {
		return rollout.PageSeries{}
	}
	for _, id := range j.NewTrial(&r).listPages() {
		isFront := id == pageID{program: id.program} || id.entry == spec.MainEntry()
		if isFront && r.OldPageOf(id.program, id.entry).From == programOf(spec) {
			last, before := j.old.find(&r, id).Series, r.PagesBefore.Find(programOf(spec))
			if before != nil && before.IsGood() && !last.Last.MayShowMaintenance() {
				return rollout.SeriesOfServing(before)
			}
			return last
		}
	}
	return rollout.PageSeries{}
}

// mayHaveSiblings reports whether the program has another replica, which may be starting at the same time.
func (j *Judge) mayHaveSiblings(spec *process.Spec) bool {
	p := j.deps.Scheduler.View().Program(programOf(spec))
	return p != nil && len(p.Replicas)+len(p.Surplus) > 1
}
