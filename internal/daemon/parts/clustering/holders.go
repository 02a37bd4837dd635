package clustering

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// HandOverAuthority implements drain.Membership.
func (p drainer) HandOverAuthority(ctx context.Context, identifier string) error {
	if p.Identity == nil {
		return nil
	}
	return p.Identity.HandOverAuthority(ctx, identifier)
}

// ReleaseAuthority implements drain.Membership. After a failure, the enroll.Manager tries again.
func (p drainer) ReleaseAuthority(ctx context.Context) {
	if p.Identity == nil {
		return
	}
	if err := p.Identity.ReleaseAuthority(ctx); err != nil {
		p.Cluster.Log.Warn("this removed node keeps the key of the authority for now", "error", err)
	}
}

// RemovalWarnings implements drain.Membership.
func (p drainer) RemovalWarnings(nick string, wasHolder bool) []string {
	secrets := nick + " keeps the secrets of the cluster and its apps on its disk: erase its state folder, or change them"
	if p.Identity == nil {
		return []string{secrets}
	}
	known := p.Identity.Shared()
	if len(known.Find(nick)) > 0 {
		secrets += ". Its certificate stays valid until supervisorctl revoke " + nick
	}
	if len(p.Cluster.View().Settings.List(settings.Certificates, settings.Secret)) > 0 {
		secrets += ". It also keeps any private keys of domains, which supervisorctl rotate-authority replaces"
	}
	warnings := []string{secrets}
	holders := strings.Join(certs.Nicks(known.Holders()), ", ")
	keepsKey := false
	for _, key := range known.Find(nick) {
		keepsKey = keepsKey || known.Nodes[key].Authority
	}
	switch {
	case p.Identity.IsRemoved() && len(p.Identity.Remaining()) == 0: // No cluster is left.
	case holders == "":
		missing := doctor.NoHolder(false)
		warnings = append(warnings, missing.Problem+": "+missing.Hint)
	case keepsKey:
		warnings = append(warnings, fmt.Sprintf("%s still has the key of the authority, %s: unless you erase its disk, "+
			"revoke it and run supervisorctl rotate-authority", nick, certs.AuthorityKey))
	case wasHolder:
		warnings = append(warnings, fmt.Sprintf("the key of the authority, %s, is now only on %s: make a backup there",
			certs.AuthorityKey, holders))
	}
	return warnings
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
