package datadir

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
)

// These are names in a work folder.
const incomingName, stagedPrefix = "incoming", "staged-"

func stagedName(c sticky.Claim) string { return stagedPrefix + url.PathEscape(c.ID) }

// A Workspace is a private folder on the file system of an app's shared folder.
type Workspace struct {
	// Path is valid until Close.
	Path  string
	place place
}

// OpenWorkspace returns the app's workspace. The caller must close it.
func (d *Dir) OpenWorkspace() (*Workspace, error) {
	p, err := d.openPlace(Shared, d.Record().Folders[Shared])
	if err != nil {
		return nil, err
	}
	if p.work.Name() == d.home {
		return &Workspace{Path: d.home, place: p}, nil
	}
	return &Workspace{Path: pin(p.work, ""), place: p}, nil
}

// Incoming returns the path at which to receive data for Stage.
func (w *Workspace) Incoming() string { return filepath.Join(w.Path, incomingName) }

// Close removes the incoming data that was not staged.
func (w *Workspace) Close() {
	_ = snapshot.Remove(w.Incoming()) // The next transfer tries again, and reports the error.
	w.place.close()
}

// Stage moves complete and synced folders beside the data folders of the same names, and stores Mark.Staged. A data
// folder without a counterpart will be empty. decide may change the record in the same write, or refuse. added has
// the state directories that join the app's folders with this data.
func (d *Dir) Stage(c sticky.Claim, incoming, added Folders, decide func(*Record) error) error {
	d.changeMu.Lock()
	defer d.changeMu.Unlock()
	next := d.Record()
	if !d.Mark().MayStage(c) {
		return ErrOvertaken
	}
	if d.mustInstall() {
		return errors.New("the data of an earlier move or restore is not in place yet: see supervisorctl doctor")
	}
	next.Folders = maps.Clone(next.Folders)
	maps.Copy(next.Folders, added)
	for name := range incoming {
		if next.Folders[name] == "" {
			return fmt.Errorf("the data has the folder %q, for which the app has no state_directory on %s: "+
				"deploy a version that has it", name, d.store.node)
		}
	}
	next.Mark.Staged, next.IsInstalling, next.BorrowedCopy, next.Uncovered = c, false, 0, nil
	err := d.forEachPlace(next.Folders, func(p place) error { return d.stageFolder(p, stagedName(c), incoming[p.name]) })
	if err == nil {
		err = decide(&next)
	}
	if err == nil {
		err = d.store.save(d.app, next)
	}
	if err == nil {
		d.locked(func() { d.record, d.staged = next, c })
	}
	d.sweep()
	return err
}

// mustInstall reports whether the staged data has won, or is partly in place.
func (d *Dir) mustInstall() bool {
	m := d.Mark()
	return !m.Staged.IsZero() && (m.Staged.Is(m.Known) || d.Record().IsInstalling)
}

func (d *Dir) stageFolder(p place, name, from string) error {
	parent, err := makePrivate(p.work, name)
	if err != nil {
		return err
	}
	defer parent.Close()
	to := pin(p.work, p.nameIn(name))
	if from == "" {
		err = os.Mkdir(to, 0o700)
	} else {
		err = os.Rename(from, to)
	}
	if errors.Is(err, unix.EXDEV) {
		err = copyTree(from, to)
	}
	d.store.afterStep()
	if err != nil {
		return fmt.Errorf("stage the data for %s: %w", p.data.Name(), err)
	}
	return parent.Sync()
}

func (d *Dir) forEachStaged(r Record, visit func(p place, staged *os.File) error) error {
	return d.forEachPlace(r.Folders, func(p place) error {
		staged, err := openAt(p.work, p.nameIn(stagedName(r.Mark.Staged)), unix.O_DIRECTORY)
		if err != nil {
			return err
		}
		defer staged.Close()
		return visit(p, staged)
	})
}

// Install puts the staged data in place, calls adopt, and then makes the data live. SetAside must come first.
func (d *Dir) Install(adopt func()) error {
	d.changeMu.Lock()
	defer d.changeMu.Unlock()
	if !d.mustInstall() {
		return nil
	}
	if err := d.update(func(r *Record) { r.IsInstalling = true }); err != nil {
		return err
	}
	r := d.Record()
	if err := d.giveUpCopies(r); err != nil {
		return err
	}
	err := d.forEachStaged(r, d.installFolder)
	if err == nil {
		err = d.forEachPlace(r.Folders, d.returnUncovered)
	}
	if err == nil {
		adopt()
		err = d.writeClaim(r.Mark.Staged)
	}
	if err == nil {
		err = d.update(func(r *Record) {
			r.Mark.Live, r.Mark.Staged, r.IsInstalling = r.Mark.Staged, sticky.Claim{}, false
			r.CopyTime, r.BorrowedCopy, r.Uncovered = time.Time{}, 0, nil
		})
	}
	d.sweep()
	return err
}

func (d *Dir) installFolder(p place, staged *os.File) error {
	names, err := listData(staged)
	if err != nil {
		return err
	}
	// SetAside leaves empty folders, and a deploy may have created more since.
	taken := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return !exists(p.data, name) || unix.Unlinkat(fd(p.data), name, unix.AT_REMOVEDIR) == nil
	})
	if len(taken) > 0 {
		err = d.moveAside(p, "set-aside-leftovers", taken)
	}
	if err == nil && p.name != Shared && len(names) > 0 {
		err = adoptAccess(staged, p.data)
	}
	if err != nil {
		return err
	}
	return d.moveEntries(staged, p.data, names)
}

// DropStaged deletes the data of an attempt that has not been decided, whose source therefore still has it.
func (d *Dir) DropStaged() error {
	d.changeMu.Lock()
	defer d.changeMu.Unlock()
	if d.mustInstall() {
		return nil
	}
	defer d.sweep()
	return d.update(func(r *Record) { r.Mark.Staged, r.IsInstalling = sticky.Claim{}, false })
}

// sweep removes the staged data that the record does not name. What it cannot remove waits for the next call.
func (d *Dir) sweep() {
	r := d.Record()
	_ = d.forEachPlace(r.Folders, func(p place) error {
		names, _ := listData(p.work)
		for _, name := range names {
			if strings.HasPrefix(name, stagedPrefix) && name != stagedName(r.Mark.Staged) {
				_ = snapshot.Remove(pin(p.work, name))
			}
		}
		return nil
	})
}

// RemoveLeftovers removes what the transfers of a killed daemon have left. No transfer may run.
func (d *Dir) RemoveLeftovers() {
	d.changeMu.Lock()
	defer d.changeMu.Unlock()
	if _, err := os.Stat(d.home); err != nil {
		return
	}
	for _, path := range []string{d.IncomingCopy(), d.IncomingSnapshot(), d.droppedSnapshot()} {
		_ = snapshot.Remove(path) // The next transfer tries again, and reports the error.
	}
	if _, err := os.Stat(d.Record().Folders[Shared]); err != nil {
		return
	}
	if w, err := d.OpenWorkspace(); err == nil {
		w.Close()
	}
}
