package ctl

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// findUnnamedJobs sets c.unnamedJobs for a command that starts a selection of processes one by one. Supervisor and
// earlier releases answer with a fault, and the command then starts every process.
func (c *control) findUnnamedJobs(ctx context.Context, in *invocation) error {
	jobs, err := c.records(ctx, "ops.getJobs")
	if _, isFault := asFault(err); err != nil && !isFault {
		return err
	}
	c.unnamedJobs = map[string]bool{}
	for _, job := range jobs {
		c.unnamedJobs[job.namespec()] = true
	}
	for _, word := range in.typed {
		delete(c.unnamedJobs, process.ParseNamespec(word).String())
	}
	return nil
}

// prepareStart calls findUnnamedJobs if start or restart may have to start unnamed processes one by one. The methods
// for all processes and for a group know the jobs themselves.
func (c *control) prepareStart(ctx context.Context, in *invocation) error {
	isMany := func(word string) bool { return word == "all" || process.ParseNamespec(word).WholeGroup() }
	isOneByOne := len(c.locations) > 0 || in.is("rolling")
	if slices.ContainsFunc(in.typed, isPattern) || isOneByOne && slices.ContainsFunc(in.typed, isMany) {
		return c.findUnnamedJobs(ctx, in)
	}
	return nil
}

// prepareClusterStart is prepareStart for start_process and restart_process, whose first word is a strategy.
func (c *control) prepareClusterStart(ctx context.Context, in *invocation) error {
	if words := in.typed[1:]; wantsAll(words) || slices.ContainsFunc(words, isPattern) {
		return c.findUnnamedJobs(ctx, in)
	}
	return nil
}

func (c *control) isUnnamedJob(name string) bool {
	return c.unnamedJobs[process.ParseNamespec(name).String()]
}
