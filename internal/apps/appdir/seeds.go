package appdir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// This file lets the first version that shares a folder provide the entries that the folder lacks.

// seedsFolder lies in the folder of a version. It holds the uploaded content of newly shared folders until the
// activation, because the live data has to reach the shared folder first.
const seedsFolder = ownPrefix + "seeds"

// holdSeeds moves a version's own copy of an added folder to seedsFolder, before a link takes its place.
func (l *liveData) holdSeeds(folder, item string) error {
	own, held := path.Join(folder, item), path.Join(folder, seedsFolder, item)
	if !l.dir.hasOwnFolder(own) {
		return nil
	}
	if err := l.dropDeleted(folder, path.Clean(item)); err != nil || !l.dir.Exists(own) {
		return err
	}
	return errors.Join(l.dir.makeFolder(path.Dir(held)), l.dir.rename(own, held))
}

// dropDeleted removes the seeds that would bring back an uploaded file which the app has deleted, such as an installer.
func (l *liveData) dropDeleted(folder, name string) (err error) {
	own, source := path.Join(folder, name), l.sources[0]
	if !l.dir.hasOwnFolder(own) {
		if l.shipped(source).HasFile(name) && !l.dir.hasOwn(path.Join(source, name)) {
			return l.dir.removeAll(own)
		}
		return nil
	}
	entries := l.dir.entriesOf(own)
	for _, e := range entries {
		err = errors.Join(err, l.dropDeleted(folder, path.Join(name, e.Name())))
	}
	if err == nil && len(entries) > 0 && l.dir.isEmpty(own) {
		return l.dir.removeAll(own)
	}
	return err
}

// provide moves the entries below from/name that the shared folder lacks into it, and returns their names. It leaves
// out the paths that the version in use shares already.
func (s Switch) provide(from, name string) (provided []string, err error) {
	d, seed, shared := s.Dir, path.Join(from, name), path.Join(sharedFolder, name)
	if !d.hasOwnFolder(seed) || !d.hasOwnFolder(shared) {
		return nil, nil
	}
	// A journal must never be placed beside a database from another source.
	entries := slices.DeleteFunc(d.entriesOf(seed), func(e fs.DirEntry) bool {
		return findCovering(s.From.Shared, path.Join(name, e.Name())) != "" || d.hasRelative(path.Join(shared, e.Name()))
	})
	for _, e := range entries {
		child := path.Join(name, e.Name())
		names, target := []string{child}, path.Join(sharedFolder, child)
		if d.Exists(target) {
			names, err = s.provide(from, child)
		} else {
			err = d.rename(path.Join(from, child), target)
		}
		switch {
		case errors.Is(err, unix.EXDEV), errors.Is(err, fs.ErrPermission):
			d.report(fmt.Sprintf("warning: shared: cannot add %q (%v): copy it from your project to %s/%s",
				child, errors.Unwrap(err), d.Path, sharedFolder))
		case err != nil:
			return provided, err
		default:
			provided = append(provided, names...)
		}
	}
	return provided, nil
}

// hasRelative reports whether a file's counterpart exists: the database for a journal, or a journal for a database.
func (d Dir) hasRelative(name string) bool {
	return len(d.companionsOf(name)) > 0 || slices.ContainsFunc(companionSuffixes, func(suffix string) bool {
		database, isJournal := strings.CutSuffix(name, suffix)
		return isJournal && d.hasOwnFile(database)
	})
}

// provideFirst completes a shared folder that a user has filled before the first deploy of an app, and links it.
func (s Switch) provideFirst(folder, item string) error {
	if _, err := s.provide(folder, path.Clean(item)); err != nil {
		return err
	}
	return s.Dir.linkShared(folder, item)
}

// provideHeld completes the added folders from seedsFolder, and removes that folder.
func (a *Activation) provideHeld(added []string) error {
	seeds := path.Join(a.next(), seedsFolder)
	if !a.Dir.hasOwnFolder(seeds) {
		return nil
	}
	a.provider = a.next()
	for _, item := range added {
		names, err := a.provide(seeds, path.Clean(item))
		a.provided = append(a.provided, names...)
		if err != nil {
			return err
		}
	}
	return a.Dir.removeAll(seeds)
}

// withdrawProvided removes the untouched entries that a failed version has provided, so that a corrected version can
// provide its own.
func (a *Activation) withdrawProvided(ctx context.Context) (err error) {
	names := a.provided
	a.provided = nil
	if !a.UndoesFailure || a.provider != a.From.Folder {
		return nil
	}
	data := newLiveData(ctx, a.Dir, a.From.Shared)
	for _, name := range names {
		shared := path.Join(sharedFolder, name)
		if a.Dir.hasOwn(shared) && !data.differs(sharedFolder, name, a.provider) {
			err = errors.Join(err, a.Dir.removeAll(shared))
		}
	}
	return err
}

// listOccupied returns the paths in an added item that the coming version cannot provide. It names a whole folder if
// that has too many files.
func (s Switch) listOccupied(data *liveData, item string) []string {
	var list func(folder, name string) []string
	list = func(folder, name string) (names []string) {
		location := path.Join(folder, name)
		if !s.Dir.HasContent(location) {
			return nil
		}
		if !s.Dir.hasOwnFolder(location) || findCovering(s.From.Shared, name) != "" {
			return []string{name}
		}
		for _, e := range s.Dir.entriesOf(location) {
			names = append(names, list(folder, path.Join(name, e.Name()))...)
			if len(names) > maxPerFinding {
				return []string{name}
			}
		}
		return names
	}
	occupied := list(sharedFolder, path.Clean(item))
	for _, folder := range data.sources {
		for _, name := range data.findLive(folder, path.Clean(item)) {
			occupied = append(occupied, list(folder, name)...)
		}
	}
	return occupied
}
