package clustering

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/drain"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// This file has the last step of remove-node, which revokes the certificate of the removed node.

// CheckLeave implements drain.Membership.
func (p drainer) CheckLeave() error {
	if p.Identity != nil && len(p.Identity.Remaining()) > 0 && !p.Identity.ReachesMember() {
		return errors.New("it reaches no other member, so none could revoke its certificate: " +
			"run the command on another member, or first remove the members that are gone for good")
	}
	return nil
}

// RevokeSelf implements drain.Membership.
func (p drainer) RevokeSelf(ctx context.Context, isAskedByPeer bool) (warnings []string) {
	nick := p.Cluster.Nick()
	if p.Identity == nil {
		return []string{warnOfKeptSecrets(nick)}
	}
	// After a failure, the enroll.Manager tries again.
	if err := p.Identity.ReleaseAuthority(ctx); err != nil {
		warnings = append(warnings, fmt.Sprintf("%s keeps the key of the authority until a member has it: %v", nick, err))
	}
	p.Identity.RevokeSelf()
	if !p.isRemovedForGood() {
		return append(warnings, warnOfKeptSecrets(nick))
	}
	if !isAskedByPeer && !p.Identity.ConfirmRemoval(ctx) {
		warnings = append(warnings, "no member has confirmed that the certificate of "+nick+" is revoked: "+
			"run supervisorctl revoke "+shellword.Quote(nick)+" on a member")
	}
	if err := p.eraseCluster(ctx); err != nil {
		warnings = append(warnings, nick+" has not erased everything yet, and keeps trying: "+base.OneLine(err.Error()))
		p.Identity.RepeatLeave()
	}
	return warnings
}

// Revoke implements drain.Membership.
func (p drainer) Revoke(ctx context.Context, n drain.RemovedNode) (warnings []string, err error) {
	if p.Identity == nil {
		if n.HasLeft && n.Protocol != cluster.PreviousProtocol {
			return nil, nil // The node has given the warning itself.
		}
		return []string{warnOfKeptSecrets(n.Nick)}, nil
	}
	member, _ := p.Identity.Shared().FindRemoved(n.Nick)
	// Release 0.7 takes a revocation as no reason to stop its replicas.
	obeysNotice := cmp.Or(n.Protocol, member.Protocol) > cluster.PreviousProtocol
	if n.HasLeft && !obeysNotice {
		known := p.Identity.Shared()
		for _, key := range known.Find(n.Nick) {
			p.Identity.SyncNode(ctx, known.Nodes[key].Identifier) // The response says whether it has deleted the CA key.
		}
		member, _ = p.Identity.Shared().FindRemoved(n.Nick)
	}
	isAtOnce := obeysNotice || n.HasLeft && !member.Authority
	err = p.Identity.RevokeRemoved(ctx, n.Nick, isAtOnce, p.Cluster.ActivePeers())
	_, isRevoked := p.Identity.Shared().FindRemoved(n.Nick)
	switch {
	case err != nil && !isRevoked:
		return nil, fmt.Errorf("its certificate is not revoked: %w", err)
	case err != nil:
		warnings = append(warnings, err.Error())
	case !isRevoked:
		warnings = append(warnings, fmt.Sprintf("%s may have the previous release, so its certificate is revoked only when "+
			"it has learned of its removal. If the host is stolen or gone for good, run supervisorctl revoke %s",
			n.Nick, shellword.Quote(n.Nick)))
	}
	if !n.HasLeft || !obeysNotice {
		warnings = append(warnings, p.warnOfKeptKeys(n.Nick, member.Authority))
	}
	if len(p.Identity.Shared().Holders()) == 0 {
		missing := doctor.NoHolder(false)
		warnings = append(warnings, missing.Problem+": "+missing.Hint)
	}
	return warnings, nil
}

// FindRemoved implements drain.Membership.
func (p drainer) FindRemoved(name string) (removed certs.Member, isRevoked bool) {
	if p.Identity == nil {
		return certs.Member{}, false
	}
	return p.Identity.Shared().FindRemoved(name)
}

// warnOfKeptSecrets returns the warning for a removed node that erases nothing.
func warnOfKeptSecrets(nick string) string {
	return nick + " keeps the secrets of the cluster and its apps on its disk: erase its state folder, or change them"
}

// warnOfKeptKeys is like warnOfKeptSecrets, and adds the keys that only a rotation of the authority replaces.
func (p drainer) warnOfKeptKeys(nick string, isHolder bool) string {
	const advice = ", so run supervisorctl rotate-authority if others can read that disk"
	switch {
	case isHolder:
		return warnOfKeptSecrets(nick) + ". It also has the key of the authority, " + certs.AuthorityKey + advice
	case len(p.Cluster.View().Settings.List(settings.Certificates, settings.Secret)) > 0:
		return warnOfKeptSecrets(nick) + ". It also has the private keys of domains" + advice
	}
	return warnOfKeptSecrets(nick)
}
