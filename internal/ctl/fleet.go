package ctl

import (
	"context"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
)

// showFleet prints a line for each node and configuration set. It exits with 1 if the files of a node differ
// from the set.
func showFleet(ctx context.Context, c *control, in *invocation) error {
	fleet, raw, err := fetchRaw[ops.FleetStatus](ctx, c, "ops.fleet")
	if err != nil {
		return err
	}
	var rows [][]string
	for _, n := range fleet.Nodes {
		row := []string{n.Node, "-", "-", "-", "-"}
		if n.Sum != "" {
			row = append([]string{n.Node, strconv.Itoa(n.Set)}, originCells(n.Sum, n.Since, n.User)...)
		}
		var more []string
		if differs := n.Differs; differs != "" {
			more = append(more, "differs: "+strings.ReplaceAll(differs, "\n", "; "))
			c.exitStatus = exitGeneric
		}
		if name := n.Name; name != "main" {
			more = append(more, "set="+name)
		}
		rows = append(rows, append(row, strings.Join(more, "  ")))
	}
	if c.printsJSON {
		return c.printJSON(raw)
	}
	c.printColumns(rows)
	c.printRolloutState(fleet.Rollout)
	return nil
}
