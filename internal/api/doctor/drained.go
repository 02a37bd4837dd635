package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// AwaitedByDrain returns the managed processes and the replicas that still run on a drained node. The node is DRAINING
// while there are any, and DRAINED afterwards.
func AwaitedByDrain(v *cluster.View, n *cluster.InstanceView) (names []string) {
	if !IsDrained(n) {
		return nil
	}
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			if (app.Rules.Managed || p.IsReplica) && slices.Contains(p.Running, n.Identifier) {
				names = append(names, p.Namespec.String())
			}
		}
	}
	return names
}

// IsDrained reports whether a node runs, and a user has drained it.
func IsDrained(n *cluster.InstanceView) bool {
	return n.KeepUnmovable && n.State == cluster.InstanceRunning
}

// DescribeDrain returns a sentence that says how far the drain of a node is, given the result of [AwaitedByDrain].
func DescribeDrain(nick string, awaited []string) string {
	if len(awaited) == 0 {
		return nick + " is drained: the cluster starts nothing there"
	}
	names := strings.Join(awaited[:min(len(awaited), maxNamedWaiters)], ", ")
	if rest := len(awaited) - maxNamedWaiters; rest > 0 {
		names += fmt.Sprintf(" and %d more", rest)
	}
	return fmt.Sprintf("%s is DRAINING: it waits for %s to leave", nick, names)
}

func drainedProblem(v *cluster.View, n *cluster.InstanceView) Problem {
	awaited, nick := AwaitedByDrain(v, n), shellword.Quote(n.Nick)
	p := Problem{
		Severity: Warning,
		Name:     n.Nick,
		Check:    Drained,
		Problem:  DescribeDrain(n.Nick, awaited),
		Hint:     "to run programs there again, use supervisorctl undrain " + nick,
		Command:  "supervisorctl undrain " + nick,
	}
	if len(awaited) > 0 {
		p.Hint = "supervisorctl drain " + nick + " says why a process cannot move; " + p.Hint
	}
	return p
}
