package doctor

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
)

// Health returns one word for the condition of a program, and the key of the problem that determines it, if any. Like
// [JudgeApp], it also counts a missing or unhealthy replica that is too recent to be in the list.
func (l List) Health(p *cluster.ProgramView) (health, problemKey string) {
	if problems := l.OfProgram(p); len(problems) > 0 {
		return problems[0].health(), problems[0].Key()
	}
	isUnknown := func(r cluster.ReplicaView) bool { return slices.Contains(l.Unknown, r.Nick) }
	hasProcess := func(r cluster.ReplicaView) bool { return r.Info != nil && r.Info.PID != 0 }
	switch verdict := JudgeApp([]*cluster.ProgramView{p}, nil); {
	case verdict != AppOK:
		return verdict.State(), ""
	case l.Time.IsZero(), slices.ContainsFunc(p.Replicas, isUnknown):
		return "unknown", ""
	case !p.Options.IsJob:
		return "healthy", ""
	case slices.ContainsFunc(p.Replicas, hasProcess):
		return "running", ""
	}
	return "scheduled", ""
}

// health returns the word for the condition of a program whose most severe problem is p.
func (p Problem) health() string {
	if p.Check == Flapping && p.IsLeaseLost {
		return Unstable.Traits().health
	}
	return cmp.Or(p.Check.Traits().health, string(p.Severity))
}
