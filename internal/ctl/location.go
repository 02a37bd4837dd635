package ctl

import (
	"context"
	"fmt"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/fallback"
)

// locate asks the server where the managed processes run. A server without a cluster has none.
func (c *control) locate(ctx context.Context) (operation.Locations, error) {
	return operation.Locate(ctx, fallback.NewRunner(c.callNode).Call)
}

// forNode returns a copy of the control whose calls go to the given node. An empty name means the server.
func (c *control) forNode(node string) *control {
	other := *c
	other.node = node
	return &other
}

// notef prints an informational line on standard error, without changing the exit status. Scripts get it
// too, so use advisef for a line beside the output of Supervisor or Supvisors.
func (c *control) notef(format string, args ...any) {
	fmt.Fprintln(c.errOut, console.Sanitize(fmt.Sprintf(format, args...)))
}
