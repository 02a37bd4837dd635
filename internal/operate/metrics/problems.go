package metrics

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	// problemsMaxAge is the age at which a list no longer describes the present. Regular scrapes keep the list current.
	problemsMaxAge = time.Minute
	// problemsTimeout limits how long a slow node can delay a scrape.
	problemsTimeout = time.Second
)

// recentProblems returns the list of problems for a scrape, or the zero List if there is no recent one.
func recentProblems(lister doctor.Lister) doctor.List {
	if list := lister.Latest(); time.Since(list.Time) < problemsMaxAge {
		return list
	}
	ctx, cancel := context.WithTimeout(context.Background(), problemsTimeout)
	defer cancel()
	if list := lister.Refresh(ctx); time.Since(list.Time) < problemsMaxAge {
		return list
	}
	return doctor.List{}
}

// problems counts the open problems. No label has a subject or a text, so the number of series is bounded.
func (s sink) problems(list doctor.List) {
	counts := map[[3]string]float64{}
	for _, p := range list.Problems {
		counts[[3]string{p.App, string(p.Check), string(p.Severity)}]++
	}
	for labels, count := range counts {
		s.put(openProblems, count, labels[:]...)
	}
	for app, since := range findPlannedOutages(list.Problems) {
		s.put(plannedOutage, seconds(since), app)
	}
	s.flag(problemsComplete, !list.Time.IsZero() && len(list.Unknown) == 0)
}

// findPlannedOutages returns since when each app has awaited the return of nodes from planned work. It omits an app
// that has any other error, because alerting rules excuse an app as a whole.
func findPlannedOutages(problems []doctor.Problem) map[string]time.Time {
	all := slices.Clone(problems)
	for _, p := range problems {
		all = append(all, p.Consequences...)
	}
	outages := map[string]time.Time{}
	for _, p := range all {
		for _, app := range listApplicationLabels(p) {
			since, isKnown := outages[app]
			isEarliest := !isKnown || p.Since.Before(since)
			if p.AwaitsPlannedReturn && isEarliest {
				outages[app] = p.Since
			}
		}
	}
	for _, p := range all {
		if p.AwaitsPlannedReturn || p.Severity != doctor.Error {
			continue
		}
		for _, app := range listApplicationLabels(p) {
			delete(outages, app)
		}
	}
	return outages
}

// listApplicationLabels returns the values of the label application in the series that a problem affects. Some problems
// of a program are counted with an empty label, although they make the program's application fail.
func listApplicationLabels(p doctor.Problem) []string {
	if p.App == "" && p.AlertPolicy().Subject == doctor.ProgramSubject {
		return []string{"", process.ParseNamespec(p.Name).Group}
	}
	return []string{p.App}
}
