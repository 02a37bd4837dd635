package dns

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/supvisors/supvisors/internal/discovery/render"
	"github.com/supvisors/supvisors/internal/safepath"
	"github.com/supvisors/supvisors/internal/state/disk"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// checkLimit is how long the check of a template may take.
const checkLimit = 10 * time.Second

// write gives the target of a template its text, if it has another one and the check agrees.
func (t *templates) write(ctx context.Context, of *render.Template) (err error) {
	text, services, err := of.TextWithLookups(ctx, t.base.NodeName(), t.written)
	t.applied.forget(func(name string) bool { return name == of.Name })
	if err != nil {
		return err
	}
	defer func() {
		if err == nil {
			t.applied.record(of.Name, of.Target, text)
		}
	}()
	file, err := findTarget(of.Target)
	if err != nil {
		return err
	}
	isSame := file.info != nil && bytes.Equal(file.text, text)
	if file.info != nil && !isSame && t.mustKeep(of.Target, services) {
		return errKept
	}
	t.owned[of.Target] = true
	if isSame {
		return nil
	}
	defer t.base.Supervisor.HoldFiles(filepath.Dir(file.path))()
	if of.Check == "" {
		return file.replace(text)
	}
	return file.try(text, func() error {
		err := t.base.Children.RunOnce(ctx, child.Once{
			Section: "template:" + of.Name,
			Option:  "check",
			Line:    of.Check,
			Limit:   checkLimit,
		})
		if err != nil {
			return fmt.Errorf("check: %w", err)
		}
		return nil
	})
}

// target is a file as it was found.
type target struct {
	path string      // without links
	info fs.FileInfo // nil if there is no file
	text []byte
}

// former names the file that is kept during a check. The patterns by which programs include files leave out names with a dot in front.
func (f *target) former() string {
	return filepath.Join(filepath.Dir(f.path), "."+filepath.Base(f.path)+".former")
}

// findTarget reads a target. If a daemon was killed during a check, the former file comes back first.
func findTarget(path string) (f *target, err error) {
	resolved, err := safepath.Resolve(path, safepath.Read|safepath.Write)
	if err != nil {
		return nil, err
	}
	if _, err := os.Lstat(resolved); err == nil { // A link to a missing file is replaced.
		path = resolved
	}
	f = &target{path: path}
	if safepath.Rename(f.former(), path) == nil {
		_ = disk.Remove(f.former()) // it stays if both are one file; try reports an error
	}
	file, info, err := safepath.OpenRegular(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return f, nil
	case errors.Is(err, safepath.ErrNotRegular):
		return nil, fmt.Errorf("%s is no regular file", path)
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

// try replaces the file, and brings the former one back if the check fails. That is the very same file, so that no watcher takes it for a change.
func (f *target) try(text []byte, check func() error) error {
	linked := f.info != nil && safepath.Link(f.path, f.former()) == nil // some file systems have no links
	err := f.replace(text)
	if err == nil {
		err = check()
	}
	switch {
	case err == nil:
	case linked:
		err = errors.Join(err, safepath.Rename(f.former(), f.path))
	case f.info == nil:
		err = errors.Join(err, disk.Remove(f.path))
	default:
		err = errors.Join(err, f.replace(f.text))
	}
	return errors.Join(err, disk.Remove(f.former()))
}
