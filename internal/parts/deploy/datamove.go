package deploy

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/state/disk"
)

// moveFile is the state file that holds the dataMove in progress, so that the daemon can finish it after a crash.
const moveFile = "move.json"

// companionSuffixes name the files that SQLite keeps beside a database. Without them, the database loses transactions
// or is corrupt. SQLite resolves a link to the database before it looks for them, so they need no links of their own.
var companionSuffixes = []string{"-wal", "-shm", "-journal"}

// A dataMove renames a file or folder and leaves a link in its place. Both names are relative to the app's path.
type dataMove struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// run carries out the move, and records it in the file journal meanwhile.
func (m dataMove) run(dir releaseDir, journal string) error {
	if err := m.check(dir); err != nil {
		return err
	}
	if err := dir.makeFolder(path.Dir(m.To)); err != nil {
		return err
	}
	data, err := json.Marshal(m)
	if err == nil {
		err = disk.Replace(journal, data, 0o600)
	}
	if err != nil {
		return err
	}
	return m.finish(dir, journal)
}

// check returns an error if the move is bound to fail, or would join the files of two databases.
func (m dataMove) check(dir releaseDir) error {
	if err := m.checkMounts(dir); err != nil {
		return err
	}
	if found := dir.companionsOf(m.To); len(found) > 0 {
		return m.explain(dir, fmt.Errorf("%s%s already exists at the destination, "+
			"and belongs to another database", m.To, found[0]))
	}
	return nil
}

func (m dataMove) checkMounts(dir releaseDir) error {
	if dir.mountOf(m.From) != dir.mountOf(m.To) {
		return m.explain(dir, errors.New("they are on different file systems"))
	}
	return nil
}

func (m dataMove) explain(dir releaseDir, err error) error {
	return fmt.Errorf("shared: cannot move %s/%s to %s: %w; stop the app, move the data by hand, and deploy again",
		dir.Path, m.From, m.To, err)
}

// finish carries out the steps that are still missing. If the data cannot move, it stays whole in its old place.
func (m dataMove) finish(dir releaseDir, journal string) error {
	if dir.hasOwn(m.From) && !dir.hasContent(m.To) {
		if err := m.rename(dir); err != nil {
			undoErr := dir.renameCompanions(m.To, m.From)
			if undoErr == nil {
				undoErr = disk.Remove(journal)
			}
			return m.explain(dir, errors.Join(err, undoErr))
		}
	}
	if err := dir.linkIfMissing(m.From, m.To); err != nil {
		return m.explain(dir, err)
	}
	if err := dir.sync(unix.Syncfs); err != nil {
		return err
	}
	return disk.Remove(journal)
}

func (m dataMove) rename(dir releaseDir) error {
	if dir.isEmpty(m.To) {
		if err := dir.Remove(m.To); err != nil {
			return err
		}
	}
	if err := dir.renameCompanions(m.From, m.To); err != nil {
		return err
	}
	return dir.Rename(m.From, m.To)
}

// finishInterruptedMove completes the move that a crash has interrupted, if there is one. It must precede the start of
// the app, which would otherwise find its data missing.
func (a *apps) finishInterruptedMove(name string) error {
	journal := a.path(name, moveFile)
	data, err := os.ReadFile(journal)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var m dataMove
	if err == nil {
		err = json.Unmarshal(data, &m)
	}
	if err != nil {
		return fmt.Errorf("cannot read %s: %w; check the app's shared files, and remove that file", journal, err)
	}
	return a.inRecordedPath(name, func(dir releaseDir) error {
		if app, isHere := a.deps.Config.App(name); isHere {
			dir.UID, dir.GID = app.UID, app.GID
		}
		return m.finish(dir, journal)
	})
}

// companionsOf returns each suffix in companionSuffixes for which the file name+suffix exists.
func (d releaseDir) companionsOf(name string) []string {
	return slices.DeleteFunc(slices.Clone(companionSuffixes), func(suffix string) bool {
		info, err := d.Lstat(name + suffix)
		return err != nil || !info.Mode().IsRegular()
	})
}

func (d releaseDir) renameCompanions(from, to string) error {
	for _, suffix := range d.companionsOf(from) {
		if err := d.Rename(from+suffix, to+suffix); err != nil {
			return err
		}
	}
	return nil
}
