package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/cluster/sticky"
)

// An Aside is data that has been replaced. The daemon never deletes it.
type Aside struct {
	// Paths has one folder for each file system of the data.
	Paths []string `json:"paths"`
	// Successor is the ID of the claim that has replaced the data.
	Successor string `json:"successor,omitempty"`
	// HasOwnWrites is true if the data has writes that its successor lacks.
	HasOwnWrites bool `json:"own_writes,omitempty"`
	// Lacks lists the shared paths whose files have stayed in the live data, because the successor did not cover them.
	Lacks []string `json:"lacks,omitempty"`
}

// asideLayout is the time layout with which the name of an Aside's folders begins.
const asideLayout = "set-aside-20060102T150405Z"

// Folder returns the name that all of the Paths have.
func (a Aside) Folder() string { return filepath.Base(cmp.Or(a.Paths...)) }

// Time returns when the data was set aside.
func (a Aside) Time() time.Time {
	name := a.Folder()
	at, _ := time.Parse(asideLayout, name[:min(len(name), len(asideLayout))]) // The daemon has written the name.
	return at
}

// Locate returns the data folders of the Aside. live has the app's present folders, whose names may have several elements.
func (a Aside) Locate(live Folders) Folders {
	found := Folders{}
	for _, path := range a.Paths {
		names := append(slices.Collect(maps.Keys(live)), Shared)
		entries, _ := os.ReadDir(filepath.Join(path, "state")) // Most apps have no state directory.
		for _, e := range entries {
			name := "state/" + e.Name()
			if !slices.ContainsFunc(names, func(known string) bool { return strings.HasPrefix(known, name+"/") }) {
				names = append(names, name)
			}
		}
		for _, name := range names {
			if _, err := os.Lstat(filepath.Join(path, name)); err == nil {
				found[name] = filepath.Join(path, name)
			}
		}
	}
	return found
}

// Exists reports whether the user has yet to remove the data.
func (a Aside) Exists() bool {
	return slices.ContainsFunc(a.Paths, func(path string) bool {
		_, err := os.Lstat(path)
		return !errors.Is(err, fs.ErrNotExist)
	})
}

// HoldsOwnWrites is like HasOwnWrites, but false if no file is left.
func (a Aside) HoldsOwnWrites() bool { return a.HasOwnWrites && a.Locate(nil).HasFiles() }

// SetAside empties the app's folders, and clears Mark.Live. The app must not run. If another node has the data now, a
// copy of the settings files stays in the shared folder; see keepSettings. sharedItems is the app's shared option, or
// nil if the node has not loaded the app. usedByOthers names the folders that programs outside the app also use.
// SetAside skips these folders, unless this node must install staged data.
func (d *Dir) SetAside(hasOwnWrites bool, sharedItems, usedByOthers []string) error {
	unlock := d.lockWithReserve()
	defer unlock()
	r := d.Record()
	found, err := r.Folders.ReadClaim()
	switch {
	case err != nil:
		return err
	case r.Mark.Live.Is(r.Mark.Known), r.IsInstalling:
		return nil
	case found.Is(r.Mark.Known): // The data node uses the same folder, over a network file system.
		return d.update(func(r *Record) { r.Mark.Live, r.Clearing = sticky.Claim{}, "" })
	}
	folders := maps.Clone(r.Folders)
	if !d.mustInstall() {
		maps.DeleteFunc(folders, func(name, _ string) bool { return slices.Contains(usedByOthers, name) })
	}
	if r.Clearing == "" && !folders.isEmpty() {
		if err := d.beginClearing(folders, hasOwnWrites); err != nil {
			return err
		}
		r = d.Record()
	}
	if r.Clearing != "" {
		err = d.forEachPlace(folders, func(p place) error {
			names, err := listData(p.data)
			return errors.Join(err, d.moveAside(p, r.Clearing, names))
		})
	}
	if err == nil && r.Clearing != "" && !d.mustInstall() {
		err = d.keepSettings(r.Clearing, slices.Concat(sharedItems, r.SharedItems))
	}
	if err != nil {
		return err
	}
	r.Folders.removeClaim()
	return d.update(func(r *Record) { r.Mark.Live, r.Clearing = sticky.Claim{}, "" })
}

func (d *Dir) beginClearing(folders Folders, hasOwnWrites bool) error {
	r := d.Record()
	name := fmt.Sprintf("%s-%d", time.Now().UTC().Format(asideLayout), r.Mark.Known.Generation)
	aside := Aside{Successor: r.Mark.Known.ID, HasOwnWrites: hasOwnWrites}
	if d.mustInstall() {
		aside.Lacks = r.listKeptItems()
	}
	err := d.forEachPlace(folders, func(p place) error {
		if path := filepath.Join(p.work.Name(), name); !slices.Contains(aside.Paths, path) {
			aside.Paths = append(aside.Paths, path)
		}
		return nil
	})
	if err != nil {
		return err
	}
	kept := slices.DeleteFunc(slices.Clone(r.Asides), func(a Aside) bool { return !a.Exists() })
	return d.update(func(r *Record) { r.Clearing, r.Asides = name, append(kept, aside) })
}

// moveAside moves entries of a data folder into a subfolder of its work folder.
func (d *Dir) moveAside(p place, folder string, names []string) error {
	aside, err := makePrivate(p.work, folder+"/"+p.name)
	if err != nil {
		return err
	}
	defer aside.Close()
	// Keep the state directory's mode on the set-aside folder, because a restore takes the mode from there. The parent
	// folder still keeps other users out.
	if info, err := p.data.Stat(); err == nil && p.name != Shared {
		_ = aside.Chmod(0o700 | info.Mode()&0o055) // After an error, a restore only makes the folder more private.
	}
	return d.moveEntries(p.data, aside, names)
}

func (d *Dir) moveEntries(from, to *os.File, names []string) error {
	for _, name := range names {
		if err := moveEntry(from, to, name); err != nil {
			return err
		}
		d.store.afterStep()
	}
	return errors.Join(to.Sync(), from.Sync())
}

// isEmpty reports whether the data certainly consists of nothing but folders.
func (f Folders) isEmpty() bool { return !f.search(func(*os.File, string) bool { return true }) }

// HasWritesAfter reports whether a file may have changed after a time. SQLite's index does not count, because readers
// write it too.
func (f Folders) HasWritesAfter(t time.Time) bool {
	return f.search(func(parent *os.File, name string) bool {
		var stat unix.Stat_t
		err := unix.Fstatat(fd(parent), name, &stat, unix.AT_SYMLINK_NOFOLLOW)
		return err != nil || time.Unix(stat.Ctim.Unix()).After(t) && !strings.HasSuffix(name, "-shm")
	})
}
