package metrics

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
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
	s.flag(problemsComplete, !list.Time.IsZero() && len(list.Unknown) == 0)
}
