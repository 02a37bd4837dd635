package ctl

import (
	"context"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

// showReleases prints a line for each release that a node keeps.
func showReleases(ctx context.Context, c *control, in *invocation) error {
	list, err := c.callRecord(ctx, "ops.releases", listOption("names", in.names))
	if err != nil {
		return c.reportOpsFault(in, err)
	}
	differences := list.structs("differences")
	if len(differences) > 0 {
		c.exitStatus = exitGeneric
	}
	if c.printsJSON {
		return c.printJSON(list)
	}
	var rows [][]string
	for _, r := range list.structs("releases") {
		row := append([]string{r.text("name"), r.text("number"), r.text("file")}, originCells(r)...)
		usage := ""
		if nodes := r.strings("nodes"); len(nodes) > 0 {
			usage = "in use on " + strings.Join(nodes, ", ")
		} else if r.number("former_number") > 0 {
			usage = "displaced after a network split; it had the number " + r.text("former_number")
		}
		// The commit comes last, because scripts count the other columns.
		rows = append(rows, append(row, usage, strings.TrimSpace(commitOf(r).Suffix())))
	}
	c.printColumns(rows)
	if len(rows) == 0 {
		c.printf("no release was deployed yet")
	}
	for _, d := range differences {
		reason := strings.ReplaceAll(d.text("text"), "\n", "; ")
		c.printf("%s", console.Sanitize(d.text("name")+": "+d.text("node")+" differs: "+reason))
	}
	for _, r := range list.structs("rollouts") {
		c.printRolloutState(r)
	}
	return nil
}

// latestRollout returns the running or the last roll-out of an app or a release, or nil if there was none.
func (c *control) latestRollout(ctx context.Context, name string) (record, error) {
	list, err := c.callRecord(ctx, "ops.releases", listOption("names", []string{name}))
	if rollouts := list.structs("rollouts"); len(rollouts) > 0 {
		return rollouts[0], nil
	}
	return nil, err
}
