package dns

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/supvisors/supvisors/internal/lib/disk"
)

// missingSuffix marks an empty backup file which records that the target file did not exist.
const missingSuffix = ".missing"

// savedPath returns the path in folder at which the backup of a template's target file is stored.
func savedPath(target, folder string) string {
	return filepath.Join(folder, fmt.Sprintf("%x", sha256.Sum256([]byte(target))))
}

// SaveTarget implements deploy.Templates.
func (t *Templates) SaveTarget(target, folder string) error {
	saved := savedPath(target, folder)
	for _, path := range []string{saved, saved + missingSuffix} {
		if _, err := os.Stat(path); err == nil {
			return nil
		}
	}
	file, err := findTarget(target)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	if file.info == nil {
		saved += missingSuffix
	}
	return disk.Replace(saved, file.text, 0o600)
}

// restoreTarget rolls a target file back to the state that SaveTarget backed up. It does nothing if there is no
// backup.
func (t *Templates) restoreTarget(target, folder string) error {
	if app := t.generated.Get(target).app; app != "" {
		file, err := findTarget(target)
		if err == nil {
			err = t.keepForeignContent(app, target, file)
		}
		if err != nil {
			return err
		}
	}
	saved := savedPath(target, folder)
	if _, err := os.Stat(saved + missingSuffix); err == nil {
		return disk.Remove(target)
	}
	text, err := os.ReadFile(saved)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	file, err := findTarget(target)
	if err != nil {
		return err
	}
	return file.replace(text)
}

// Write implements deploy.Templates.
func (t *Templates) Write(ctx context.Context, restore []string, folder string) (map[string]error, error) {
	// The timeout allows for two rounds of rendering, because the writer goroutine may first have to finish a
	// round that is in progress.
	round := updateTimeout(len(t.deps.Supervisor.Loaded().Templates) + len(restore))
	ctx, cancel := context.WithTimeoutCause(ctx, 2*round+checkTimeout, errDiskHangs)
	defer cancel()
	var failed map[string]error
	var restoreErr error
	write := func(work context.Context) {
		for _, target := range restore {
			restoreErr = errors.Join(restoreErr, t.restoreTarget(target, folder))
		}
		failed = t.update(work)
		restoreErr = errors.Join(restoreErr, work.Err())
	}
	if err := t.runOnWriter(ctx, write); err != nil {
		return nil, err
	}
	return failed, restoreErr
}

var errDiskHangs = errors.New("the templates were not written in time: a disk does not respond")
