package ctl

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/lib/gitignore"
)

// prepareApp makes the upload a version of an app, and checks its limits.
func (u *upload) prepareApp(ctx context.Context, app *appFile) (size archive.Size, err error) {
	header := app.AppHeader
	for _, warning := range app.Warnings {
		u.warnf("%s", warning)
	}
	if u.folder == "" {
		size = u.archiveSize
		u.warnOfFolderOptions(header)
		err = refuseLFSPointers(u.archivePointers, "exclude them from the archive")
	} else {
		size, err = u.readAppFolder(ctx, app)
	}
	if err != nil {
		return size, err
	}
	if size.Bytes > header.MaxBytes {
		return size, fmt.Errorf("the files of %s total %s, but maxbytes allows %s: leave some out (in a folder, with "+
			"exclude), or raise maxbytes in [app:%s]",
			u.name, formatSize(float64(size.Bytes)), formatSize(float64(header.MaxBytes)), header.Name)
	}
	u.subject, u.route = header.Name, "/ops/apps/"
	return size, nil
}

func (u *upload) readAppFolder(ctx context.Context, app *appFile) (archive.Size, error) {
	excluded, err := gitignore.Parse(app.Exclude)
	if err != nil {
		return archive.Size{}, fmt.Errorf("%s: exclude: %w", app.ExcludePos, err)
	}
	folder, err := u.selectAppFiles(ctx, app, excluded)
	if err != nil {
		return archive.Size{}, err
	}
	u.setPacker(func(to io.Writer) error { return folder.Pack(to, app.file) })
	return archive.Size{Files: folder.Files + 1, Bytes: folder.Bytes + int64(len(app.Text))}, nil
}

// readAppFile returns the app file of the upload. Any files in paths replace the supvisors.conf of the folder or the
// archive.
func (u *upload) readAppFile(ctx context.Context, paths []string) (*appFile, error) {
	if u.folder != "" {
		return readAppFile(paths, u.folder)
	}
	if err := u.spool(); err != nil {
		return nil, err
	}
	found, err := archive.Inspect(ctx, u.file, config.AppFile, config.MaxAppFileBytes+1)
	app := &appFile{file: archive.File{Mode: found.Mode, Modified: found.Modified}}
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %w", u.name, err)
	case paths != nil:
		app, err = readAppFile(paths, "")
	case found.Content == nil:
		return nil, fmt.Errorf("%s has no file %s at its top: add it, or name one with -f; "+
			"for a [release:NAME], write deploy NAME ARCHIVE", u.name, config.AppFile)
	default:
		app.MergedApp, err = config.MergeAppLayers([]config.AppLayer{{Path: u.name + "/" + found.Path, Text: found.Content}})
	}
	if err != nil {
		return nil, err
	}
	u.archiveSize, u.archivePointers = found.Size, found.LFSPointers
	app.file.Name, app.file.Content = found.Path, app.Text
	if paths == nil && bytes.Equal(app.Text, found.Content) {
		u.shouldRepack = isWorthRepacking(found.Size, app.MaxBytes)
	} else {
		u.setPacker(func(to io.Writer) error { return archive.ReplaceFile(ctx, to, u.file, app.file) })
	}
	return app, nil
}

// printDeployHeading says which app goes where, before anything is uploaded.
func (c *control) printDeployHeading(ctx context.Context, u *upload, size archive.Size) {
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
	c.printf("app:     %s", u.subject)
	c.printf("cluster: %s", console.Sanitize(target))
	c.printf("size:    %s in %d %s", formatSize(float64(size.Bytes)), size.Files, files)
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
	// A daemon that compares the files sends all three lists, even if they are empty.
	if plan.Files.Added == nil && plan.HasNewCode && plan.Version > 0 {
		c.advisef("this node is too old to list the files that differ: upgrade it, or connect to another node")
	}
	for _, line := range plan.Replicas {
		c.printf("replicas of %s", console.Sanitize(line))
	}
	hasSteps := func(node ops.NodePlan) bool { return len(node.Steps) > 0 }
	c.printPlanProblems("warning", plan.Warnings)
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
