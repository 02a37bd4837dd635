package ops

import (
	"slices"
	"testing"
)

// Clients and daemons of different releases must agree on these words.
func TestRefusalKinds(t *testing.T) {
	faults := map[RefusalKind]string{
		NoSuchApp:   "no node has a section [release:web], and no app has that name",
		NotDeployed: "web is not a deployed app; supervisorctl releases lists them",
		NoFleet:     "n1: it takes no sets: set fleet=true in [supervisord], and restart the daemon",
		NoMajority:  "no majority: 1 of 3 voters respond",
	}
	for kind := range faults {
		for want, fault := range faults {
			if got := kind.IsIn(fault); got != (kind == want) {
				t.Errorf("%q in %q: got %v", kind, fault, got)
			}
		}
	}
}

func TestDrainedNodes(t *testing.T) {
	const fault = "no node can take web_0; n1: it is STOPPED; n2: it is DRAINING; n3: it is DRAINING. Lower the count"
	if got, want := DrainedNodes(fault), []string{"n2", "n3"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
