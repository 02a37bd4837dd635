package clustering

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/setaside"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/rpc"
)

// IdentityPart is the part that loads the node's certificate if identity=true is set. Without a valid
// certificate, the local programs still start, but the node does not join the cluster.
type IdentityPart struct{ deps *resources }

// Open implements base.Part.
func (p *IdentityPart) Open() error {
	deps := p.deps
	if deps.Config.Supvisors == nil || !deps.Config.Supvisors.Identity {
		return nil
	}
	k, err := enroll.Open(bestEffortFolder{Folder: deps.State}, deps.Cluster.Log.Logger)
	if err == nil {
		err = k.ExclusionReason()
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("it has no certificate in %s (run supvisors join to get one): %w", deps.State.Path(""), err)
	}
	if err != nil {
		deps.Joining.Availability = cluster.Withdrawn
	}
	if err != nil && !errors.Is(err, certs.ErrRemoved) {
		deps.Cluster.Log.Log(context.Background(), activitylog.LevelCritical,
			"this node does not participate in its cluster: "+base.OneLine(err.Error()))
	}
	if k == nil {
		deps.AddProblems(func() []doctor.Problem { return doctor.Excluded(err) })
		return nil
	}
	deps.AddProblems(func() []doctor.Problem { return doctor.Excluded(k.ExclusionReason()) })
	deps.Identity, deps.Secure, deps.Cluster.Secure = k, tlsSettings(k), true
	deps.AddProblems(func() []doctor.Problem { return rotationProblems(k) })
	deps.AddProblems(deps.holderProblems)
	deps.AddCredentials(deps.credentials)
	k.IsTokenRevoked = deps.Gate.Tokens.IsRevoked
	deps.Gate.Tokens.OnChange = k.HandleTokenChange
	k.FetchChecksum = p.fetchChecksum
	k.KeptConns = deps.Cluster
	deps.Handle(checksumPath, base.Peer, http.HandlerFunc(p.serveChecksum))
	deps.Handle(enroll.Path, base.Key, k)
	deps.Handle(enroll.JoinPath, base.Key, k.JoinHandler())
	deps.OnTick(func(clockSet bool) {
		k.CheckKeyFile()
		if clockSet {
			k.ClockSet()
		}
	})
	return nil
}

// Run renews the certificate, and exchanges the list of members with each node that joins the cluster.
func (p *IdentityPart) Run(ctx context.Context) {
	k := p.deps.Identity
	if k == nil {
		return
	}
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { k.Run(ctx) })
	work.Go(func() { drainer{resources: p.deps}.followRemovals(ctx) })
	p.deps.Cluster.WatchPeers(ctx, func(i *cluster.InstanceView, fresh bool) {
		if fresh {
			k.CheckHolders()
			work.Go(func() { p.syncNewPeer(ctx, i.Identifier) })
		}
	})
}

// syncNewPeer exchanges the list of members with a peer that has begun to run. All members contact that peer at the
// same time. In a large cluster, each member therefore waits for the connection that its roll-out code is opening.
// Reusing that connection saves the peer a handshake.
func (p *IdentityPart) syncNewPeer(ctx context.Context, identifier string) {
	if enroll.IsLarge(p.deps.Identity.Shared()) {
		p.deps.Cluster.AwaitFirstResponse(ctx, identifier)
	}
	p.deps.Identity.SyncNode(ctx, identifier)
}

// Close implements base.Part.
func (p *IdentityPart) Close() error { return nil }

// bestEffortFolder wraps the state folder so that Save never fails: a value applies even if it cannot be
// written.
type bestEffortFolder struct{ *state.Folder }

func (k bestEffortFolder) Save(name string, from any) error {
	if setaside.IsArriving(k.Path("")) {
		return nil // The host has joined another cluster, whose members and secret this daemon must not overwrite.
	}
	if s, isShared := from.(certs.Shared); isShared && enroll.IsLarge(s) {
		k.KeepCompact(name, from) // Every member saves the list for every join.
	} else {
		k.Keep(name, from)
	}
	return nil
}

// tlsSettings returns the TLS settings with which the ports present the node's certificate and verify peers.
func tlsSettings(k *enroll.Manager) *listener.TLSOptions {
	return &listener.TLSOptions{
		TLS:     k.Node.Server(),
		Streams: certs.StreamProtocol,
		Packets: certs.PacketProtocol,
		Peers:   k.Conns,
		VerifyPeer: func(c tls.ConnectionState) error {
			_, err := k.Node.Peer(&c)
			return err
		},
	}
}

// useCertificates configures gossip to authenticate nodes by their certificates. If k is nil, the node has no
// certificate, and every attempt to contact a peer fails.
func useCertificates(g *gossip.Config, k *enroll.Manager) {
	g.Secure = &gossip.Secure{Streams: certs.StreamProtocol, Packets: certs.PacketProtocol}
	if k == nil {
		g.TLS = &tls.Config{MinVersion: tls.VersionTLS13}
		g.Secure.BeforeJoin = func(context.Context, string) error { return certs.ErrNoCertificate }
		return
	}
	g.TLS = k.Node.Client()
	g.Conns = k.Conns
	g.Secure.BeforeJoin = k.BeforeGossip
	g.Keyring.CheckCertificate = func(r *http.Request, from string) error { return k.CheckCertificate(r.TLS, from) }
	for _, m := range k.Others() {
		g.Peers = append(g.Peers, gossip.Peer{Name: m.Identifier, Addr: m.Address})
	}
}

// startIdentity announces this node in the shared member list, and applies changes of that list: new cluster
// secrets, members and revoked nodes. If this node is revoked, it withdraws from the cluster.
func (c *NodePart) startIdentity(trust *gossip.Keyring, address string) {
	n, k := c.deps.Cluster, c.deps.Identity
	// A node that is removed for good leaves in followRemovals, and not here.
	isRefused := func() bool { return k.ExclusionReason() != nil && !k.IsRemovedForGood() }
	isExcluded := isRefused()
	if isExcluded {
		c.deps.Gate.Detach(time.Now())
		n.Refuse(k.ExclusionReason().Error())
	}
	self := certs.Member{Nick: n.Nick(), Identifier: n.Options.Self, Address: address}
	k.SetSelf(self, func(identifier string) bool { return n.ActivePeers()[identifier] }, func(known certs.Shared) {
		if err := trust.SetSecrets(known.Secrets.List); err != nil {
			n.Log.Error("cannot change the secret of the cluster: " + err.Error())
		}
		n.SetRevoked(isolatedNodes(known))
		n.SetMembers(c.deps.expectedNodes())
		if !isExcluded && isRefused() {
			isExcluded = true
			c.deps.Gate.Detach(time.Now())
			if clone, isClone := errors.AsType[*enroll.CopyError](k.ExclusionReason()); isClone {
				n.YieldName(address, clone.Of.Address)
			}
			go func() {
				// An error means that the node has already stopped.
				_ = n.Withdraw(context.Background(), false)
				n.Refuse(k.ExclusionReason().Error())
			}()
		}
	})
}

// announceAddress publishes this node's new address in the member list, if the cluster uses certificates.
func (c *NodePart) announceAddress(address string) {
	if k := c.deps.Identity; k != nil {
		k.SetAddress(address)
	}
}

// members implements api.Members.
type members struct{ *resources }

// keeper returns the manager of this node's certificate, or an error that explains why membership cannot be
// managed.
func (f members) keeper() (*enroll.Manager, error) {
	cfg := f.Config
	section, key := cfg.ManualClusterOption()
	switch {
	case cfg.Supvisors == nil:
		return nil,
			errors.New("this node is not in a cluster: supvisors cluster init creates one, " +
				"and supvisors join adds the node to an existing one")
	case !cfg.Supvisors.Identity && key != "":
		return nil, fmt.Errorf("this cluster is configured by hand: %s in [%s] decides which nodes belong to it", key,
			section)
	case !cfg.Supvisors.Identity:
		return nil, errors.New(
			"this cluster has no certificate authority of its own: supvisors cluster init creates one")
	case f.Identity == nil:
		return nil, errors.New("this node has no certificate: supvisors join gets one")
	}
	return f.Identity, f.Identity.ExclusionReason()
}

// JoinToken implements api.Members.
func (f members) JoinToken(ctx context.Context, expires time.Duration, uses int) (string, error) {
	k, err := f.keeper()
	if err != nil {
		return "", err
	}
	client := caller.From(ctx)
	lineage, err := f.Gate.Tokens.LineageFor(client)
	if err != nil {
		return "", err
	}
	token, err := k.RequestJoinToken(ctx, expires, uses)
	if err != nil {
		return "", err
	}
	grant := certs.Grant{Until: time.Now().Add(expires), Uses: uses}
	return token, k.RecordOrigin(ctx, token, grant, certs.Origin{By: client.User, Lineage: lineage})
}

// RevokeJoinTokens implements api.Members.
func (f members) RevokeJoinTokens(ctx context.Context, ids []string) (unconfirmed []string) {
	return f.Identity.RevokeJoinTokens(ctx, ids)
}

// Revoke implements api.Members.
func (f members) Revoke(ctx context.Context, name string) error {
	k, err := f.keeper()
	if err != nil {
		return err
	}
	if err = k.Revoke(ctx, name, f.Cluster.ActivePeers()); errors.Is(err, enroll.ErrUnknown) {
		return rpc.NewFault(rpc.BadName, name)
	}
	return err
}

// RotateSecret implements api.Members.
func (f members) RotateSecret(ctx context.Context) error {
	k, err := f.keeper()
	if err != nil {
		return err
	}
	return k.Rotate(ctx, f.Cluster.ActivePeers())
}
