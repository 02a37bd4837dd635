package auth

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/supvisors/supvisors/internal/process/caller"
	"github.com/supvisors/supvisors/rest"
	"github.com/supvisors/supvisors/rpc"
)

// peersAreAuthenticated reports whether a request of a peer proves that it comes from a member of the cluster.
func (g *Gate) peersAreAuthenticated() bool { return g.HasSecret == nil || g.HasSecret() }

// DistrustsPeers reports whether the node has users while its cluster has no secret. Any host can then pose as a
// peer, so the node accepts from peers only the requests that keep its programs running.
func (g *Gate) DistrustsPeers() bool { return g.Asks() && !g.peersAreAuthenticated() }

// RequireTrustedPeers returns a FORBIDDEN fault if the node distrusts its peers.
func (g *Gate) RequireTrustedPeers() error {
	if !g.DistrustsPeers() {
		return nil
	}
	return forbidden("%s has users, but the cluster has no secret, so it refuses requests of other nodes. "+
		"Set the same cluster_secret on all nodes; supervisorctl doctor says how", g.users.Load().node)
}

// Admit decides what a caller who has entered the cluster at any node may do on this one. It returns the caller with
// the rights that hold here, or a FORBIDDEN fault.
//
// A caller keeps the rights of the login, unless this node is stricter: its own section for the same user can lower
// them, and a node that asks for a login on all its ports refuses anonymous callers.
func (g *Gate) Admit(who caller.Caller) (caller.Caller, error) {
	users := g.users.Load()
	if who.Anonymous && (len(users.byName) > 0 || !g.HasOpenPort) {
		return who, forbidden("%s asks for a login, and this request came to a port without one", users.node)
	}
	// Without a role, the name is that of a system account or of a port's own login, and not that of a section.
	isUser := who.Role != ""
	if !who.MayUseNode(users.node) || isUser && users.elsewhere[who.User] {
		return who, forbidden("this user has no access to the node %s", users.node)
	}
	local := users.byName[who.User]
	if !isUser || local == nil {
		return who, nil
	}
	who.Role = min(rpc.AccessOf(who.Role), rpc.AccessOf(local.Role)).Role()
	if local.Programs != nil {
		who.Programs = strings.Join(local.Programs, ",")
	}
	return who, nil
}

// AdmitContext is like Admit for the caller of a context. The returned context allows only the admitted rights.
func (g *Gate) AdmitContext(ctx context.Context) (context.Context, error) {
	who, err := g.Admit(caller.From(ctx))
	if err != nil {
		return nil, err
	}
	return Limited(caller.With(ctx, who)), nil
}

// ProtectPeer authorizes the requests of peers, whose signatures have been checked already. An essential route is
// needed to keep programs running, so it stays open while the node distrusts its peers.
func (g *Gate) ProtectPeer(h http.Handler, isEssential bool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, err := g.AdmitContext(r.Context())
		if distrust := g.RequireTrustedPeers(); distrust != nil && !isEssential {
			err = distrust
		}
		if err != nil {
			if caller.From(r.Context()) != (caller.Caller{}) { // Peers repeat their own requests without end.
				g.Record(r.Context(), r.Method+" "+r.URL.Path, rpc.AsFault(err).Text, true)
			}
			rest.Forbidden(w, reasonOf(err))
			return
		}
		if !g.peersAreAuthenticated() {
			// The peer's word that its client is verified counts only if the peer itself is.
			ctx = caller.WithVerifier(ctx, func() bool { return caller.IsVerified(r.Context()) && isFromOwner(r) })
		}
		h.ServeHTTP(w, r.WithContext(ctx))
	})
}

func forbidden(format string, args ...any) error {
	return rpc.NewFault(rpc.Forbidden, fmt.Sprintf(format, args...))
}

// reasonOf returns the text of a FORBIDDEN fault without the name of the fault.
func reasonOf(err error) string {
	return strings.TrimPrefix(rpc.AsFault(err).Text, rpc.FaultName(rpc.Forbidden)+": ")
}
