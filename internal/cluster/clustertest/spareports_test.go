package clustertest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// newCrowdedLab boots two programs with one replica and port=auto. The hosts have only the given number of automatic
// ports for each. It returns the program with the lower range first.
func newCrowdedLab(t *testing.T, hasDomain bool, portsEach int) (l *replicaLab, low, high *programModel) {
	l = newReplicaLab(t)
	options := process.ReplicaOptions{Count: 1, HasAutoPort: true, HasDomain: hasDomain}
	low, high = l.add("mail:send", options), l.add("mail:sort", options)
	for i, p := range []*programModel{low, high} {
		crowded := l.w.Node("n3").findSection(p.name)
		for port := process.FirstAutoPort + (i+1)*portsEach; port <= process.LastAutoPort; port++ {
			crowded.BusyPorts = append(crowded.BusyPorts, port)
		}
	}
	l.boot()
	return l, low, high
}

func TestAutomaticRangeIncludesPortOfSpare(t *testing.T) {
	l, low, high := newCrowdedLab(t, true, 2)
	if a, b := l.view(low).Options.Port, l.view(high).Options.Port; a != process.FirstAutoPort || b != a+2 {
		t.Errorf("the ranges begin at %d and %d, want two ports each from %d", a, b, process.FirstAutoPort)
	}
}

func TestNewDomainKeepsAutomaticRanges(t *testing.T) {
	l, low, high := newCrowdedLab(t, false, 1)
	for p, want := range map[*programModel]string{low: "but mail:sort has the port", high: "<nil>"} {
		var proposal cluster.ReplicaProposal
		for _, n := range l.w.nodes {
			next := n.findSection(p.name).ReplicatedProgram
			next.HasDomain = true
			proposal.Nodes = append(proposal.Nodes,
				cluster.NodeProposal{Nick: n.label, Programs: []process.ReplicatedProgram{next}})
		}
		if _, err := l.w.Node("n1").core.View().PlanReplicas(proposal); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("a deploy that gives %s a domain: got %v, want %q", p.name, err, want)
		}
	}

	// A deploy on the other side of a partition passes that check. No range moves, even if there is room by then.
	for _, p := range []*programModel{low, high} {
		for _, n := range l.w.nodes {
			n.findSection(p.name).BusyPorts = nil
			n.editSection(p.name, func(o *process.ReplicaOptions) { o.HasDomain = true })
		}
	}
	l.wait()
	for i, p := range []*programModel{low, high} {
		if v, want := l.view(p), process.FirstAutoPort+i; v.Options.Port != want || v.Replicas[0].Info.Replica.Port != want {
			t.Errorf("%s has the ports from %d, want %d", p.name, v.Options.Port, want)
		}
	}
}
