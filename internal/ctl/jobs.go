package ctl

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// findUnnamedJobs sets c.unnamedJobs to the scheduled jobs that the user did not name explicitly. Supervisor
// and earlier releases respond with a fault; the set is then empty, and the command starts every process.
func (c *control) findUnnamedJobs(ctx context.Context, in *invocation) error {
	jobs, err := c.callRecords(ctx, "ops.getJobs")
	if _, isFault := asFault(err); err != nil && !isFault {
		return err
	}
	c.unnamedJobs = map[string]bool{}
	for _, job := range jobs {
		c.unnamedJobs[job.namespec()] = true
	}
	for _, word := range c.replicas.expand(in.rawNames) {
		delete(c.unnamedJobs, process.ParseNamespec(word).String())
	}
	return nil
}

// prepareStart calls findUnnamedJobs if start or restart may expand a pattern, a group or "all" on the client.
// The daemon's methods for a whole group and for all processes handle scheduled jobs themselves.
func (c *control) prepareStart(ctx context.Context, in *invocation) error {
	isOneByOne := len(c.locations) > 0 || len(c.replicas) > 0 || in.isSet("rolling")
	if slices.ContainsFunc(in.rawNames, isPattern) || isOneByOne && slices.ContainsFunc(in.rawNames, isSelection) {
		return c.findUnnamedJobs(ctx, in)
	}
	return nil
}

// prepareClusterStart is like prepareStart for start_process and restart_process, whose first argument is a
// strategy.
func (c *control) prepareClusterStart(ctx context.Context, in *invocation) error {
	if words := in.rawNames[1:]; wantsAll(words) || slices.ContainsFunc(words, isPattern) {
		return c.findUnnamedJobs(ctx, in)
	}
	return nil
}

func (c *control) isUnnamedJob(name string) bool {
	return c.unnamedJobs[process.ParseNamespec(name).String()]
}

// resumeJob resumes the schedule of a job on the node of its route, and returns that node's description of the
// result. It also resumes the schedule on the node that c addresses, where the stop of a restart may have ended it.
func (c *control) resumeJob(ctx context.Context, r route) (description string, err error) {
	if r.node != c.node {
		err = c.call(ctx, "ops.resumeJob", nil, r.name)
		if err != nil && !isFault(err, rpc.BadName) && !isFault(err, rpc.Disabled) {
			return "", err
		}
	}
	err = c.forNode(r.node).call(ctx, "ops.resumeJob", &description, r.name)
	return description, err
}
