package api

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

// AuthorityRotator replaces the cluster's certificate authority.
type AuthorityRotator interface {
	// PrepareRotation creates the new authority, and changes nothing. If force is true, absent members are left out.
	PrepareRotation(ctx context.Context, force bool) (ops.Rotation, error)
	// RotateAuthority installs the prepared authority that has the given fingerprint.
	RotateAuthority(ctx context.Context, authority string) (ops.Rotation, error)
	// SoleAuthority returns the fingerprint of the authority if this node trusts exactly one, and "" otherwise.
	SoleAuthority() string
}

func rotateAuthorityMethod(rotator AuthorityRotator) rpc.Method {
	return rpc.Method{
		Name:   "ops.rotate_authority",
		Doc:    "Replace the cluster's certificate authority and all node certificates, without disconnecting any node.",
		Access: rpc.Admin,
		Params: optionsParam(
			rpc.Param{Name: "force", Kind: rpc.Boolean, Doc: "leave out the members that are absent"},
			rpc.Param{Name: "prepare", Kind: rpc.Boolean, Doc: "only create the authority, so that the caller can trust it first"},
			rpc.Param{Name: "authority", Kind: rpc.String, Doc: "install the authority that this node has prepared, by its fingerprint"},
		),
		Result: rpc.Result{Kind: rpc.Struct, Doc: "the new authority, and the nodes that it concerns", Type: ops.Rotation{}},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			force, prepare := optionValue[bool](a, "force"), optionValue[bool](a, "prepare")
			authority := optionValue[string](a, "authority")
			if authority != "" && (force || prepare) {
				return nil, rpc.NewFault(rpc.IncorrectParameters, "authority cannot be combined with force or prepare")
			}
			if authority == "" {
				prepared, err := rotator.PrepareRotation(ctx, force)
				if err != nil || prepare {
					return prepared, memberFault(err)
				}
				authority = prepared.Authority
			}
			rotation, err := rotator.RotateAuthority(ctx, authority)
			return rotation, memberFault(err)
		},
	}
}
