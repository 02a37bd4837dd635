package ingress

import (
	"context"

	"github.com/supvisors/supvisors/internal/ingress/route"
)

// pendingManager holds the place of launch.Manager in Part.Open. Delete this file when the manager is there.
type pendingManager struct{}

func (pendingManager) SetTable(*route.Table)               {}
func (pendingManager) Sync(context.Context) error          { return nil }
func (pendingManager) Drain(context.Context, string) error { return nil }
