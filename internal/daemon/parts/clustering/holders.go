package clustering

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// HandOverAuthority implements drain.Membership.
func (p drainer) HandOverAuthority(ctx context.Context, identifier string) error {
	if p.Identity == nil {
		return nil
	}
	return p.Identity.HandOverAuthority(ctx, identifier)
}

// nodeCredential describes the certificate of this node.
func (r *resources) nodeCredential() doctor.Credential {
	node := r.Identity.Node
	expires := node.ExpiresAt()
	return doctor.Credential{
		Kind:    doctor.NodeCertificate,
		Name:    r.Cluster.Nick(),
		Issued:  expires.Add(-node.Lifetime()),
		Expires: expires,
		Holders: certs.Nicks(r.Identity.Shared().Holders()),
	}
}

// credentials returns the certificates of this node and of its authority, while the node is in its cluster.
func (r *resources) credentials() []doctor.Credential {
	if r.Identity.ExclusionReason() != nil || r.removal.isOut.Load() {
		return nil
	}
	oldest := r.Identity.Node.Bundle()[0]
	return []doctor.Credential{
		r.nodeCredential(),
		doctor.CertificateCredential(doctor.AuthorityCertificate, certs.AuthorityCert, oldest),
	}
}

// holderProblems reports a cluster in which no member has the CA key.
func (r *resources) holderProblems() []doctor.Problem {
	if len(r.Identity.Shared().Nodes) == 0 { // The first node of a new cluster has not listed itself yet.
		return nil
	}
	if r.Identity.ExclusionReason() != nil || r.Identity.IsRemoved() || len(r.Identity.Shared().Holders()) > 0 {
		return nil
	}
	return []doctor.Problem{doctor.NoHolder(r.nodeCredential().IsDue(time.Now()))}
}
