package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/archive"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/gitignore"
)

// readAppFile reads an app file, which goes into the archive as supvisors.conf whatever its name is.
func readAppFile(path string) (file archive.File, header config.AppHeader, err error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return file, header, fmt.Errorf("there is no app file %s: write one with a section [app:NAME], "+
			"or name another with -f", path)
	}
	if err != nil {
		return file, header, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return file, header, err
	}
	// ReadAppHeader refuses a text that has the extra byte.
	text, err := io.ReadAll(io.LimitReader(f, config.MaxAppFileBytes+1))
	if err != nil {
		return file, header, err
	}
	header, err = config.ReadAppHeader(path, text)
	// The mask keeps a private file private, and corrects the mode 0666 that Windows reports.
	file = archive.File{Name: config.AppFile, Content: text, Mode: info.Mode() & 0o644, Modified: info.ModTime()}
	return file, header, err
}

// prepareApp makes the upload a version of an app, and checks its limits. Unless appFile is empty, that file replaces
// the supvisors.conf of the folder or the archive.
func (u *upload) prepareApp(ctx context.Context, appFile string) (archive.Size, error) {
	read := u.readAppArchive
	if u.folder != "" {
		read = u.readAppFolder
	}
	header, size, err := read(ctx, appFile)
	if err != nil {
		return size, err
	}
	if u.folder == "" {
		u.warnOfFolderOptions(header)
	}
	if size.Bytes > header.MaxBytes {
		return size, fmt.Errorf("the files of %s have %s, but maxbytes allows %s: leave some out (in a folder, with "+
			"exclude), or raise maxbytes in [app:%s]",
			u.name, formatSize(float64(size.Bytes)), formatSize(float64(header.MaxBytes)), header.Name)
	}
	u.subject, u.route = header.Name, "/ops/apps/"
	return size, nil
}

func (u *upload) readAppFolder(ctx context.Context, appFile string) (config.AppHeader, archive.Size, error) {
	appFile = cmp.Or(appFile, filepath.Join(u.folder, config.AppFile))
	file, header, err := readAppFile(appFile)
	if err != nil {
		return header, archive.Size{}, err
	}
	excluded, err := gitignore.Parse(header.Exclude)
	if err != nil {
		return header, archive.Size{}, fmt.Errorf("%s: exclude: %w", appFile, err)
	}
	folder, err := u.selectAppFiles(ctx, file, header, excluded)
	if err != nil {
		return header, archive.Size{}, err
	}
	u.setPacker(func(to io.Writer) error { return folder.Pack(to, file) })
	return header, archive.Size{Files: folder.Files + 1, Bytes: folder.Bytes + int64(len(file.Content))}, nil
}

func (u *upload) readAppArchive(ctx context.Context, appFile string) (config.AppHeader, archive.Size, error) {
	if err := u.spool(); err != nil {
		return config.AppHeader{}, archive.Size{}, err
	}
	found, err := archive.Inspect(ctx, u.file, config.AppFile, config.MaxAppFileBytes+1)
	switch {
	case err != nil:
		return config.AppHeader{}, found.Size, fmt.Errorf("%s: %w", u.name, err)
	case appFile != "":
		file, header, err := readAppFile(appFile)
		file.Name = found.Path
		u.setPacker(func(to io.Writer) error { return archive.ReplaceFile(ctx, to, u.file, file) })
		return header, found.Size, err
	case found.Content == nil:
		return config.AppHeader{}, found.Size, fmt.Errorf("%s has no file %s at its top: add it, or name one with -f; "+
			"for a [release:NAME], write deploy NAME ARCHIVE", u.name, config.AppFile)
	}
	header, err := config.ReadAppHeader(u.name+"/"+found.Path, found.Content)
	u.shouldRepack = isWorthRepacking(found.Size, header.MaxBytes)
	return header, found.Size, err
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
func (c *control) showAppPlan(plan record) error {
	if plan.boolean("changes") {
		c.exitStatus = exitChanges
	}
	if c.printsJSON {
		return c.printJSON(plan)
	}
	switch version := plan.number("version"); {
	case version == 0:
		c.printf("code:    the first version")
	case plan.boolean("code"):
		c.printf("code:    differs from version %d", version)
	default:
		c.printf("code:    the same as in version %d", version)
	}
	c.printFileChanges(plan.nested("files"))
	if plan.value("files") == nil && plan.boolean("code") && plan.number("version") > 0 {
		c.advisef("this node is too old to list the files that differ: upgrade it, or connect to another node")
	}
	for _, line := range plan.strings("replicas") {
		c.printf("replicas of %s", console.Sanitize(line))
	}
	hasSteps := func(node record) bool { return len(node.structs("steps")) > 0 }
	c.printPlanProblems(plan)
	if slices.ContainsFunc(plan.structs("nodes"), hasSteps) {
		c.printNodePlans(plan)
	}
	if !plan.boolean("changes") {
		c.printf("nothing would change")
	}
	return nil
}

func (c *control) printFileChanges(files record) {
	unlisted := files.number("total")
	for _, change := range []string{"added", "changed", "removed"} {
		for _, name := range files.strings(change) {
			if quoted := strconv.Quote(name); quoted != `"`+name+`"` {
				name = quoted // The name may have line ends or other control characters.
			}
			c.printf("  %-7s %s", change, name)
			unlisted--
		}
	}
	if unlisted > 0 {
		c.printf("  and %d more", unlisted)
	}
}
