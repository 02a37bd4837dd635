package doctor

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// unspreadPrograms reports the programs whose replicas all run on one node, although another node could take one.
func unspreadPrograms(v *cluster.View) (found []Problem) {
	for _, p := range v.Programs {
		if holder := soleHolder(p); holder != "" && p.IsUneven && !p.IsRollingOut {
			hint := "spread them with supervisorctl rebalance " + shellword.Quote(p.Name.Group)
			if p.Definition.Version > 0 {
				hint = "if they share local files, such as a SQLite database, set sticky=true; otherwise " + hint
			}
			found = append(found, Problem{
				Severity: Warning,
				Name:     p.Name.String(),
				Check:    Replicas,
				Problem:  fmt.Sprintf("all %d replicas run on one host, %s, although another is free", p.Running, holder),
				Hint:     hint,
			})
		}
	}
	return found
}

// soleHolder returns the nick of the node on which all desired replicas of a program run and stay, or "".
func soleHolder(p *cluster.ProgramView) (holder string) {
	for _, r := range p.Replicas {
		switch {
		case r.IsStopped:
		case r.Progress != cluster.ReplicaReady, r.WillMove, holder != "" && r.Nick != holder:
			return ""
		default:
			holder = r.Nick
		}
	}
	return holder
}
