package ctl

import (
	"context"
	"net"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// showServices prints a line for each address at which a program offers a service.
func showServices(ctx context.Context, c *control, in *invocation) error {
	endpoints, err := c.callRecords(ctx, "ops.services", rpc.Map{{Name: "names", Value: toAnySlice(in.names)}})
	if fault, ok := asFault(err); ok && fault.Code == rpc.BadName {
		c.failUnknownName(exitGeneric, "%s: ERROR (no such service)", console.Sanitize(errorReason(err)))
		return nil
	}
	if err != nil {
		return c.reportBadArgument(err)
	}
	if c.printsJSON {
		return c.printJSON(endpoints)
	}
	var rows [][]string
	for _, e := range endpoints {
		rows = append(rows, []string{e.text("service"), net.JoinHostPort(e.text("address"), e.text("port")),
			e.text("name"), e.text("node")})
	}
	c.printColumns(rows)
	return nil
}
