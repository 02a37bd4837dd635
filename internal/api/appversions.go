package api

import (
	"context"

	"github.com/supvisors/supvisors/internal/lib/git"
)

// AppVersions gives access to the past versions of apps. The caller needs access to all programs of the app. The
// errors are RPC faults.
type AppVersions interface {
	// FailedVersions returns the latest versions whose deploy was withdrawn, newest first.
	FailedVersions(ctx context.Context, app string) ([]FailedVersion, error)
	// AppFiles returns the supvisors.conf of each given version, kept or failed. Secrets are not masked.
	AppFiles(ctx context.Context, app string, numbers []int) ([][]byte, error)
}

// FailedVersion is a version of an app whose deploy has failed or was cancelled.
type FailedVersion struct {
	Number int    `json:"number"`
	File   string `json:"file"`
	Sum    string `json:"sum"`
	// Since is the Unix time at which the deploy began.
	Since       int64  `json:"since"`
	User        string `json:"user"`
	Cause       string `json:"cause"`
	IsCancelled bool   `json:"cancelled"`

	Commit git.Commit `json:"commit,omitzero"`
}
