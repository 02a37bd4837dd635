package ctl

import (
	"context"

	"github.com/supvisors/supvisors/internal/ctl/upload"
	"github.com/supvisors/supvisors/internal/lib/git"
)

// printableCommit makes a commit from a result safe to print on a terminal. It returns the zero value for nil.
func printableCommit(commit *git.Commit) git.Commit {
	if commit == nil {
		return git.Commit{}
	}
	return git.NewCommit(commit.Hash, commit.Subject, commit.IsDirty)
}

// findCommit returns the Git commit of an upload. A failure is only a warning, because a deploy needs no commit.
func (c *control) findCommit(ctx context.Context, u *upload.Upload) git.Commit {
	commit, err := u.FindCommit(ctx)
	if err != nil && ctx.Err() == nil {
		c.notef("warning: the version will not record its Git commit: %v", err)
	}
	return commit
}
