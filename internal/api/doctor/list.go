package doctor

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// A List has the problems of a whole cluster, or of a standalone daemon. It is shared, and must not be modified.
type List struct {
	// Problems is sorted by [Compare]. No two problems have the same key.
	Problems []Problem
	// Unknown has the nicks of the nodes whose own findings are not known.
	Unknown []string
	// Merger is the nick of the node that made the list.
	Merger string
	// Time is the time at which this node began to collect the list. It is zero if there is no list yet.
	Time time.Time
}

// A Lister provides the list of problems. Its methods are safe for concurrent use.
type Lister interface {
	// Refresh returns a list that was collected after the call began. It takes a few seconds at most, and concurrent
	// calls share their work. If ctx ends first, Refresh returns the latest list. The list is redacted for the caller
	// in ctx; see [List.RedactedFor].
	Refresh(ctx context.Context) List
	// Latest returns the list that was collected last. It never blocks. A call keeps the list current for the
	// next three minutes, so a caller that polls gets a stale list, or none, only on its first call.
	Latest() List
	// Watch keeps the latest list current until stop is called. The channel receives a value when the first list is
	// ready, and whenever the list has changed.
	Watch() (changed <-chan struct{}, stop func())
}

// OfApp returns the problems of an app or group, including the problems of a host that harm its processes.
func (l List) OfApp(name string) []Problem {
	isMember := func(namespec string) bool { return process.ParseNamespec(namespec).Group == name }
	return l.filter(func(p Problem) bool {
		return p.App != "" && p.App == name || slices.ContainsFunc(p.Processes, isMember)
	})
}

// OfProcess returns the problems of a process, including the problems of its program that cover it.
func (l List) OfProcess(namespec string) []Problem {
	want := process.ParseNamespec(namespec)
	matches := func(name string) bool { return name != "" && process.ParseNamespec(name) == want }
	return l.filter(func(p Problem) bool { return matches(p.Name) || slices.ContainsFunc(p.Processes, matches) })
}

func (l List) filter(keep func(Problem) bool) (found []Problem) {
	for _, p := range l.Problems {
		if keep(p) {
			found = append(found, p)
		}
	}
	return found
}
