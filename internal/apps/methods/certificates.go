package methods

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/rpc"
)

// certificateWait is how long a deploy waits for the first results of its orders.
const certificateWait = 30 * time.Second

func certificateMethods(certificates Certificates) []rpc.Method {
	return []rpc.Method{{
		Name:   "ops.await_certificates",
		Doc:    "Wait up to 30 seconds until each domain of an app has a certificate or a failed order.",
		Access: rpc.Read,
		Params: []rpc.Param{param.Application},
		Result: rpc.Result{Kind: rpc.Struct, Doc: "the domains of the app, if any", Type: ops.AppDomains{}},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			ctx, cancel := context.WithTimeout(ctx, certificateWait)
			defer cancel()
			return certificates.Await(ctx, a.String(0)), nil
		},
	}}
}
