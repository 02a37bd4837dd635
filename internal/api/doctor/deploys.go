package doctor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/state/history/crash"
)

// findRollout returns the last roll-out of an app, or nil.
func (f *Facts) findRollout(app string) *rollout.Rollout {
	for i, r := range f.Rollouts {
		if r.Subject == rollout.NewSubject(rollout.App, app) {
			return &f.Rollouts[i]
		}
	}
	return nil
}

// failedDeploys warns about each app whose last roll-out has failed, and about each app or release whose rollback has
// failed. The warning lasts through the next attempt.
func failedDeploys(f Facts) (found []Problem) {
	for _, r := range f.Rollouts {
		name := r.Subject.Name()
		p := Problem{Severity: Warning, Name: name, App: name, Check: Deploy, Instance: r.Subject.Kind()}
		isCancelled := r.FromClock > r.Clock
		switch {
		case r.Subject.Kind() == rollout.Set:
		case r.Phase == rollout.RollbackFailed, r.IsWithdrawn() && rollout.IsOfApp(r) && !isCancelled:
			p = describeFailedDeploy(p, &r)
			for _, c := range recentSecrets(f.View.Settings, name, p.Since) {
				if c.Time.UnixMicro() > r.FromClock && r.From.Number > 0 {
					p.Evidence = append(p.Evidence, "the secret "+c.Name+" has changed since the last successful roll-out")
				}
			}
			found = append(found, p)
		case r.Phase <= rollout.Changing:
			if was, isKnown := f.findPrevious(p); isKnown {
				found = append(found, was)
			}
		}
	}
	return found
}

func describeFailedDeploy(p Problem, r *rollout.Rollout) Problem {
	title := r.Subject.Title(r.To)
	failure := r.DescribeFailure()
	lines := strings.Split(failure.Cause, "\n")
	p.Problem = fmt.Sprintf("the roll-out of %s has failed: %s", title, shorten(lines[0]))
	output := excerpt(failure.Output, shortenIndented)
	p.Evidence, p.QuotedLines = slices.Concat(output, Excerpt(lines[1:])), len(output)
	p.Impact = r.Subject.Title(r.From) + " stays in use"
	p.Hint = "remove the cause and deploy again; the next successful roll-out ends this warning"
	p.Command = "supervisorctl releases " + p.Name
	if rollout.IsOfApp(*r) {
		p.Command = WhyCommand(p.Name)
	}
	switch {
	case r.IsResultUnknown():
		p.Impact = "the result on the other nodes is unknown"
		p.Evidence = append(p.Evidence, r.DescribeUnknownResult())
	case r.Phase == rollout.RollbackFailed:
		p.Impact = "not all nodes could roll back"
		p.Evidence = append(p.Evidence, shorten(r.RollbackErrors))
	case r.From.Number == 0:
		p.Impact = "no version is in use"
		p.Hint += ", as does removing the app with supervisorctl undeploy " + p.Name
	}
	for _, advice := range failure.Advice {
		p.Advice = append(p.Advice, shorten(advice))
		p.Hint += "; " + shorten(advice)
	}
	lines = append(lines, failure.Output...)
	cause := lines[max(0, crash.FindCause(lines))]
	p.Summary = formatHeadline("the roll-out of "+title+" has failed", p.Impact, shorten(cause))
	if r.Clock != 0 { // A roll-out that an earlier release has stored has no time.
		p.Since = time.UnixMicro(r.Clock)
		summary := title + " was tried" + byUser(r.By.User) + r.To.Commit.Suffix()
		p.Change = &Change{Kind: ChangeDeploy, Time: p.Since, Summary: summary}
	}
	return p
}

// HasFailedDeploy reports whether the list has a failed deploy of an app, which need not have any version in use.
func (l List) HasFailedDeploy(app string) bool {
	return slices.ContainsFunc(l.OfApp(app), func(p Problem) bool { return p.Check == Deploy && p.Instance == rollout.App })
}
