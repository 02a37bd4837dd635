package cluster

import (
	"reflect"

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
	s.storeIngressReport(s.self, &report)
	s.core.share(Delta{Replicas: &ReplicaReport{Ingress: &report}})
}

func (s *replicaScheduler) storeIngressReport(n *node, report *IngressReport) {
	n.ingress = report
	s.core.touchNode(n)
}

// repeatIngressReport publishes the local domains again when a peer gets its first domain. The peer may have been
// upgraded in place from a release that has ignored them.
func (s *replicaScheduler) repeatIngressReport() {
	if s.self.ingress != nil {
		programs := matching(s.replicaReport(s.self).Programs, func(p process.ReplicatedProgram) bool { return p.HasDomain })
		s.core.share(Delta{Replicas: &ReplicaReport{Ingress: s.self.ingress, Programs: programs}})
	}
}
