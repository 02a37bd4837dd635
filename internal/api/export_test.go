package api

import (
	"context"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

// These names give the tests of package api_test access to internals.

var (
	AllMethods            = allMethods
	DescribeUnreadableLog = describeUnreadableLog
	ListApps              = listApps
	UnreadNodeLine        = unreadNodeLine
)

func Secrets(ctx context.Context, deps Deps) ([]secret.String, error) {
	return newOperations(deps).secrets(ctx)
}
