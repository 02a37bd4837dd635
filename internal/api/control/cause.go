package control

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
)

// causeTimeout limits the wait for the problems of a replica, which all nodes contribute to.
const causeTimeout = 5 * time.Second

// findFailing returns a replica of a restart that has failed to start, on its current node or on the one it has left.
func findFailing(before, now []Replica) (Replica, bool) {
	for _, r := range now {
		i := slices.IndexFunc(before, func(b Replica) bool { return b.Label() == r.Label() })
		if i < 0 {
			continue
		}
		isTriedElsewhere := r.State == process.Starting.String() && before[i].Node != "" && r.Node != before[i].Node
		if isTriedElsewhere || r.State == process.Backoff.String() || r.State == process.Fatal.String() {
			return r, true
		}
	}
	return Replica{}, false
}

// quoteCause emits the evidence and the next command of a replica's problem, and reports whether it has found any.
func (o *operation) quoteCause(ctx context.Context, r Replica) bool {
	ctx, cancel := transit.WithTimeout(ctx, causeTimeout)
	defer cancel()
	var why ops.Why[any]
	if err := o.runner.Call(ctx, o.node, "ops.why", &why, r.Namespec()); err != nil {
		return false
	}
	for _, p := range why.Problems {
		if len(p.Evidence) == 0 {
			continue
		}
		for _, line := range p.Evidence {
			o.notef("| %s", line)
		}
		if p.Command != "" {
			o.notef("next: %s", p.Command)
		}
		return true
	}
	return false
}
