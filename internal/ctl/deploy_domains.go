package ctl

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// showDeploy follows a deploy or a rollback. If that succeeds, it waits for the certificates and prints the URLs.
// Neither changes the exit status.
func (c *control) showDeploy(ctx context.Context, app string, r record) error {
	if err := c.showRollout(ctx, releaseSubject(app), r, "done"); err != nil || c.exitStatus != exitSuccess {
		return err
	}
	var result ops.AppDomains
	err := c.call(ctx, "ops.await_certificates", &result, app)
	// The name may belong to a [release:x], and so be no app of this user.
	if err != nil && !isFault(err, rpc.UnknownMethod) && !isFault(err, rpc.Forbidden) {
		c.notef("the state of the domains is unknown: %s; supervisorctl apps shows it", errorReason(err))
	}
	if result.Terms != "" {
		c.printf("ordering a certificate accepts the authority's terms: %s", console.Sanitize(result.Terms))
	}
	for _, d := range result.Domains {
		if d.Problem == "" {
			c.printf("%s", console.Sanitize(d.URL))
		} else {
			c.printf("%s (%s)", console.Sanitize(d.URL), console.Sanitize(d.Problem))
		}
	}
	return nil
}
