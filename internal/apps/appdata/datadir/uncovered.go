package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// A restore replaces only the paths that its source contains. It first sets all live data aside, and then moves the
// other paths (Record.Uncovered) back. Those paths never pass through the staged data, because staged data may be
// deleted.

// journalSuffixes end the names of the files that belong to a SQLite database.
var journalSuffixes = []string{"-wal", "-shm", "-journal"}

// TrimJournalSuffix returns the name of the database to which a journal of SQLite belongs. Other names are unchanged.
func TrimJournalSuffix(name string) string {
	for _, suffix := range journalSuffixes {
		name = strings.TrimSuffix(name, suffix)
	}
	return name
}

// listKeptItems returns the shared paths that the restore will move back after it has set the live data aside.
func (r Record) listKeptItems() (items []string) {
	for _, path := range r.Uncovered {
		item, isShared := strings.CutPrefix(path, Shared+"/")
		if _, err := os.Lstat(filepath.Join(r.Folders[Shared], item)); err == nil && isShared && !strings.HasSuffix(item, "/") {
			items = append(items, item)
		}
	}
	return items
}

// returnUncovered moves the uncovered paths of a data folder back into it. It can be repeated after a crash.
func (d *Dir) returnUncovered(p place) error {
	r := d.Record()
	i := slices.IndexFunc(r.Asides, func(a Aside) bool { return a.Successor == r.Mark.Staged.ID })
	if i < 0 || len(r.Uncovered) == 0 {
		return nil
	}
	folder := r.Asides[i].Folder() + "/" + p.name
	aside, err := openAt(p.work, folder, unix.O_DIRECTORY)
	if err != nil {
		return ignoreMissing(err)
	}
	defer aside.Close()
	if slices.Contains(r.Uncovered, p.name) {
		names, err := listData(aside)
		return errors.Join(err, d.moveEntries(aside, p.data, names), unix.Unlinkat(fd(p.work), folder, unix.AT_REMOVEDIR))
	}
	for _, path := range r.Uncovered {
		if rest, isInside := strings.CutPrefix(path, p.name+"/"); isInside {
			err = errors.Join(err, d.returnPath(aside, p.data, rest))
		}
	}
	return err
}

// returnPath moves a path back with its SQLite journals, unless the destination has content. If the path ends with a
// slash, returnPath only creates the folders. It does not follow symbolic links.
func (d *Dir) returnPath(from, to *os.File, path string) error {
	name, rest, isParent := strings.Cut(path, "/")
	info, err := os.Lstat(pin(from, name))
	if name == "" || err != nil || isParent && !info.IsDir() {
		return ignoreMissing(err)
	}
	_ = unix.Unlinkat(fd(to), name, unix.AT_REMOVEDIR) // This fails unless the folder is empty.
	isFree := !exists(to, name)
	switch {
	case !isParent && !isFree:
		return nil
	case !isParent:
		var journals []string
		for _, suffix := range journalSuffixes {
			if !info.IsDir() && exists(from, name+suffix) {
				journals = append(journals, name+suffix)
			}
		}
		return d.moveEntries(from, to, append(journals, name))
	case isFree:
		if err := errors.Join(unix.Mkdirat(fd(to), name, 0o700), to.Sync()); err != nil {
			return err
		}
	}
	target, err := openAt(to, name, unix.O_DIRECTORY)
	if errors.Is(err, unix.ENOTDIR) { // The restored data has a file or a link there.
		return nil
	} else if err != nil {
		return err
	}
	defer target.Close()
	source, err := openAt(from, name, unix.O_DIRECTORY)
	if err != nil {
		return err
	}
	defer source.Close()
	if isFree {
		err = copyAccess(info, target)
	}
	return errors.Join(err, d.returnPath(source, target, rest))
}
