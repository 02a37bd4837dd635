package auth

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rest"
	"github.com/supvisors/supvisors/rpc"
)

// peersAreAuthenticated reports whether requests from other nodes must prove that they come from a cluster
// member.
func (g *Gate) peersAreAuthenticated() bool { return g.HasSecret == nil || g.HasSecret() }

// DistrustsPeers reports whether the node has users or tokens_only while its cluster has no secret. Any host can
// then pose as a peer, so the node accepts from peers only the requests that keep its programs running.
func (g *Gate) DistrustsPeers() bool {
	return (g.RequiresLogin() || g.HasTokensOnlyPort) && !g.peersAreAuthenticated()
}

// RequireTrustedPeers returns a FORBIDDEN fault if the node distrusts its peers.
func (g *Gate) RequireTrustedPeers() error {
	if !g.DistrustsPeers() {
		return nil
	}
	return forbiddenFault("%s has users, but the cluster has no secret, so it refuses requests of other nodes. "+
		"Set the same cluster_secret on all nodes; supervisorctl doctor says how", g.users.Load().node)
}

// Admit decides what a caller who was authenticated by any node of the cluster may do on this node. It returns
// the caller with the permissions that apply here, or a FORBIDDEN fault.
//
// The caller keeps the permissions of the login unless this node is stricter. A local section for the same user
// can lower them, and a node that requires a login on all its ports rejects anonymous callers.
func (g *Gate) Admit(client caller.Caller) (caller.Caller, error) {
	users := g.users.Load()
	if client.Anonymous && (g.RequiresLogin() || !g.HasOpenPort) {
		return client, forbiddenFault("%s requires a login, but this request came through a port that has no login",
			users.node)
	}
	// A caller without a role is a system account or a listener's own login, so no [user:NAME] section applies.
	isUser := client.Role != ""
	if !client.MayUseNode(users.node) || isUser && users.onOtherNodes[client.User] {
		return client, forbiddenFault("this user has no access to the node %s", users.node)
	}
	local := users.byName[client.User]
	if !isUser || local == nil {
		return client, nil
	}
	client.Role = min(rpc.AccessOf(client.Role), rpc.AccessOf(local.Role)).Role()
	if local.Programs != nil {
		client.Programs = strings.Join(local.Programs, ",")
	}
	return client, nil
}

// AdmitContext calls Admit for the caller in ctx. The returned context has only the permissions that Admit
// grants.
func (g *Gate) AdmitContext(ctx context.Context) (context.Context, error) {
	client, err := g.Admit(caller.From(ctx))
	if err != nil {
		return nil, err
	}
	return WithRoleLimit(caller.With(ctx, client)), nil
}

// ProtectPeer authorizes the requests of peers, whose signatures have been checked already.
//
// A node distrusts its peers if it has users who must log in, but does not authenticate the peers. It then
// rejects their requests, unless isEssential is true. Set isEssential for routes that the cluster needs to keep
// programs running.
func (g *Gate) ProtectPeer(h http.Handler, isEssential bool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, err := g.AdmitContext(r.Context())
		if distrust := g.RequireTrustedPeers(); distrust != nil && !isEssential {
			err = distrust
		}
		if err != nil {
			// A node's own requests have no caller. They are not recorded, because the node retries them
			// forever.
			if caller.From(r.Context()) != (caller.Caller{}) {
				g.Record(r.Context(), r.Method+" "+r.URL.Path, rpc.AsFault(err).Text, true)
			}
			rest.Forbidden(w, reasonOf(err))
			return
		}
		if !g.peersAreAuthenticated() {
			// An unauthenticated peer's claim that its client is verified counts only if the peer runs on this
			// host, as root or as the daemon's user.
			ctx = caller.WithVerifier(ctx, func() bool { return caller.IsVerified(r.Context()) && isFromOwner(r) })
		}
		h.ServeHTTP(w, r.WithContext(ctx))
	})
}

func forbiddenFault(format string, args ...any) error {
	return rpc.NewFault(rpc.Forbidden, fmt.Sprintf(format, args...))
}

// reasonOf returns the text of a FORBIDDEN fault without the name of the fault.
func reasonOf(err error) string {
	return strings.TrimPrefix(rpc.AsFault(err).Text, rpc.FaultName(rpc.Forbidden)+": ")
}
