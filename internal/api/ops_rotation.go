package api

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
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

// rotateAuthorityMethod returns ops.rotate_authority.
func rotateAuthorityMethod(rotator AuthorityRotator, certificates Certificates) rpc.Method {
	return rpc.Method{
		Name: "ops.rotate_authority",
		Doc: "Replace the cluster's certificate authority, all node certificates and the ordered certificates of " +
			"domains, without disconnecting any node.",
		Access: rpc.Admin,
		Params: param.Options(
			rpc.Param{Name: "force", Kind: rpc.Boolean, Doc: "leave out the members that are absent"},
			rpc.Param{Name: "prepare", Kind: rpc.Boolean, Doc: "only create the authority, so that the caller can trust it first"},
			rpc.Param{Name: "authority", Kind: rpc.String, Doc: "install the authority that this node has prepared, by its fingerprint"},
		),
		Result: rpc.Result{Kind: rpc.Struct, Doc: "the new authority, and the nodes that it concerns", Type: ops.Rotation{}},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			force, prepare := param.Option[bool](a, "force"), param.Option[bool](a, "prepare")
			authority := param.Option[string](a, "authority")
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
			if err != nil {
				return rotation, memberFault(err)
			}
			// The nodes that were left out are cut off by now, so they get none of the new keys.
			rotation.OrderedDomains, rotation.OwnDomains, err = certificates.ReplaceKeys(ctx)
			if err != nil {
				return nil, rpc.NewFault(rpc.Failed, "the authority is replaced, but the keys of the domains are not. "+
					"Run rotate-authority again: "+err.Error())
			}
			return rotation, nil
		},
	}
}
