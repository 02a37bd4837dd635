package api

import (
	"context"
	"errors"
	"time"

	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/rpc"
)

// Members manages which nodes may belong to the cluster. Its errors explain why this node cannot make the
// change.
type Members interface {
	// JoinToken creates a token that lets up to uses hosts join the cluster before it expires.
	JoinToken(ctx context.Context, expires time.Duration, uses int) (string, error)
	// RevokeJoinTokens revokes join tokens that Certificates has listed. It returns the IDs of those whose issuers have
	// not confirmed the revocation.
	RevokeJoinTokens(ctx context.Context, ids []string) (unconfirmed []string)
	// Revoke bans a node, given by nickname or identifier, from the cluster.
	Revoke(ctx context.Context, node string) error
	// RotateSecret replaces the shared secret that protects the gossip protocol.
	RotateSecret(ctx context.Context) error
	// Certificates returns the fingerprint of the cluster's authority, and the members and revoked keys. It returns
	// zero values if the node has no certificate of a cluster.
	Certificates() (authority string, known certs.Shared)
	AuthorityRotator
}

// By default, a join token is valid for one hour and for one host.
const (
	tokenLife = "1h"
	tokenUses = 1
)

// memberMethods returns the RPC methods that create join tokens, revoke nodes and rotate the cluster secret.
func memberMethods(deps Deps) []rpc.Method {
	return []rpc.Method{
		{
			Name:   "ops.join_token",
			Doc:    "Create and return a token for supvisors join, which adds a host to the cluster. The token is not stored.",
			Access: rpc.Admin,
			Params: param.Options(rpc.Param{
				Name:    "expires",
				Kind:    rpc.String,
				Default: tokenLife,
				Doc:     "how long the token is valid (90s, 12h, 2d)",
			},
				rpc.Param{Name: "uses", Kind: rpc.Int, Default: tokenUses, Doc: "how many hosts may join with the token"}),
			Result: rpc.Result{Kind: rpc.String, Doc: "the token", Type: ""},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				life, err := timespec.ParseDuration(param.Option[string](a, "expires"))
				if err != nil {
					return nil, rpc.NewFault(rpc.IncorrectParameters, "expires: "+err.Error())
				}
				uses := param.Option[int](a, "uses")
				if uses < 1 {
					return nil, rpc.NewFault(rpc.IncorrectParameters, "uses: the number of hosts must be at least 1")
				}
				token, err := deps.Members.JoinToken(ctx, life, uses)
				return token, memberFault(err)
			},
		},
		{
			Name:   "ops.revoke",
			Doc:    "Revoke the certificate of a node, which excludes the node from the cluster until it joins again.",
			Access: rpc.Admin,
			Params: []rpc.Param{{Name: "node", Kind: rpc.String, Doc: "the nick or identifier of the node"}},
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				return true, memberFault(deps.Members.Revoke(ctx, a.String(0)))
			},
		},
		{
			Name:   "ops.rotate_secret",
			Doc:    "Replace the secret that encrypts gossip, without disconnecting any node.",
			Access: rpc.Admin,
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, _ rpc.Args) (any, error) {
				return true, memberFault(deps.Members.RotateSecret(ctx))
			},
		},
		rotateAuthorityMethod(deps.Members, deps.Certificates),
	}
}

// memberFault converts an error to a FAILED fault. It returns nil and existing faults unchanged.
func memberFault(err error) error {
	if err == nil {
		return nil
	}
	if _, known := errors.AsType[*rpc.Fault](err); known {
		return err
	}
	return rpc.NewFault(rpc.Failed, err.Error())
}
