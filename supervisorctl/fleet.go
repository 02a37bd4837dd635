package main

import (
	"cmp"
	"context"
	"strings"
	"time"
)

// showFleet prints a line for each node and set. It ends with 1 if a node differs.
func showFleet(ctx context.Context, c *control, in *invocation) error {
	fleet, err := c.record(ctx, "ops.fleet")
	if err != nil {
		return c.refusedRollout(in, err)
	}
	var rows [][]string
	for _, n := range fleet.structs("nodes") {
		row := []string{n.text("node"), "-", "-", "-", cmp.Or(n.text("user"), "-")}
		if sum := n.text("sum"); sum != "" {
			row[1], row[2], row[3] = n.text("set"), sum[:min(8, len(sum))], localTime(n.seconds("since"))
		}
		var more []string
		if differs := n.text("differs"); differs != "" {
			more, c.exit = append(more, "differs: "+strings.ReplaceAll(differs, "\n", "; ")), exitGeneric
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

// tellRollout adds a line about a roll-out that runs or that went wrong.
func (c *control) tellRollout(r record) {
	if state := r.text("state"); state != "" && state != "done" {
		c.printLines("roll-out " + r.text("number") + " of " + r.text("name") + ": " + state + ": " + r.text("text"))
	}
}

func localTime(unix float64) string { return time.Unix(int64(unix), 0).Format(time.DateTime) }
