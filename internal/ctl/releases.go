package ctl

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/view"
)

// showReleases prints a line for each release that a node keeps.
func showReleases(ctx context.Context, c *control, in *invocation) error {
	list, raw, err := fetchRaw[ops.ReleaseStatus](ctx, c, "ops.releases", listOption("names", in.names))
	if err != nil {
		return err
	}
	differences := list.Differences
	if len(differences) > 0 {
		c.exitStatus = exitGeneric
	}
	if c.printsJSON {
		return c.printJSON(raw)
	}
	releases := list.Releases
	page, isTerminal := c.terminalPage()
	if isTerminal {
		page.Releases(describeReleases(releases))
	} else {
		c.printReleaseColumns(releases)
	}
	if len(releases) == 0 {
		c.sawUnknownName = len(in.names) > 0
		c.printf("no release was deployed yet")
	}
	for _, d := range differences {
		reason := strings.ReplaceAll(d.Text, "\n", "; ")
		line := d.Name + ": " + d.Node + " differs: " + reason
		if isTerminal {
			page.Text("", line)
		} else {
			c.printf("%s", console.Sanitize(line))
		}
	}
	for _, r := range list.Rollouts {
		c.printRolloutState(r)
	}
	return nil
}

func (c *control) printReleaseColumns(releases []ops.Release) {
	var rows [][]string
	for _, r := range releases {
		row := append([]string{r.Name, strconv.Itoa(r.Number), r.File}, originCells(r.Sum, r.Since, r.User)...)
		// The commit comes last, because scripts count the other columns.
		rows = append(rows, append(row, describeReleaseUsage(r), strings.TrimSpace(printableCommit(r.Commit).Suffix())))
	}
	c.printColumns(rows)
}

func describeReleases(list []ops.Release) (releases []view.Release) {
	for _, r := range list {
		releases = append(releases, view.Release{
			Name: r.Name, Number: r.Number, File: r.File, User: r.User,
			Checksum: fmt.Sprintf("%.8s", r.Sum), Deployed: int64(r.Since),
			Commit: printableCommit(r.Commit), Usage: describeReleaseUsage(r),
		})
	}
	return releases
}

func describeReleaseUsage(r ops.Release) string {
	if nodes := r.Nodes; len(nodes) > 0 {
		return "in use on " + strings.Join(nodes, ", ")
	}
	if r.FormerNumber > 0 {
		return "displaced after a network split; it had the number " + strconv.Itoa(r.FormerNumber)
	}
	return ""
}

// latestRollout returns the running or the last roll-out of an app or a release, or else the zero value.
func (c *control) latestRollout(ctx context.Context, name string) (ops.Rollout, error) {
	list, err := fetch[ops.ReleaseStatus](ctx, c, "ops.releases", listOption("names", []string{name}))
	if rollouts := list.Rollouts; len(rollouts) > 0 {
		return rollouts[0], nil
	}
	return ops.Rollout{}, err
}
