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
		if problems[0].Check == Flapping && problems[0].IsLeaseLost {
			return Unstable.Traits().health, problems[0].Key()
		}
		return cmp.Or(problems[0].Check.Traits().health, string(problems[0].Severity)), problems[0].Key()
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
