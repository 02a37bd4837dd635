package appdir

import (
	"context"
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/safepath"
)

// Outside has the absolute paths of what an app has written outside its data, and has not declared disposable.
type Outside struct {
	Databases []string
	// Others has the remaining files, or the folders that hold them.
	Others []string
}

// FindOutside searches the app's path beside the folders that the daemon manages, and the places to which the links in
// the app's data lead. stateParent holds the state directories. s.Dir.App must not be nil.
func (s Switch) FindOutside(ctx context.Context, stateParent string) (Outside, error) {
	d := s.Dir
	c, err := classifier{}.withDisposable(d.App.Disposable)
	if err != nil {
		return Outside{}, err
	}
	top := resolve(d.Path)
	search := outsideSearch{databases: c.databases, others: c.disposal, users: append([]int{d.UID}, d.App.Users...)}
	if d.UID < 0 {
		search.users[0] = os.Geteuid()
	}
	data := []string{resolve(path.Join(top, sharedFolder))}
	for _, folder := range d.App.StateDirectories {
		data = append(data, resolve(path.Join(stateParent, folder.Name)))
	}
	search.covered = slices.Concat(data, d.TemplateTargets)
	for _, folder := range s.sources() {
		search.covered = append(search.covered, resolve(path.Join(top, folder)))
	}
	for _, folder := range data {
		err = errors.Join(err, search.walk(ctx, folder, ".", ""))
	}
	managed := append(d.homesInside(false), CurrentLink, VersionsFolder, UnsharedFolder, heldFolder, config.AppLogsFolder)
	for _, e := range d.entriesOf(".") {
		if place := path.Join(top, e.Name()); !slices.Contains(managed, e.Name()) {
			err = errors.Join(err, search.follow(ctx, place, e.Name(), 0))
		}
	}
	// The daemon keeps hidden files of its own in the app's path.
	isHidden := func(place string) bool { return strings.HasPrefix(place, top+"/.") }
	search.found.Others = slices.DeleteFunc(search.found.Others, isHidden)
	return search.found, err
}

// FindWrittenOthers returns the absolute paths of the written files of the running versions that are no databases, or of
// the folders that hold them.
func (s Switch) FindWrittenOthers(ctx context.Context) (paths []string, err error) {
	for _, folder := range s.sources() {
		w, searchErr := s.Dir.FindWritten(ctx, folder, s.Dir.SharedFiles(s.Dir.Shared))
		err = errors.Join(err, searchErr)
		for _, g := range w.Groups {
			for _, item := range g.SharedItems {
				paths = append(paths, path.Join(s.Dir.Path, folder, item))
			}
		}
	}
	return paths, err
}

// resolve returns a path without links, or the path itself if it leads nowhere.
func resolve(name string) string {
	if resolved, err := filepath.EvalSymlinks(name); err == nil {
		return resolved
	}
	return name
}

// An outsideSearch follows links with the daemon's rights. It therefore keeps to the folders in which the app can write,
// which also leaves out what the app only reads, such as an interpreter or the fonts of the system.
type outsideSearch struct {
	// databases and others say which files of these two kinds may be lost.
	databases, others disposal
	users             []int
	// covered has the places that this search or another one has dealt with.
	covered []string
	found   Outside
}

func (s *outsideSearch) isWritable(folder string) bool {
	return slices.ContainsFunc(s.users, func(uid int) bool { return safepath.IsWritableFolder(uid, folder) })
}

// maxReadOnlyDepth limits how far the search descends through read-only folders, such as the top of a volume, to find a
// writable one. Without a limit, a link to /usr would make each search read all of it.
const maxReadOnlyDepth = 3

// follow searches the file or folder to which a path leads. name is the path against which the disposable patterns are
// matched. depth counts the read-only folders through which the search has come.
func (s *outsideSearch) follow(ctx context.Context, link, name string, depth int) error {
	target := resolve(link)
	info, err := os.Stat(target)
	if err != nil || findCovering(s.covered, target) != "" || safepath.IsOnNetwork(target) {
		return nil
	}
	if info.IsDir() && !s.isWritable(target) {
		return s.followSubfolders(ctx, target, name, depth+1)
	}
	s.covered = append(s.covered, target)
	return s.walk(ctx, target, name, target)
}

// followSubfolders searches the subfolders of a folder in which the app cannot write.
func (s *outsideSearch) followSubfolders(ctx context.Context, folder, name string, depth int) error {
	if depth > maxReadOnlyDepth || s.databases.coversPath(name, true) {
		return nil
	}
	entries, _ := os.ReadDir(folder) // The app cannot use a folder that the daemon cannot read.
	for _, e := range entries {
		if !e.IsDir() {
			continue
		}
		if err := s.follow(ctx, path.Join(folder, e.Name()), path.Join(name, e.Name()), depth); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// walk visits a resolved path and all that lies below it. place is the path that Outside.Others reports for any file
// below top. place is empty within the app's data, where walk only follows links.
func (s *outsideSearch) walk(ctx context.Context, top, name, place string) error {
	var visit func(e entry, location string, isParentDisposable bool) error
	visit = func(e entry, location string, isParentDisposable bool) error {
		isDisposable := e.name != "." && s.databases.covers(e, isParentDisposable)
		switch {
		case isDisposable && (!s.databases.hasNegation || !e.isFolder()):
		case strings.HasPrefix(path.Base(location), ".supvisors-"):
		case location != top && slices.Contains(s.covered, location):
		case e.isFolder():
			err := e.forEach(ctx, func(child entry) error { return visit(child, location+"/"+child.base, isDisposable) })
			if !isUnreadable(err) {
				return err
			}
		case e.stat.Mode&unix.S_IFMT == unix.S_IFLNK:
			return s.follow(ctx, location, e.name, 0)
		case e.isFile() && place != "":
			s.noteFile(e, location, place)
		}
		return nil
	}
	e := entry{parent: unix.AT_FDCWD, base: top, name: name}
	if unix.Lstat(top, &e.stat) != nil {
		return nil // A data folder need not exist.
	}
	return visit(e, top, false)
}

func (s *outsideSearch) noteFile(e entry, location, place string) {
	list := &s.found.Databases
	switch {
	case e.mayBeDatabase() && e.isDatabase():
		place = location
	case isOfPostgres(e.name):
	case slices.Contains(s.users, int(e.stat.Uid)) && !s.others.coversPath(e.name, false):
		list = &s.found.Others
	default:
		return
	}
	if len(*list) < maxNamed && !slices.Contains(*list, place) && s.isWritable(path.Dir(location)) {
		*list = append(*list, place)
	}
}

// isOfPostgres reports whether a file marks the folder of a PostgreSQL cluster, or lies in one of the parts that
// PostgreSQL reaches through links.
func isOfPostgres(name string) bool {
	return slices.ContainsFunc(strings.Split(name, "/"), func(part string) bool {
		return part == "PG_VERSION" || part == "pg_wal" || part == "pg_tblspc"
	})
}
