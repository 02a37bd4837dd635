package ctl

import (
	"context"
	"net"
	"strconv"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// showServices prints a line for each address at which a program offers a service.
func showServices(ctx context.Context, c *control, in *invocation) error {
	endpoints, raw, err := fetchRaw[[]ops.Endpoint](ctx, c, "ops.services", listOption("names", in.names))
	if fault, ok := asFault(err); ok && fault.Code == rpc.BadName {
		c.failUnknownName(exitGeneric, "%s: ERROR (no such service)", console.Sanitize(errorReason(err)))
		return nil
	}
	if err != nil {
		return c.reportBadArgument(err)
	}
	if c.printsJSON {
		return c.printJSON(raw)
	}
	var rows [][]string
	for _, e := range endpoints {
		rows = append(rows, []string{e.Service, net.JoinHostPort(e.Address, strconv.Itoa(e.Port)),
			e.Name, e.Node})
	}
	c.printColumns(rows)
	return nil
}
