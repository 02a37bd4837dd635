package api

import (
	"context"
	"errors"
	"time"

	"github.com/supvisors/supvisors/internal/timespec"
	"github.com/supvisors/supvisors/rpc"
)

// Members changes the members of the cluster. An error says why that is not for this node to do.
type Members interface {
	// JoinToken returns what lets so many hosts join, until its time is over.
	JoinToken(expires time.Duration, uses int) (string, error)
	// Revoke shuts a node out by its nick or identifier.
	Revoke(ctx context.Context, node string) error
	// RotateSecret changes the secret of gossip.
	RotateSecret(ctx context.Context) error
}

// The defaults of a join token.
const (
	tokenLife = "1h"
	tokenUses = 1
)

// memberMethods returns the rows for it.
func memberMethods(deps Deps) []rpc.Method {
	return []rpc.Method{
		{
			Name:   "ops.join_token",
			Doc:    "Make a token with which a new host joins the cluster (supvisors join), and return it: it is not kept.",
			Access: rpc.Admin,
			Params: optionsParam(rpc.Param{
				Name:    "expires",
				Kind:    rpc.String,
				Default: tokenLife,
				Doc:     "after how long it is good for nothing (90s, 12h, 2d)",
			},
				rpc.Param{Name: "uses", Kind: rpc.Int, Default: tokenUses, Doc: "how many hosts may join with it"}),
			Result: rpc.Result{Kind: rpc.String, Doc: "the token", Type: ""},
			Fn: func(_ context.Context, a rpc.Args) (any, error) {
				life, err := timespec.Span(member[string](a, "expires"))
				if err != nil {
					return nil, rpc.NewFault(rpc.IncorrectParameters, "expires: "+err.Error())
				}
				uses := member[int](a, "uses")
				if uses < 1 {
					return nil, rpc.NewFault(rpc.IncorrectParameters, "uses: at least 1 host is to join")
				}
				token, err := deps.Members.JoinToken(life, uses)
				return token, memberFault(err)
			},
		},
		{
			Name:   "ops.revoke",
			Doc:    "Shut a node out of the cluster, for good or until it joins anew.",
			Access: rpc.Admin,
			Params: []rpc.Param{{Name: "node", Kind: rpc.String, Doc: "its nick or identifier"}},
			Result: always,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				return true, memberFault(deps.Members.Revoke(ctx, a.String(0)))
			},
		},
		{
			Name:   "ops.rotate_secret",
			Doc:    "Change the secret of gossip, with no node lost.",
			Access: rpc.Admin,
			Result: always,
			Fn: func(ctx context.Context, _ rpc.Args) (any, error) {
				return true, memberFault(deps.Members.RotateSecret(ctx))
			},
		},
	}
}

// memberFault tells why something was not done.
func memberFault(err error) error {
	if err == nil {
		return nil
	}
	if _, known := errors.AsType[*rpc.Fault](err); known {
		return err
	}
	return rpc.NewFault(rpc.Failed, err.Error())
}
