package upload

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/gitignore"
)

// PrepareApp makes the upload a version of an app, and checks its limits.
func (u *Upload) PrepareApp(ctx context.Context, app *AppFile) (size archive.Size, err error) {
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
			"exclude), or raise maxbytes in [app:%s]", u.Name, ops.FormatShortSize(float64(size.Bytes)),
			ops.FormatShortSize(float64(header.MaxBytes)), header.Name)
	}
	u.Subject, u.route = header.Name, "/ops/apps/"
	return size, nil
}

func (u *Upload) readAppFolder(ctx context.Context, app *AppFile) (archive.Size, error) {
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

// ReadAppFile returns the app file of the upload. Any files in paths replace the supvisors.conf of the folder or the
// archive.
func (u *Upload) ReadAppFile(ctx context.Context, paths []string) (*AppFile, error) {
	if u.folder != "" {
		return ReadAppFile(paths, u.folder)
	}
	if err := u.Spool(); err != nil {
		return nil, err
	}
	found, err := archive.Inspect(ctx, u.file, config.AppFile, config.MaxAppFileBytes+1)
	app := &AppFile{file: archive.File{Mode: found.Mode, Modified: found.Modified}}
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %w", u.Name, err)
	case paths != nil:
		app, err = ReadAppFile(paths, "")
	case found.Content == nil:
		return nil, fmt.Errorf("%s has no file %s at its top: add it, or name one with -f; "+
			"for a [release:NAME], write deploy NAME ARCHIVE", u.Name, config.AppFile)
	default:
		app.MergedApp, err = config.MergeAppLayers([]config.AppLayer{{Path: u.Name + "/" + found.Path, Text: found.Content}})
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
