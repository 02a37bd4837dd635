package ctl

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

var rollbackFlags = slices.Concat(rolloutOptionFlags, []flag{
	{long: "force", kind: rpc.Boolean, description: "continue even if the version fails and no replica serves"},
})

func rollback(ctx context.Context, c *control, in *invocation) error {
	name, number := in.names[0], 0
	if len(in.names) > 1 {
		n, err := strconv.ParseInt(in.names[1], 10, 32)
		if err != nil || n < 1 {
			c.failOnStderr(exitInvalidArgs, "rollback: %q is not the number of a version; releases %s lists them",
				in.names[1], name)
			return nil
		}
		number = int(n)
	}
	options, err := rolloutOptions(in, nil)
	if err != nil {
		return err
	}
	if confirmed, err := c.confirmFolderApp(ctx, in); !confirmed {
		return err
	}
	options = append(options, rpc.Member{Name: "number", Value: number})
	return c.runRollback(ctx, in, name, func() (ops.Rollout, error) {
		return fetch[ops.Rollout](ctx, c, "ops.rollback", name, options)
	})
}

// runRollback starts a rollback with begin, and follows it. The command's second argument, if any, is the version.
func (c *control) runRollback(
	ctx context.Context, in *invocation, name string, begin func() (ops.Rollout, error),
) error {
	for {
		began := time.Now()
		r, err := begin()
		if err != nil {
			return err
		}
		if !r.Withdrawn {
			return c.showRollout(ctx, r, showOptions{subject: releaseSubject(name), began: began, printsAddresses: true})
		}
		// The call only withdrew an unfinished roll-out. The rollback to a given version is still to do.
		err = c.showRollout(ctx, r, showOptions{subject: releaseSubject(name), began: began, isCancellation: true})
		if err != nil || c.exitStatus != exitSuccess || len(in.names) < 2 {
			return err
		}
	}
}
