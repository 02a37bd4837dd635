package dns

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/supvisors/supvisors/internal/cluster/discovery/render"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// write renders a template and replaces its target file if the content has changed. If the check command fails,
// the previous file is restored.
func (t *Templates) write(ctx context.Context, tmpl *render.Template) (err error) {
	text, services, err := tmpl.TextWithLookups(ctx, t.deps.NodeName, t.renderedServices)
	t.applied.forget(func(name string) bool { return name == tmpl.Name })
	if err != nil {
		return err
	}
	defer func() {
		if err == nil {
			t.applied.record(tmpl.Name, tmpl.Target, text)
			t.generated.Store(tmpl.Target, generatedText{app: tmpl.App.Name, sum: sha256.Sum256(text)})
		}
	}()
	file, err := findTarget(tmpl.Target)
	if err != nil {
		return err
	}
	isSame := file.info != nil && bytes.Equal(file.text, text)
	if file.info != nil && !isSame && t.mustKeep(tmpl.Target, services) {
		return errTargetRetained
	}
	t.owned.Store(tmpl.Target, true)
	if isSame {
		return nil
	}
	if err := t.keepForeignContent(tmpl.App.Name, tmpl.Target, file); err != nil {
		return err
	}
	defer t.deps.Supervisor.HoldFiles(filepath.Dir(file.path))()
	if tmpl.Check == "" {
		return file.replace(text)
	}
	return file.replaceAndCheck(text, func() error { return t.runCheck(ctx, &tmpl.Template) })
}

// target is the state of a template's output file before the daemon writes it.
type target struct {
	path string      // path has all symlinks resolved.
	info fs.FileInfo // info is nil if the file does not exist.
	text []byte
}

// backupPath returns the path at which the previous file is kept during a check. The name starts with a dot, so
// that the include patterns of programs do not match it.
func (f *target) backupPath() string {
	return filepath.Join(filepath.Dir(f.path), "."+filepath.Base(f.path)+".former")
}

// findTarget reads the output file of a template. If the daemon was killed during a check, it first restores
// the previous file.
func findTarget(path string) (f *target, err error) {
	resolved, err := safepath.Resolve(path, safepath.Read|safepath.Write)
	if err != nil {
		return nil, err
	}
	if _, err := os.Lstat(resolved); err == nil { // A link to a missing file is replaced.
		path = resolved
	}
	f = &target{path: path}
	if safepath.Rename(f.backupPath(), path) == nil {
		// Rename leaves the backup in place if both names are links to one file. If this removal fails,
		// replaceAndCheck reports the error.
		_ = disk.Remove(f.backupPath())
	}
	file, info, err := safepath.OpenRegular(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return f, nil
	case errors.Is(err, safepath.ErrNotRegular):
		return nil, fmt.Errorf("%s is not a regular file", path)
	case err != nil:
		return nil, err
	}
	defer file.Close()
	f.info = info
	f.text, err = io.ReadAll(io.LimitReader(file, render.MaxText+1))
	if len(f.text) > render.MaxText {
		return nil, fmt.Errorf("%s has more than %d MiB, so no template has written it: move it away", path,
			render.MaxText>>20)
	}
	return f, err
}

func (f *target) replace(text []byte) error {
	if f.info == nil {
		return disk.Replace(f.path, text, 0o644)
	}
	return disk.Rewrite(f.path, text, f.info)
}

// replaceAndCheck replaces the file, and restores the previous file if the check fails. It restores the same
// inode where possible, so that file watchers see no change.
func (f *target) replaceAndCheck(text []byte, check func() error) error {
	// Creating the hard link may fail, because some file systems do not support hard links.
	linked := f.info != nil && safepath.Link(f.path, f.backupPath()) == nil
	err := f.replace(text)
	if err == nil {
		err = check()
	}
	switch {
	case err == nil:
	case linked:
		err = errors.Join(err, safepath.Rename(f.backupPath(), f.path))
	case f.info == nil:
		err = errors.Join(err, disk.Remove(f.path))
	default:
		err = errors.Join(err, f.replace(f.text))
	}
	return errors.Join(err, disk.Remove(f.backupPath()))
}
