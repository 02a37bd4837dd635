package ingress

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// rolloutSummary holds what depends on all roll-outs, including those of undeployed apps. It is immutable.
type rolloutSummary struct {
	all []rollout.Rollout
	// deploys is the Deploys of an acme.State.
	deploys map[string]int64
	// facts has the sorted lines that the roll-outs add to clusterState.digest. All releases must agree on them.
	facts string
}

// rolloutIndex goes through the roll-outs only when they have changed. The cluster view changes far more often, and the
// roll-out of an undeployed app stays forever. A rolloutIndex is safe for concurrent use.
type rolloutIndex struct {
	mu      sync.Mutex
	active  []rollout.Rollout
	summary rolloutSummary
}

// read returns the roll-outs that are running or have a domain, and the summary of all.
func (x *rolloutIndex) read(all []rollout.Rollout) (active []rollout.Rollout, summary rolloutSummary) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if known := x.summary.all; len(all) != len(known) || len(all) > 0 && &all[0] != &known[0] {
		x.rebuild(all)
	}
	return x.active, x.summary
}

func (x *rolloutIndex) rebuild(all []rollout.Rollout) {
	x.active = nil
	deploys := make(map[string]int64, len(all))
	var facts []string
	for i := range all {
		r := &all[i]
		if !r.Phase.Ended() || len(r.CompleteClaims()) > 0 {
			x.active = append(x.active, *r)
		}
		if r.Subject.Kind() == rollout.App {
			deploys[r.Subject.Name()] = r.Clock
		}
		if len(r.Claims)+len(r.FromClaims) > 0 {
			facts = append(facts, fmt.Sprintln("rollout", r.Subject.Name(), r.ID.Serial, r.Phase.Ended()))
		}
	}
	slices.Sort(facts)
	x.summary = rolloutSummary{all: all, deploys: deploys, facts: strings.Join(facts, "")}
}
