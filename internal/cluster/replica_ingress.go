package cluster

import (
	"reflect"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// IngressReport is what a node publishes so that the other nodes can send requests to its replicas. The Core only
// passes it on. A report is immutable.
type IngressReport struct {
	// PublicKey identifies the node's ingress. It is empty if the node has no domain. The driver seals it like a secret.
	PublicKey []byte `json:"public_key,omitempty"`
	// Versions has the domains of each version that the node offers or still runs.
	Versions []WebVersion `json:"versions,omitempty"`
	HTTPS    HTTPSReport  `json:"https,omitzero"`
	// BehindCut lists the programs with a domain that run behind a cut link: this node reaches the program's node, but
	// one of its peers does not. The list lets that peer distinguish a cut link from an outage. It is empty while all
	// links work.
	BehindCut []process.Namespec `json:"behind_cut,omitempty"`
	// Changed, unless it is empty, marks a report in a Delta as partial: Versions covers only these programs, and HTTPS
	// is omitted because it is unchanged.
	Changed []process.Namespec `json:"changed,omitempty"`
}

func (r *IngressReport) isPartial() bool { return r != nil && len(r.Changed) > 0 }

// since returns what the peers need if they have the old report, which may be nil. The result is partial if possible,
// so that the deploy of one app does not send the domains of all.
func (r *IngressReport) since(old *IngressReport) *IngressReport {
	if old == nil || !reflect.DeepEqual(r.HTTPS, old.HTTPS) {
		return r
	}
	partial := &IngressReport{PublicKey: r.PublicKey, BehindCut: r.BehindCut}
	before, after := old.versionsByProgram(), r.versionsByProgram()
	for _, v := range slices.Concat(old.Versions, r.Versions) {
		if !slices.Contains(partial.Changed, v.Program) && !reflect.DeepEqual(before[v.Program], after[v.Program]) {
			partial.Changed = append(partial.Changed, v.Program)
			partial.Versions = append(partial.Versions, after[v.Program]...)
		}
	}
	if !partial.isPartial() {
		return r
	}
	return partial
}

// with returns the report that results from a partial one.
func (r *IngressReport) with(partial *IngressReport) *IngressReport {
	kept := matching(r.Versions, func(v WebVersion) bool { return !slices.Contains(partial.Changed, v.Program) })
	return &IngressReport{
		PublicKey: partial.PublicKey,
		Versions:  slices.Concat(kept, partial.Versions),
		HTTPS:     r.HTTPS,
		BehindCut: partial.BehindCut,
	}
}

func (r *IngressReport) versionsByProgram() map[process.Namespec][]WebVersion {
	versions := make(map[process.Namespec][]WebVersion, len(r.Versions))
	for _, v := range r.Versions {
		versions[v.Program] = append(versions[v.Program], v)
	}
	return versions
}

// HTTPSReport says which certificates a node needs. It is zero if the node serves no name over HTTPS.
type HTTPSReport struct {
	// ACME is the directory of the node's certificate authority, or empty for none.
	ACME string `json:"acme,omitempty"`
	// Names maps each domain name to the first program that uses the name.
	Names map[string]process.Namespec `json:"names,omitempty"`
}

// Serves reports whether the node serves a name over HTTPS.
func (r HTTPSReport) Serves(name string) bool {
	_, ok := r.Names[name]
	return ok
}

// WebVersion holds the domains of one version of a program.
type WebVersion struct {
	Program process.Namespec `json:"program"`
	Version int              `json:"version"`
	process.Web
}

// LocalIngress replaces the IngressReport of the local node.
type LocalIngress struct{ Report IngressReport }

func (LocalIngress) event() {}

func (s *replicaScheduler) handleLocalIngress(report IngressReport) {
	if reflect.DeepEqual(s.self.ingress, &report) {
		return
	}
	s.core.share(Delta{Replicas: &ReplicaReport{Ingress: report.since(s.self.ingress)}})
	s.storeIngressReport(s.self, &report)
}

// applyIngressReport applies a whole or partial report that a node has published.
func (s *replicaScheduler) applyIngressReport(n *node, report *IngressReport) {
	switch {
	case !report.isPartial():
		s.storeIngressReport(n, report)
	case n.ingress != nil:
		s.storeIngressReport(n, n.ingress.with(report))
	}
}

func (s *replicaScheduler) storeIngressReport(n *node, report *IngressReport) {
	n.ingress = report
	s.core.touchNode(n)
}
