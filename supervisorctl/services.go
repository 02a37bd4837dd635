package main

import (
	"context"
	"net"

	"github.com/supvisors/supvisors/rpc"
)

// showServices prints a line for each endpoint.
func showServices(ctx context.Context, c *control, in *invocation) error {
	endpoints, err := c.records(ctx, "ops.services", rpc.Map{{Name: "names", Value: names(in.names)}})
	if fault, ok := asFault(err); ok && fault.Code == rpc.BadName {
		c.fail(exitGeneric, "%s: ERROR (no such service)", visible(reason(err)))
		return nil
	}
	if err != nil {
		return c.complain(err)
	}
	if c.data {
		return c.printJSON(endpoints)
	}
	var widths [3]int
	rows := make([][3]string, len(endpoints))
	for i, e := range endpoints {
		rows[i] = [3]string{e.text("service"), net.JoinHostPort(e.text("address"), e.text("port")), visible(e.text("name"))}
		for column, text := range rows[i] {
			widths[column] = max(widths[column], len(text))
		}
	}
	for i, row := range rows {
		c.printf("%-*s  %-*s  %-*s  %s", widths[0], row[0], widths[1], row[1], widths[2], row[2], visible(endpoints[i].text("node")))
	}
	return nil
}
