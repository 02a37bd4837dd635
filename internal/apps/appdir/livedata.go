package appdir

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/apps/archive"
)

// UnsharedFolder is a folder in an app's path. It gets the written files of removed versions, and live data whose
// shared place already has different content. The daemon never removes anything from this folder.
const UnsharedFolder = "unshared"

// liveData finds and moves live data: the files in the folder of a version that differ from that version's archive.
// In its methods, an item is an element of the shared option, and a name is an item without the final slash.
type liveData struct {
	dir Dir
	// sources lists the folders from which the app runs, beginning with that of the version in use.
	sources []string
	// shipped describes the archive from which a folder was unpacked.
	shipped func(folder string) archive.Index
}

// newLiveData returns a liveData that can examine the given items.
func newLiveData(ctx context.Context, dir Dir, items []string, sources ...string) *liveData {
	indexes := map[string]archive.Index{}
	shipped := func(folder string) archive.Index {
		if _, isRead := indexes[folder]; !isRead {
			indexes[folder] = dir.indexLater(ctx, folder, func(name string) bool {
				isPrefix := func(item string) bool { return strings.HasPrefix(name, path.Clean(item)) }
				return slices.ContainsFunc(items, isPrefix)
			})()
		}
		return indexes[folder]
	}
	return &liveData{dir: dir, sources: sources, shipped: shipped}
}

// isLive reports whether a name in the folder of a version was created or changed after the unpacking.
func (l *liveData) isLive(folder, name string) bool { return l.differs(folder, name, folder) }

// differs reports whether folder/name has content other than that in the archive of versionFolder.
func (l *liveData) differs(folder, name, versionFolder string) bool {
	own := path.Join(folder, name)
	if !l.dir.hasOwn(own) || !l.dir.HasContent(own) {
		return false
	}
	return slices.ContainsFunc(append(l.dir.companionsOf(own), ""), func(suffix string) bool {
		return !l.shipped(versionFolder).Matches(l.dir.root, folder, name+suffix)
	})
}

// findLive returns name if it is live. For a folder whose parts are shared already, it returns the other live parts.
func (l *liveData) findLive(folder, name string) (names []string) {
	if !l.isLive(folder, name) {
		return nil
	}
	if !l.dir.hasSharedLink(folder, name) {
		return []string{name}
	}
	for _, e := range l.dir.entriesOf(path.Join(folder, name)) {
		names = append(names, l.findLive(folder, path.Join(name, e.Name()))...)
	}
	slices.Sort(names) // A database must precede its companions, which move with it.
	return names
}

// plan returns the moves that would bring the live data of the items to their shared places, even to occupied ones.
func (l *liveData) plan(items ...string) (moves []dataMove) {
	for _, item := range items {
		for _, folder := range l.sources {
			for _, name := range l.findLive(folder, path.Clean(item)) {
				moves = append(moves, dataMove{From: path.Join(folder, name), To: path.Join(sharedFolder, name)})
			}
		}
	}
	return moves
}

// stage readies an added item in the folder of a new version for prepare and prepare_once. If live data is going to
// move, these commands reach it through a link. Otherwise they work on the version's own copy. That copy does not seed
// the shared place yet, because the running app may still write, and the deploy may fail.
func (l *liveData) stage(folder, item string) error {
	own, shared := path.Join(folder, item), path.Join(sharedFolder, item)
	for _, source := range l.sources {
		for _, name := range l.findLive(source, path.Clean(item)) {
			if !l.dir.HasContent(path.Join(sharedFolder, name)) {
				if err := l.holdSeeds(folder, item); err != nil {
					return err
				}
				return l.dir.replaceByLink(own, path.Join(l.dir.Path, source, item))
			}
		}
	}
	isLinked := func(folder string) bool { return l.dir.crossesLink(path.Join(folder, item)) }
	switch {
	case l.dir.HasContent(shared):
		if err := l.holdSeeds(folder, item); err != nil {
			return err
		}
		return l.dir.linkShared(folder, item)
	case l.dir.mountOf(own) != l.dir.mountOf(shared), isLinked(folder), isLinked(l.sources[0]):
		return l.dir.linkShared(folder, item)
	case strings.HasSuffix(item, "/"):
		return errors.Join(l.dir.makeFolder(own), l.dir.makeFolder(shared))
	}
	return errors.Join(l.dir.makeFolder(path.Dir(own)), l.dir.makeFolder(path.Dir(shared)))
}

// moveToShared moves the live data of an item. The app must be stopped.
func (l *liveData) moveToShared(item string) error {
	for _, m := range l.plan(item) {
		switch {
		case !l.dir.hasOwn(m.From): // The file has moved with its database.
		case l.dir.HasContent(m.To):
			if err := l.setAside(m.From); err != nil {
				return err
			}
		default:
			if err := m.run(l.dir); err != nil {
				return err
			}
			l.dir.report(fmt.Sprintf("moved %s to %s", m.From, m.To))
		}
	}
	return nil
}

// link replaces an item in the folder of a version by a link to its shared place. It reports whether the version's
// own copy has seeded that place.
func (l *liveData) link(folder, item string) (hasSeeded bool, err error) {
	for parent := path.Dir(path.Clean(item)); parent != "."; parent = path.Dir(parent) {
		if l.dir.linksTo(path.Join(folder, parent), path.Join(sharedFolder, parent)) {
			return false, nil // A later version has shared the whole parent, so the item is the shared data itself.
		}
	}
	own, shared := path.Join(folder, item), path.Join(sharedFolder, item)
	switch target, _ := l.dir.root.Readlink(own); {
	case target == path.Join(l.dir.Path, shared):
		return false, nil
	case l.dir.hasOwn(own) && l.dir.HasContent(own) && !l.dir.HasContent(shared):
		return true, dataMove{From: own, To: shared}.run(l.dir)
	case len(l.findLive(folder, path.Clean(item))) > 0:
		if err := l.setAside(own); err != nil {
			return false, err
		}
	}
	return false, l.dir.linkShared(folder, item)
}

// planSetAside returns the move of a path to a free place in UnsharedFolder.
func (l *liveData) planSetAside(own string) (dataMove, error) {
	place := path.Join(UnsharedFolder, strings.TrimPrefix(own, VersionsFolder+"/"))
	m := dataMove{From: own, To: l.dir.findFreeName(place)}
	if l.dir.HasContent(m.To) {
		return m, m.explain(l.dir, errors.New("a link or a file is in the way"))
	}
	return m, nil
}

// setAside moves a path of a version to UnsharedFolder, where it outlives that version.
func (l *liveData) setAside(own string) error {
	m, err := l.planSetAside(own)
	if err != nil {
		return err
	}
	if err := m.run(l.dir); err != nil {
		return err
	}
	l.dir.report(fmt.Sprintf("warning: %s is not the copy in %s/, which the app uses; it is kept as %s/%s", own,
		sharedFolder, l.dir.Path, m.To))
	return nil
}

// indexLater returns a function that reads the wanted entries of a version's archive at its first call. Without the
// archive, the index is empty, so that no file counts as shipped, which loses nothing.
func (d Dir) indexLater(ctx context.Context, folder string, isWanted func(name string) bool) func() archive.Index {
	return sync.OnceValue(func() (index archive.Index) {
		file, err := os.Open(d.Records.ArchivePath(NumberOf(folder)))
		if err != nil {
			return index
		}
		defer file.Close()
		// The size was checked before the unpacking.
		if contents, err := archive.Open(ctx, file, math.MaxInt64/2); err == nil {
			index, _ = contents.Index(ctx, isWanted)
		}
		return index
	})
}
