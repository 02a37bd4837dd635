package control

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/rpc"
)

// A start leaves a running process alone. If only a silent node is believed to run the process, the start cannot tell
// whether there is anything to do. It waits until that node answers or is lost, and fails if neither happens in time.

// silenceTimeout limits that wait. With the default options, the cluster loses a silent node in about half that time.
const silenceTimeout = 30 * time.Second

// awaitSilentNodes is the wait of a start of words. It follows confirmLocations. "all" never waits, because it does not
// concern the processes of other nodes.
func (o *operation) awaitSilentNodes(ctx context.Context, words []string) {
	words = slices.DeleteFunc(slices.Clone(words), func(word string) bool { return word == "all" })
	for end := time.Now().Add(silenceTimeout); len(o.listUnconfirmed(words)) > 0 && time.Now().Before(end); {
		if !wakeup.Sleep(ctx, electionPause) || !o.relocate(ctx) {
			return
		}
		o.awaitLocations(ctx, ops.Start, words) // The lost node may have been the Master.
		o.confirmLocations(ctx, words)
	}
}

// listUnconfirmed returns the processes that a start of words would skip only because a silent node may run them.
func (o *operation) listUnconfirmed(words []string) []string {
	return o.locations.Names(func(l Location) bool {
		name := shortName(l.Group, l.Name)
		isSelected := slices.ContainsFunc(words, func(word string) bool { return Selects(word, name) })
		return o.isUnconfirmed(l) && isSelected && !o.isUnnamedJob(name) && !o.isKeptForUsers(name, false)
	})
}

// isUnconfirmed reports whether a process is believed to run, but only on nodes that have not answered.
func (o *operation) isUnconfirmed(l Location) bool {
	hasAnswered := func(node string) bool { return !slices.Contains(o.silentNodes, node) }
	return len(l.Running) > 0 && !slices.ContainsFunc(l.Running, hasAnswered)
}

func describeUnconfirmed(l Location) string {
	return "cannot determine whether it runs: " + strings.Join(l.Running, ", ") + " does not respond; try again later"
}

// AwaitSilentNodes is the wait of a start that does not go through [Runner.Run]. word is a namespec or "group:*". It
// returns a fault if the wait has ended undecided. It does not wait if the server cannot locate its processes.
func AwaitSilentNodes(ctx context.Context, call CallFunc, word string) error {
	locations, _ := Locate(ctx, call)
	o := &operation{runner: Runner{Call: call}, locations: locations, elections: &ElectionWaiter{}}
	words := []string{word}
	o.confirmLocations(ctx, words)
	o.awaitSilentNodes(ctx, words)
	if names := o.listUnconfirmed(words); len(names) > 0 {
		return rpc.NewFault(rpc.Failed, names[0]+": "+describeUnconfirmed(o.locations[names[0]]))
	}
	return nil
}
