package appdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/disk"
)

// moveFile is the state file that holds the dataMove in progress, so that the daemon can finish it after a crash.
const moveFile = "move.json"

// A dataMove renames a file or folder and leaves a link in its place. Both names are relative to the app's path.
type dataMove struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// run carries out the move, and records it in moveFile meanwhile.
func (m dataMove) run(dir Dir) error {
	if err := m.check(dir); err != nil {
		return err
	}
	if err := dir.makeFolder(path.Dir(m.To)); err != nil {
		return err
	}
	if err := dir.changed(dir.Records.write(moveFile, m)); err != nil {
		return err
	}
	return m.finish(dir)
}

// check returns an error if the move is bound to fail, or would join the files of two databases.
func (m dataMove) check(dir Dir) error {
	if err := m.checkMounts(dir); err != nil {
		return err
	}
	if found := dir.companionsOf(m.To); len(found) > 0 {
		return m.explain(dir, fmt.Errorf("%s%s already exists at the destination, "+
			"and belongs to another database", m.To, found[0]))
	}
	return nil
}

func (m dataMove) checkMounts(dir Dir) error {
	if dir.mountOf(m.From) != dir.mountOf(m.To) {
		return m.explain(dir, errors.New("they are on different file systems"))
	}
	return nil
}

func (m dataMove) explain(dir Dir, err error) error {
	return fmt.Errorf("shared: cannot move %s/%s to %s: %w; stop the app, move the data by hand, and deploy again",
		dir.Path, m.From, m.To, err)
}

// finish carries out the steps that are still missing. If the data cannot move, it stays whole in its old place.
func (m dataMove) finish(dir Dir) error {
	if dir.hasOwn(m.From) && !dir.HasContent(m.To) {
		if err := m.rename(dir); err != nil {
			undoErr := dir.renameCompanions(m.To, m.From)
			if undoErr == nil {
				undoErr = disk.Remove(dir.Records.path(moveFile))
			}
			return m.explain(dir, errors.Join(err, undoErr))
		}
	}
	if err := dir.linkIfMissing(m.From, m.To); err != nil {
		return m.explain(dir, err)
	}
	if err := m.sync(dir); err != nil {
		return err
	}
	return disk.Remove(dir.Records.path(moveFile))
}

// sync makes the move durable. For a single file, it does not wait for the whole file system, because the app may be
// paused for a snapshot that has just written much data.
func (m dataMove) sync(dir Dir) error {
	file, err := dir.root.OpenFile(m.To, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return dir.sync(unix.Syncfs)
	}
	defer file.Close()
	if _, isSingle := dir.describeSave(m.To); !isSingle {
		return dir.sync(unix.Syncfs)
	}
	err = errors.Join(file.Sync(), dir.syncFolder(path.Dir(m.From)))
	for name := m.To; name != path.Dir(name); name = path.Dir(name) {
		err = errors.Join(err, dir.syncFolder(path.Dir(name)))
	}
	return err
}

func (m dataMove) rename(dir Dir) error {
	if dir.isEmpty(m.To) {
		if err := dir.changed(dir.root.Remove(m.To)); err != nil {
			return err
		}
	}
	if err := dir.renameCompanions(m.From, m.To); err != nil {
		return err
	}
	return dir.rename(m.From, m.To)
}

// FinishMove completes the move that a crash has interrupted, if there is one. It must precede the start of the app,
// which would otherwise find its data missing.
func (d Dir) FinishMove() error {
	var m dataMove
	switch err := d.Records.read(moveFile, &m); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return fmt.Errorf("cannot read %s: %w; check the app's shared files, and remove that file",
			d.Records.path(moveFile), err)
	}
	return m.finish(d)
}

// companionsOf returns each suffix in companionSuffixes for which the file name+suffix exists.
func (d Dir) companionsOf(name string) []string {
	return slices.DeleteFunc(slices.Clone(companionSuffixes), func(suffix string) bool {
		info, err := d.root.Lstat(name + suffix)
		return err != nil || !info.Mode().IsRegular()
	})
}

func (d Dir) renameCompanions(from, to string) error {
	for _, suffix := range d.companionsOf(from) {
		if err := d.rename(from+suffix, to+suffix); err != nil {
			return err
		}
	}
	return nil
}
