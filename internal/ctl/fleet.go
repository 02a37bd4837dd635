package ctl

import (
	"context"
	"strings"
)

// showFleet prints a line for each node and set. It ends with 1 if a node differs.
func showFleet(ctx context.Context, c *control, in *invocation) error {
	fleet, err := c.record(ctx, "ops.fleet")
	if err != nil {
		return c.refusedOps(in, err)
	}
	var rows [][]string
	for _, n := range fleet.structs("nodes") {
		row := []string{n.text("node"), "-", "-", "-", "-"}
		if n.text("sum") != "" {
			row = append([]string{n.text("node"), n.text("set")}, origin(n)...)
		}
		var more []string
		if differs := n.text("differs"); differs != "" {
			more = append(more, "differs: "+strings.ReplaceAll(differs, "\n", "; "))
			c.exit = exitGeneric
		}
		if name := n.text("name"); name != "main" {
			more = append(more, "set="+name)
		}
		rows = append(rows, append(row, strings.Join(more, "  ")))
	}
	if c.data {
		return c.printJSON(fleet)
	}
	c.printColumns(rows)
	c.tellRollout(fleet.part("rollout"))
	return nil
}
