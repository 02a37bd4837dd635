package ctl

import (
	"context"
	"slices"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/process"
)

// findUnnamedJobs sets c.unnamedJobs to the scheduled jobs that the user did not name explicitly. Supervisor
// responds with a fault; the set is then empty, and the command starts every process.
func (c *control) findUnnamedJobs(ctx context.Context, in *invocation) error {
	var err error
	c.unnamedJobs, err = operation.UnnamedJobs(ctx, c.callNode, c.node, c.replicas.Expand(in.rawNames))
	return err
}

// prepareClusterStart calls findUnnamedJobs if start_process or restart_process has to expand a pattern or "all".
// Their first argument is a strategy.
func (c *control) prepareClusterStart(ctx context.Context, in *invocation) error {
	if words := in.rawNames[1:]; wantsAll(words) || slices.ContainsFunc(words, operation.IsPattern) {
		return c.findUnnamedJobs(ctx, in)
	}
	return nil
}

func (c *control) isUnnamedJob(name string) bool {
	return c.unnamedJobs[process.ParseNamespec(name).String()]
}
