package ctl

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/ctl/console"
)

// printDeployHeading says which app goes where, before anything is uploaded.
func (c *control) printDeployHeading(ctx context.Context, u *transfer, size archive.Size) {
	const maxNamedNodes = 8
	target := c.redactedServer()
	// The call fails on a standalone daemon, and for a user who may not see the nodes.
	nodes, _ := c.callRecords(ctx, "supvisors.get_all_instances_info")
	var nicks []string
	for _, node := range nodes {
		if !isRevokedNode(node) {
			nicks = append(nicks, node.text("nick_identifier"))
		}
	}
	switch {
	case len(nicks) > maxNamedNodes:
		target += fmt.Sprintf(" (%d nodes)", len(nicks))
	case len(nicks) > 0:
		target += " (" + strings.Join(nicks, ", ") + ")"
	}
	files := "files"
	if size.Files == 1 {
		files = "file"
	}
	c.printf("app:     %s", u.Subject)
	c.printf("cluster: %s", console.Sanitize(target))
	c.printf("size:    %s in %d %s", ops.FormatShortSize(float64(size.Bytes)), size.Files, files)
}

// showAppPlan prints what a deploy would change, and sets the exit status.
func (c *control) showAppPlan(raw any) error {
	plan, err := decodeResult[ops.AppPlan]("the upload", raw)
	if err != nil {
		return err
	}
	if plan.HasChanges {
		c.exitStatus = exitChanges
	}
	if c.printsJSON {
		return c.printJSON(raw)
	}
	switch version := plan.Version; {
	case version == 0:
		c.printf("code:    the first version")
	case plan.HasNewCode:
		c.printf("code:    differs from version %d", version)
	default:
		c.printf("code:    the same as in version %d", version)
	}
	c.printFileChanges(plan.Files)
	for _, line := range plan.Replicas {
		c.printf("replicas of %s", console.Sanitize(line))
	}
	hasSteps := func(node ops.NodePlan) bool { return len(node.Steps) > 0 }
	c.printPlanWarnings(plan.Warnings, plan.HasUndefinedDependency)
	if slices.ContainsFunc(plan.Nodes, hasSteps) {
		c.printNodePlans(plan.Nodes)
	}
	if !plan.HasChanges {
		c.printf("nothing would change")
	}
	return nil
}

func (c *control) printFileChanges(files ops.FileChanges) {
	unlisted := files.Total
	list := func(change string, names []string) {
		for _, name := range names {
			if quoted := strconv.Quote(name); quoted != `"`+name+`"` {
				name = quoted // The name may have line ends or other control characters.
			}
			c.printf("  %-7s %s", change, name)
			unlisted--
		}
	}
	list("added", files.Added)
	list("changed", files.Changed)
	list("removed", files.Removed)
	if unlisted > 0 {
		c.printf("  and %d more", unlisted)
	}
}
