package ctl

import (
	"context"
	"net"
	"strconv"

	"github.com/supvisors/supvisors/internal/api/ops"
)

// showServices prints a line for each address at which a program offers a service.
func showServices(ctx context.Context, c *control, in *invocation) error {
	endpoints, raw, err := fetchRaw[[]ops.Endpoint](ctx, c, "ops.services", listOption("names", in.names))
	if err != nil {
		return err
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
