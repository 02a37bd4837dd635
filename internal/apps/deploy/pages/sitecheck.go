package pages

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
)

// SiteCheck is the last step of a deploy, a rollback and a restart. rollout.SiteEvidence.Judge decides its result. The
// check can run on any node, and ignores programs without a front page.
type SiteCheck struct {
	deps *Deps
	old  *oldPages
}

// SiteCheck returns the site check of this node.
func (j *Judge) SiteCheck() SiteCheck { return SiteCheck{deps: j.deps, old: &j.old} }

// A SiteResult has one line for each program that has not passed the site check. The lines say what is wrong, and the
// caller adds the advice on how to fix it or roll back.
type SiteResult struct{ Failures, Warnings []string }

// SiteTerms describes the command that ends with a site check.
type SiteTerms struct {
	// Before has the responses from before the command.
	Before rollout.PagesBefore
	// Required has those responses again if the command must not turn their pages into status 404.
	Required rollout.PagesBefore
	// NewPages lists the programs that the command has given their first front page.
	NewPages []process.Namespec
}

// AskBefore requests the front page of each program once, before a command changes anything.
func (s SiteCheck) AskBefore(ctx context.Context, programs []process.Namespec) (pages rollout.PagesBefore) {
	responses := make([]*rollout.PageResponse, len(programs))
	urls := make([]string, len(programs))
	var all sync.WaitGroup
	for i, program := range programs {
		if url, replicas := s.findReplicas(program); len(replicas) > 0 {
			urls[i] = url
			all.Go(func() { responses[i] = s.old.askNode(ctx, replicas[0].Nick, frontPageQuery(replicas[0])) })
		}
	}
	all.Wait()
	for i, response := range responses {
		if response != nil {
			pages = append(pages, rollout.PageBefore{Program: programs[i], URL: urls[i], Response: response.WithoutRedirects()})
		}
	}
	return pages
}

// Conclude checks all programs concurrently. It stores a BadPage record for each page that fails, and removes the
// record of each page that serves. Conclude returns an error only if ctx ends first.
func (s SiteCheck) Conclude(
	ctx context.Context, programs []process.Namespec, terms SiteTerms,
) (result SiteResult, err error) {
	findings := make([]siteFinding, len(programs))
	var all sync.WaitGroup
	for i, program := range programs {
		all.Go(func() { findings[i] = s.poll(ctx, program, terms) })
	}
	all.Wait()
	if ctx.Err() != nil {
		return SiteResult{}, ctx.Err()
	}
	var change cluster.ChangeSettings
	for i, f := range findings {
		program := programs[i]
		f.IsNew = slices.Contains(terms.NewPages, program)
		verdict := f.Judge()
		if f.EndsProblem() {
			key := settings.BadPageKey(program.Group, program.Process)
			change.Records = append(change.Records, settings.Record{Key: key, IsRemoved: true})
		}
		switch verdict {
		case rollout.SiteSkipped:
			if f.url != "" {
				result.Warnings = append(result.Warnings, fmt.Sprintf("%s: %s is not checked, because no replica "+
					"could be asked; see supervisorctl doctor", program, f.url))
			}
		case rollout.SiteWarns:
			result.Warnings = append(result.Warnings, f.describeExcuse(program))
		case rollout.SiteLost:
			result.Failures = append(result.Failures, fmt.Sprintf("%s: %s (before: %s), and no other page has "+
				"answered a visitor", program, f, f.Before))
		case rollout.SiteFails:
			result.Failures = append(result.Failures, f.describeFailure(program))
			problem := settings.PageProblem{
				Finding:        f.String(),
				MayBeAPI:       f.MayBeAPI(),
				HasNeverServed: f.HasNeverServed(),
				IsUnavailable:  f.worst().Status == 503,
			}
			change.Records = append(change.Records, problem.Record(program.Group, program.Process))
		}
	}
	s.store(ctx, change)
	return result, nil
}

// store writes or removes BadPage records. It waits only briefly, because a node that cannot write them retries by
// itself.
func (s SiteCheck) store(ctx context.Context, change cluster.ChangeSettings) {
	if len(change.Records) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, rollout.ShortPageWait)
	defer cancel()
	if _, err := s.deps.Scheduler.Ask(ctx, change); err != nil {
		s.deps.Log.Warn("not all nodes have stored the result of a site check", "error", err)
	}
}

// siteFinding is what the site check has seen of one program.
type siteFinding struct {
	rollout.SiteEvidence
	// url is empty if the program has no front page, or is stopped.
	url string
}

// worst returns the response that best explains why a page does not serve. It prefers any other response to status 503,
// which says the least about the cause.
func (f siteFinding) worst() rollout.PageResponse {
	return f.Final[max(slices.IndexFunc(f.Final, func(r rollout.PageResponse) bool { return r.Status != 503 }), 0)]
}

// String describes a page that does not serve. It is the Finding of a settings.PageProblem.
func (f siteFinding) String() string { return fmt.Sprintf("%s gives %s", f.url, f.worst()) }

func (f siteFinding) describeFailure(program process.Namespec) string {
	text := fmt.Sprintf("%s: %s; %s", program, f, rollout.AdviseOnPage(program, f.worst()))
	if f.HasNeverServed() {
		text += "; if the program has no front page, give it an HTTP ready_check"
	}
	return text
}

func (f siteFinding) describeExcuse(program process.Namespec) string {
	condition := "unless the program has no front page"
	finding := f.String()
	if f.Before != nil {
		finding += fmt.Sprintf(", and gave %s before the command", f.Before)
		if f.worst().Status == 503 {
			condition = "unless the site is in maintenance mode"
		}
	}
	return fmt.Sprintf("%s: %s; %s, %s", program, finding, condition, rollout.AdviseOnPage(program, f.worst()))
}

// poll asks the replicas of a program until one serves. Like the gate, it gives up after a short wait if the responses
// so far would not fail the command.
func (s SiteCheck) poll(ctx context.Context, program process.Namespec, terms SiteTerms) (f siteFinding) {
	f.Before = terms.Before.Find(program)
	wait := rollout.ShortPageWait
	for began := time.Now(); ctx.Err() == nil; {
		url, replicas := s.findReplicas(program)
		f.url = cmp.Or(url, f.url)
		f.MustShowPage = terms.Required.Showed(program, f.url)
		// If the replicas have stopped since, their last responses count.
		if replies := s.askReplicas(ctx, replicas); len(replies) > 0 {
			f.Final, f.PassesReadyCheck, f.AnswersNothing = nil, false, true
			for _, reply := range replies {
				f.Final = append(f.Final, reply.Page)
				f.PassesReadyCheck = f.PassesReadyCheck || reply.PassesReadyCheck
				f.AnswersNothing = f.AnswersNothing && reply.AnswersNothing
				wait = max(wait, reply.Wait)
			}
		}
		f.Problem = s.findProblem(program)
		verdict, elapsed := f.Judge(), time.Since(began)
		wouldFail := verdict == rollout.SiteFails || verdict == rollout.SiteLost
		isOver := elapsed >= wait || elapsed >= rollout.ShortPageWait && !wouldFail
		if f.url == "" || verdict == rollout.SitePasses || isOver {
			break
		}
		wakeup.Sleep(ctx, min(max(elapsed/4, minPagePause), maxPagePause))
	}
	return f
}

// findProblem returns the open problem of a program's front page, or nil.
func (s SiteCheck) findProblem(program process.Namespec) *settings.PageProblem {
	record, exists := s.deps.Scheduler.View().Settings.Get(settings.BadPageKey(program.Group, program.Process))
	if !exists {
		return nil
	}
	problem := record.PageProblem()
	return &problem
}

// findReplicas returns the URL of a program's front page, and the RUNNING replicas in random order, but the healthy ones
// first. It omits the copies that are about to stop, whose pages say nothing about the result of a command. The URL is
// empty if the program has no front page, or is stopped.
func (s SiteCheck) findReplicas(program process.Namespec) (url string, replicas []cluster.ReplicaView) {
	p := s.deps.Scheduler.View().Program(program)
	if p == nil {
		return "", nil
	}
	page, exists := p.Definition.FrontPage()
	if !exists || p.Desired == 0 {
		return "", nil
	}
	var unhealthy []cluster.ReplicaView
	standIns := slices.DeleteFunc(slices.Clone(p.Surplus), func(r cluster.ReplicaView) bool { return !r.IsStandIn })
	all := slices.Concat(p.Replicas, standIns)
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	for _, r := range all {
		switch {
		case r.Info == nil || r.Info.State != process.Running:
		case r.Info.Unhealthy != "" || r.Info.Gate != process.Gate{}:
			unhealthy = append(unhealthy, r)
		default:
			replicas = append(replicas, r)
		}
	}
	return page.URL(), append(replicas, unhealthy...)
}

// askReplicas asks the first few replicas at once, and returns as soon as one serves.
func (s SiteCheck) askReplicas(ctx context.Context, replicas []cluster.ReplicaView) (replies []siteReply) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	replicas = replicas[:min(len(replicas), maxAskedSiblings)]
	received := make(chan *siteReply, len(replicas))
	for _, r := range replicas {
		go func() { received <- s.askNode(ctx, r) }()
	}
	for range replicas {
		switch reply := <-received; {
		case reply == nil:
		case reply.Page.Serves():
			return []siteReply{*reply}
		default:
			replies = append(replies, *reply)
		}
	}
	return replies
}
