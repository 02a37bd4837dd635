package ctl

import (
	"context"
	"strings"
)

// showFleet prints a line for each node and configuration set. It exits with 1 if the files of a node differ
// from the set.
func showFleet(ctx context.Context, c *control, in *invocation) error {
	fleet, err := c.callRecord(ctx, "ops.fleet")
	if err != nil {
		return c.reportOpsFault(in, err)
	}
	var rows [][]string
	for _, n := range fleet.structs("nodes") {
		row := []string{n.text("node"), "-", "-", "-", "-"}
		if n.text("sum") != "" {
			row = append([]string{n.text("node"), n.text("set")}, originCells(n)...)
		}
		var more []string
		if differs := n.text("differs"); differs != "" {
			more = append(more, "differs: "+strings.ReplaceAll(differs, "\n", "; "))
			c.exitStatus = exitGeneric
		}
		if name := n.text("name"); name != "main" {
			more = append(more, "set="+name)
		}
		rows = append(rows, append(row, strings.Join(more, "  ")))
	}
	if c.printsJSON {
		return c.printJSON(fleet)
	}
	c.printColumns(rows)
	c.printRolloutState(fleet.nested("rollout"))
	return nil
}
