package api

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/ingress/acme"
	"github.com/supvisors/supvisors/internal/secret"
	"github.com/supvisors/supvisors/rpc"
)

// certificateWait is how long a deploy waits for the first results of its orders.
const certificateWait = 30 * time.Second

// Certificates describes the domains of apps with their certificates.
type Certificates interface {
	// DomainsOf returns the entries of a program, in the order of the app's file. It never blocks.
	DomainsOf(*cluster.ProgramView) []ops.Domain
	// Await waits until each name of an app has a certificate or a reason why not, or until ctx is done.
	Await(ctx context.Context, app string) ops.AppDomains
}

func certificateMethods(certificates Certificates) []rpc.Method {
	return []rpc.Method{{
		Name:   "ops.await_certificates",
		Doc:    "Wait up to 30 seconds until each domain of an app has a certificate or a failed order.",
		Access: rpc.Read,
		Params: []rpc.Param{applicationParam},
		Result: rpc.Result{Kind: rpc.Struct, Doc: "the domains of the app, if any", Type: ops.AppDomains{}},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			ctx, cancel := context.WithTimeout(ctx, certificateWait)
			defer cancel()
			return certificates.Await(ctx, a.String(0)), nil
		},
	}}
}

// checkOwnCertificate returns a fault if a value must not become the secret settings.OwnCertificate.
func (o *operations) checkOwnCertificate(ctx context.Context, value secret.String) error {
	if err := acme.CheckCertificate(value, time.Now()); err != nil {
		return rpc.NewFault(rpc.Failed, err.Error())
	}
	if o.rollouts == nil {
		return nil
	}
	return o.rollouts.CheckOwnCertificate(ctx)
}
