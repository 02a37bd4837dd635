package pages

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// A Trial compares the pages of a roll-out's replicas on this node with those of the old version.
type Trial struct {
	deps    *Deps
	old     *oldPages
	rollout *rollout.Rollout
	// judged lists the programs whose page can fail the version.
	judged []process.Namespec
	// notes holds the findings of the latest soak about each of those programs.
	notes map[process.Namespec][]progress.Note
}

// NewTrial returns the trial of a roll-out. With the zero Rollout, the trial judges no program.
func (j *Judge) NewTrial(r *rollout.Rollout) Trial {
	notes := map[process.Namespec][]progress.Note{}
	return Trial{deps: j.deps, old: &j.old, rollout: r, judged: r.JudgedByPages(), notes: notes}
}

// JudgesAny reports whether the page of any program can fail the version.
func (t Trial) JudgesAny() bool { return len(t.judged) > 0 }

func programOf(spec *process.Spec) process.Namespec {
	return process.Namespec{Group: spec.Group, Process: spec.Program}
}

// newCheck returns the check of a replica's page. It has the old version's responses only if the program is judged.
func (t Trial) newCheck(ctx context.Context, spec *process.Spec, entry domain.Entry) *pageCheck {
	program := programOf(spec)
	old := t.rollout.OldPageOf(program, entry)
	id := pageID{program: program, entry: old.Entry}
	c := &pageCheck{
		PageComparison: rollout.PageComparison{Program: program, URL: entry.URL(), IsRollback: t.rollout.ReusesVersion},
		askOld: func(ctx context.Context) rollout.PageSeries {
			return t.old.ask(ctx, t.rollout, id, rollout.PageSeries{})
		},
	}
	c.askNew = func(ctx context.Context) (response rollout.PageResponse) {
		if c.Old.Works() && c.Old.Last.IsComplete {
			response = visitPage(ctx, t.deps, spec, entry, pageTimeout)
		} else {
			response = fetchPage(ctx, spec, entry, pageTimeout)
		}
		response.MayLackPage = old.MayLackPage
		return response
	}
	if slices.Contains(t.judged, program) {
		c.Old = t.old.find(t.rollout, id).Series
		if c.Old.Streak == 0 {
			c.Old = c.askOld(ctx)
		}
	}
	return c
}

// IsInMaintenance reports whether both the old version and a new replica show maintenance mode on their front pages.
// For the old version, it uses the latest response.
func (t Trial) IsInMaintenance(ctx context.Context, program process.Namespec) bool {
	for _, p := range t.deps.Supervisor.Processes() {
		isNew := programOf(p.Spec) == program && p.Spec.App.Version == t.rollout.To.Number
		if !isNew || p.Info.State != process.Running || !hasFrontPage(p.Spec) {
			continue
		}
		id := pageID{program: program, entry: t.rollout.OldPageOf(program, p.Spec.MainEntry()).Entry}
		c := rollout.PageComparison{Old: t.old.find(t.rollout, id).Series}
		if c.Old.Streak == 0 {
			c.Old = t.old.recallFromEarlierNodes(ctx, t.rollout, id)
		}
		if c.Old.Last.MayShowMaintenance() {
			c.New = c.New.With(visitPage(ctx, t.deps, p.Spec, p.Spec.MainEntry(), oldPageFollowUpTimeout))
		}
		return c.IsInMaintenance()
	}
	return false
}

// judgeMovedPages checks the URLs that a starting replica takes over, apart from its front page. wait limits how long it
// polls each URL for a good response.
func (t Trial) judgeMovedPages(ctx context.Context, spec *process.Spec, wait time.Duration) error {
	for _, page := range t.rollout.MovedPages(programOf(spec)) {
		if page.Entry == spec.MainEntry() {
			continue
		}
		c := t.newCheck(ctx, spec, page.Entry)
		if !c.Old.Works() {
			continue
		}
		c.poll(ctx, wait, minPagePause)
		if err := c.judge(ctx, c.askOld); err != nil {
			return err
		}
	}
	return nil
}

// listPages returns the pages of all judged programs.
func (t Trial) listPages() (pages []pageID) {
	for _, program := range t.judged {
		pages = append(pages, pageID{program: program})
		for _, moved := range t.rollout.MovedPages(program) {
			pages = append(pages, pageID{program: program, entry: moved.Entry})
		}
	}
	return pages
}

// AskOldVersion asks the old version before a trial changes anything, and once more before each stop of its replicas.
func (t Trial) AskOldVersion(ctx context.Context, trial *supervisor.Trial) {
	var all sync.WaitGroup
	for _, id := range t.listPages() {
		all.Go(func() { t.old.ask(ctx, t.rollout, id, rollout.PageSeries{}) })
	}
	all.Wait()
	trial.BeforeBatch(func(ctx context.Context, replicas []process.Namespec) {
		p, err := t.deps.Supervisor.Process(replicas[0])
		if err != nil {
			return
		}
		for _, id := range t.listPages() {
			// A version that does not respond is not asked again, because each timeout would delay its repair.
			series := t.old.find(t.rollout, id).Series
			if series.Last.Status != 0 && t.rollout.OldPageOf(id.program, id.entry).From == programOf(p.Spec) {
				t.old.ask(ctx, t.rollout, id, series)
			}
		}
	})
}

// findNewReplicas returns the checked processes that have a domain, and run the new version.
func (t Trial) findNewReplicas(checked []process.Namespec) (replicas []supervisor.Process) {
	for _, name := range checked {
		p, err := t.deps.Supervisor.Process(name)
		if err == nil && p.Spec.HasDomain() && p.Info.State == process.Running &&
			t.rollout.Subject == rollout.NewSubject(rollout.App, p.Spec.App.Name) &&
			p.Spec.App.Version == t.rollout.To.Number {
			replicas = append(replicas, p)
		}
	}
	return replicas
}

// Conclude judges the checked replicas at the end of their soak.
func (t Trial) Conclude(ctx context.Context, checked []process.Namespec) error {
	replicas := slices.DeleteFunc(t.findNewReplicas(checked), func(p supervisor.Process) bool {
		// The host of a withheld replica may be at fault, so only an old replica on the same host counts against it.
		isExcused := p.Info.Gate.IsWithheld && !t.hasLocalOldReplica(p.Spec)
		return isExcused || !slices.Contains(t.judged, programOf(p.Spec)) || !hasFrontPage(p.Spec)
	})
	checks := make([]*pageCheck, len(replicas))
	verdicts := make([]error, len(replicas))
	var all sync.WaitGroup
	for i, p := range replicas {
		all.Go(func() {
			checks[i] = t.newCheck(ctx, p.Spec, p.Spec.MainEntry())
			verdicts[i] = checks[i].conclude(ctx)
			if verdicts[i] == nil && t.rollout.RequiresOldPages() {
				verdicts[i] = checks[i].judgeLostPage(ctx, func() bool {
					return answersOtherRequests(ctx, t.deps, p.Spec)
				})
			}
			if verdicts[i] == nil && checks[i].MayHideMaintenance() { // Only the notes use the result.
				visit := visitPage(ctx, t.deps, p.Spec, p.Spec.MainEntry(), oldPageFollowUpTimeout)
				checks[i].New.Last.FinalStatus = visit.FinalStatus
			}
		})
	}
	all.Wait()
	clear(t.notes)
	for i, p := range replicas {
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case !isStillRunning(t.deps, &p.Info): // The trial knows whether the replica has crashed or was stopped.
		case verdicts[i] != nil:
			return &supervisor.UnhealthyError{Info: p.Info, Reason: verdicts[i].Error(), IsBadPage: true}
		case t.notes[checks[i].Program] == nil:
			t.notes[checks[i].Program] = checks[i].Notes()
		}
	}
	return nil
}

func (t Trial) hasLocalOldReplica(spec *process.Spec) bool {
	v := t.deps.Scheduler.View()
	old := FindOldReplicas(v, t.rollout.OldPageOf(programOf(spec), spec.MainEntry()).From, t.rollout.To.Number)
	return len(old) > 0 && old[0].Nick == v.Self.Nick
}

// Describe returns the notes about the pages of the checked replicas, with at most one note for each program.
func (t Trial) Describe(ctx context.Context, checked []process.Namespec) []progress.Note {
	replicas := t.findNewReplicas(checked)
	notes := make([][]progress.Note, len(t.rollout.Replicas))
	var all sync.WaitGroup
	for i, change := range t.rollout.Replicas {
		own := slices.DeleteFunc(slices.Clone(replicas), func(p supervisor.Process) bool {
			return programOf(p.Spec) != change.Program
		})
		if at := slices.IndexFunc(own, func(p supervisor.Process) bool { return p.Info.Gate.IsWithheld }); at >= 0 {
			info := own[at].Info
			notes[i] = progress.Messages(fmt.Sprintf("warning: %s gets no visitors: %s; see supervisorctl logs %[1]s",
				info.Namespec(), info.Gate.Reason))
		} else if len(own) > 0 {
			all.Go(func() { notes[i] = t.describeProgram(ctx, change, own[0].Spec) })
		}
	}
	all.Wait()
	return slices.Concat(notes...)
}

func (t Trial) describeProgram(ctx context.Context, change cluster.ReplicaChange, spec *process.Spec) []progress.Note {
	isFirst := !t.rollout.HasOldPage(change.Program)
	switch {
	case !hasFrontPage(spec):
		return progress.Messages(fmt.Sprintf("%s: cannot compare pages, because domain has only wildcards; "+
			"add an exact name to have its front page checked", change.Program))
	case slices.Contains(t.judged, change.Program):
		return t.notes[change.Program]
	}
	c := rollout.PageComparison{Program: change.Program, URL: spec.MainEntry().URL(), IsFirst: isFirst}
	c.New = c.New.With(fetchPage(ctx, spec, spec.MainEntry(), rollout.ShortPageWait))
	return c.Notes()
}
