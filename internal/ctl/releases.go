package ctl

import (
	"context"
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/view"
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
	releases := list.structs("releases")
	page, isTerminal := c.terminalPage()
	if isTerminal {
		page.Releases(describeReleases(releases))
	} else {
		c.printReleaseColumns(releases)
	}
	if len(releases) == 0 {
		c.printf("no release was deployed yet")
	}
	for _, d := range differences {
		reason := strings.ReplaceAll(d.text("text"), "\n", "; ")
		line := d.text("name") + ": " + d.text("node") + " differs: " + reason
		if isTerminal {
			page.Text("", line)
		} else {
			c.printf("%s", console.Sanitize(line))
		}
	}
	for _, r := range list.structs("rollouts") {
		c.printRolloutState(r)
	}
	return nil
}

func (c *control) printReleaseColumns(releases []record) {
	var rows [][]string
	for _, r := range releases {
		row := append([]string{r.text("name"), r.text("number"), r.text("file")}, originCells(r)...)
		// The commit comes last, because scripts count the other columns.
		rows = append(rows, append(row, describeReleaseUsage(r), strings.TrimSpace(commitOf(r).Suffix())))
	}
	c.printColumns(rows)
}

func describeReleases(list []record) (releases []view.Release) {
	for _, r := range list {
		releases = append(releases, view.Release{
			Name: r.text("name"), Number: r.number("number"), File: r.text("file"), User: r.text("user"),
			Checksum: fmt.Sprintf("%.8s", r.text("sum")), Deployed: int64(r.float("since")),
			Commit: commitOf(r), Usage: describeReleaseUsage(r),
		})
	}
	return releases
}

func describeReleaseUsage(r record) string {
	if nodes := r.strings("nodes"); len(nodes) > 0 {
		return "in use on " + strings.Join(nodes, ", ")
	}
	if r.number("former_number") > 0 {
		return "displaced after a network split; it had the number " + r.text("former_number")
	}
	return ""
}

// latestRollout returns the running or the last roll-out of an app or a release, or nil if there was none.
func (c *control) latestRollout(ctx context.Context, name string) (record, error) {
	list, err := c.callRecord(ctx, "ops.releases", listOption("names", []string{name}))
	if rollouts := list.structs("rollouts"); len(rollouts) > 0 {
		return rollouts[0], nil
	}
	return nil, err
}
