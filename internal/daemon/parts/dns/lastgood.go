package dns

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
)

// peerTimeout is how long a starting daemon waits for its peers before it overwrites existing generated files
// with an incomplete list of endpoints.
const peerTimeout = 10 * time.Second

var errTargetRetained = errors.New(
	"its target is kept, because this node cannot reach the peers that may provide its services")

// mustKeep reports whether an existing generated file may be more complete than a new rendering with the given
// services. That is possible only for a file that this daemon has not written yet, because it does not know the
// endpoints in that file.
func (t *Templates) mustKeep(target string, services []string) bool {
	if t.owned.Get(target) || !slices.ContainsFunc(services, t.snapshot.MayLack) {
		return false
	}
	hasEndpoints := func(name string) bool { return len(t.snapshot.Services[name]) > 0 }
	return t.peerTimer != nil || !slices.ContainsFunc(services, hasEndpoints)
}

// unresponsivePeerProblems warns, for the doctor command, that templates and DNS may be out of date because
// peers are unreachable.
func unresponsivePeerProblems(s *discovery.Snapshot) []doctor.Problem {
	if len(s.Unheard) == 0 {
		return nil
	}
	return []doctor.Problem{{
		Severity: doctor.Warning,
		Check:    doctor.Services,
		Problem: "the endpoints on " + strings.Join(s.Unheard, ", ") + " are unknown: for a service without other " +
			"endpoints, templates keep the last ones and DNS returns SERVFAIL",
		Hint:     "restore the connection; if a node is gone for good, supervisorctl remove-node ends its membership",
		Instance: "endpoints",
		Shared:   true,
		CausedBy: doctor.NodeResources(s.Unheard...),
	}}
}
