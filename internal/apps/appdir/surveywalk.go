package appdir

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
)

// A site is a folder or a file at which a part of a survey begins.
type site struct {
	place survey.Place
	// path is absolute. name is the site's own name for the patterns of disposable.
	path, name string
	classifier
	// uploaded returns the index of a version's archive. It is nil in other places.
	uploaded func() archive.Index
	// codeFolders returns the folders in which that archive has code.
	codeFolders func() map[string]bool
	// isForeign is true if the daemon has not made the site, so that it may hold the files of others.
	isForeign bool
	// mayHoldTools is true behind a link in a version. prepare makes such links to what it installs, and no Observation
	// covers their targets, so only databases count there.
	mayHoldTools bool
	// isShared is true for the shared folder. stateDirectory is the item of that option, or "".
	isShared       bool
	stateDirectory string
	// remedy becomes survey.Finding.Remedy.
	remedy string
}

// versionFolder returns the folder of a site in the place survey.InVersion, relative to the app's path.
func (at *site) versionFolder() string { return path.Join(VersionsFolder, path.Base(at.path)) }

// A file is a regular file that a walker has classified.
type file struct {
	entry
	site *site
	// location is the absolute path.
	location   string
	kind       survey.Kind
	companions []entry
	// isFromRun is true for a written file that may come from a one-off command; see survey.Survey.RunFiles.
	isFromRun bool
}

// A walker visits the files of an app in all places. It follows links with the daemon's rights. Behind them, it therefore
// keeps to the folders in which the app can write, which also leaves out what the app only reads, such as an interpreter.
type walker struct {
	Switch
	ctx   context.Context
	wants func(survey.Place) bool
	// skips leaves out a file or a whole folder. It may be nil.
	skips func(*site, entry) bool
	visit func(file) error
	// switchesVersion is true if the next version replaces the version in use. The walker then follows a link in the old
	// version's folder only if the next version lacks that link.
	switchesVersion bool

	// nextUpload returns the index of the next version's archive.
	nextUpload func() archive.Index

	sites   []*site
	origins *origins
	users   []int
	// covered has the resolved paths that need no visit through a link.
	covered map[string]bool
	// waited is the time that isTransient has used.
	waited time.Duration
}

func (s Switch) newWalker(ctx context.Context, wants func(survey.Place) bool) *walker {
	d := s.Dir
	used := cmp.Or(s.From.App, d.App, &config.App{Release: d.Release})
	w := &walker{Switch: s, ctx: ctx, wants: wants, origins: s.readOrigins(ctx), covered: map[string]bool{}}
	w.nextUpload = d.indexLater(ctx, s.next(), func(string) bool { return true })
	w.users = append([]int{used.UID}, used.Users...)
	if used.UID < 0 {
		w.users[0] = os.Geteuid()
	}
	add := func(at site) {
		at.name = "."
		w.covered[resolve(at.path)] = true
		if wants(at.place) || at.place == survey.InData && wants(survey.BehindLink) {
			w.sites = append(w.sites, &at)
		}
	}
	for _, folder := range s.sources() {
		add(site{place: survey.InVersion, path: path.Join(d.Path, folder)})
	}
	add(site{place: survey.InData, path: path.Join(d.Path, sharedFolder), isShared: true})
	for _, folder := range used.StateDirectories {
		add(site{place: survey.InData, path: path.Join(s.From.StateParent, folder.Name), stateDirectory: folder.Name})
	}
	for _, home := range d.Homes() {
		add(site{place: survey.InHome, path: home.Path})
	}
	for _, target := range d.TemplateTargets {
		w.covered[target], w.covered[resolve(target)] = true, true
	}
	return w
}

// run calls visit for each file, until that returns an error. An error in one site does not keep it from the others.
func (w *walker) run(visit func(file) error) (err error) {
	w.visit = visit
	for _, at := range w.sites {
		err = errors.Join(err, w.walkSite(at))
		if errors.Is(err, fs.SkipAll) {
			return err
		}
	}
	if !w.wants(survey.InPath) {
		return err
	}
	managed := []string{
		CurrentLink, VersionsFolder, UnsharedFolder, config.AppLogsFolder, heldFolder, lockMarker, process.SafeModesFile,
	}
	for _, e := range w.Dir.entriesOf(".") {
		if name := e.Name(); !slices.Contains(managed, name) && !strings.HasPrefix(name, DisplacedPrefix) {
			err = errors.Join(err, w.follow(site{place: survey.InPath, path: path.Join(w.Dir.Path, name), name: name}, 0))
		}
	}
	return err
}

func (w *walker) walkSite(at *site) (err error) {
	d, folder := w.Dir, at.versionFolder()
	walk := func(top entry) error { return w.walk(at, top, at.path, false) }
	if at.place == survey.InVersion {
		at.uploaded = d.indexLater(w.ctx, folder, func(string) bool { return true })
		at.codeFolders = sync.OnceValue(func() map[string]bool { return findCodeFolders(at.uploaded()) })
		if at.classifier, err = d.newClassifier(w.ctx, folder, folder); err != nil {
			return err
		}
		return d.inFolder(folder, walk)
	}
	if _, err := os.Readlink(at.path); err == nil { // A user has put the folder on another volume.
		at.path, at.isForeign = resolve(at.path), true
	}
	if at.classifier, err = w.origins.newClassifier(at); err != nil {
		return err
	}
	if at.isForeign {
		top := entry{parent: unix.AT_FDCWD, base: at.path, name: at.name}
		if top.readStat() != nil {
			return nil
		}
		return walk(top)
	}
	parent, err := Open(config.Release{Path: path.Dir(at.path)}, "")
	if err != nil {
		return nil // A state directory need not exist.
	}
	defer parent.Close()
	return parent.inFolder(path.Base(at.path), walk)
}

// walk visits an entry and all that lies below it. In a disposable folder, it looks only for databases.
func (w *walker) walk(at *site, e entry, location string, isParentDisposable bool) error {
	wantsOnlyDatabases := isParentDisposable && !at.hasNegation
	switch {
	case location == at.path && e.name == ".":
	case strings.HasPrefix(path.Base(location), ownPrefix), e.name == lockMarker, w.skips != nil && w.skips(at, e):
		return nil
	case location != at.path && w.covered[location]:
		return nil
	}
	switch {
	case e.isFolder():
		return w.walkFolder(at, e, location, e.name != "." && at.covers(e, isParentDisposable))
	case e.stat.Mode&unix.S_IFMT == unix.S_IFLNK:
		isInVersion := at.place == survey.InVersion
		if at.place == survey.InHome || !w.wants(survey.BehindLink) || isInVersion && isParentDisposable {
			return nil
		}
		target := site{place: survey.BehindLink, path: location, name: e.name, remedy: at.remedy}
		target.mayHoldTools = isInVersion || at.mayHoldTools
		if isInVersion && w.switchesVersion {
			return w.followIfDropped(e, target)
		}
		return w.follow(target, 0)
	case !e.isFile(), !w.wants(at.place), wantsOnlyDatabases && !e.mayBeDatabase():
		return nil
	}
	f := file{entry: e, site: at, location: location}
	f.kind, f.companions = at.classify(e, isParentDisposable)
	switch {
	case f.kind == companion, at.isForeign && !w.mayHaveWritten(f):
		return nil
	case f.kind == survey.WrittenFile && at.place == survey.InVersion:
		f.kind = w.classifyInVersion(at, e)
	}
	f.isFromRun = w.origins.isFromRun(f)
	return w.visit(f)
}

// classifyInVersion takes a closer look at a file that was written in the folder of a version.
func (w *walker) classifyInVersion(at *site, e entry) survey.Kind {
	switch {
	case e.isDatabase(): // The file is truncated, or is growing at this moment.
		return survey.WrittenSQLite
	case e.isCompiled(): // Every node builds it again, and no advice may share its folder.
		return survey.Prepared
	case at.looksDisposable(e), w.switchesVersion && w.isTransient(e):
		return survey.Disposable
	case w.isInNext(at.versionFolder(), e.name):
		return survey.Prepared
	case !at.uploaded().HasFile(e.name):
		return survey.WrittenFile
	case at.uploaded().MatchesFile(w.Dir.root, at.versionFolder(), e.name):
		return survey.Prepared // A tool has written the same content again.
	}
	return survey.ChangedUpload
}

// transientTime is how long a survey waits in all for new files to vanish.
const transientTime = 250 * time.Millisecond

// isTransient reports whether a file that has just been written vanishes at once. An app that saves by renaming has such
// a file again and again, which must not refuse a deploy by chance.
func (w *walker) isTransient(e entry) bool {
	const interval = 5 * time.Millisecond
	if time.Since(time.Unix(e.stat.Mtim.Unix())).Abs() > transientTime {
		return false
	}
	err := e.readStat()
	for err == nil && w.waited < transientTime && wakeup.Sleep(w.ctx, interval) {
		w.waited += interval
		err = e.readStat()
	}
	return errors.Is(err, fs.ErrNotExist)
}

// walkFolder counts a folder of a version that cannot be read as one written file, because its removal sets it aside.
func (w *walker) walkFolder(at *site, e entry, location string, isDisposable bool) error {
	wantsOnlyDatabases := isDisposable && !at.hasNegation
	if wantsOnlyDatabases && at.databases.coversPath(e.name, true) {
		return nil
	}
	err := e.forEach(w.ctx, func(child entry) error { return w.walk(at, child, location+"/"+child.base, isDisposable) })
	switch {
	case !isUnreadable(err):
		return err
	case isDisposable || at.place != survey.InVersion:
		return nil
	}
	return w.visit(file{entry: e, site: at, location: location, kind: survey.WrittenFile})
}

// followIfDropped follows a link of the version in use if the next version has no link of that name. It does nothing
// until the next version's prepare command has finished, because that command may create the link.
func (w *walker) followIfDropped(e entry, link site) error {
	if !w.Dir.IsComplete(w.To) || w.Dir.crossesLink(path.Join(w.next(), link.name)) {
		return nil
	}
	if target, _ := os.Readlink(link.path); target == path.Join(w.Dir.Path, sharedFolder, link.name) {
		return nil // The site of the shared folder reports a dropped shared path.
	}
	if !w.Dir.predatesUse(w.From.Folder)(e) {
		return nil // The running app has created the link, which the next version cannot do before it starts.
	}
	link.remedy = "keep the link " + survey.Printable(link.name) + " in this version"
	return w.follow(link, 0)
}

// maxReadOnlyDepth limits how far a walker descends through read-only folders, such as the top of a volume, to find a
// writable one. Without a limit, a link to /usr would make each survey read all of it.
const maxReadOnlyDepth = 3

// follow visits the file or folder to which the path of a site leads. depth counts the read-only folders on the way.
func (w *walker) follow(at site, depth int) error {
	at.path, at.isForeign = resolve(at.path), true
	info, err := os.Stat(at.path)
	if err != nil || w.isCovered(at.path) || safepath.IsOnNetwork(at.path) {
		return nil
	}
	if !info.IsDir() || w.isWritable(at.path) {
		w.covered[at.path] = true
		return w.walkSite(&at)
	}
	if depth == maxReadOnlyDepth {
		return nil
	}
	entries, _ := os.ReadDir(at.path) // The app cannot use a folder that the daemon cannot read.
	for _, e := range entries {
		if !e.IsDir() {
			continue
		}
		below := at
		below.path, below.name = path.Join(at.path, e.Name()), path.Join(at.name, e.Name())
		if err := w.follow(below, depth+1); err != nil {
			return err
		}
	}
	return w.ctx.Err()
}

func (w *walker) isCovered(location string) bool {
	return w.covered[location] || location != path.Dir(location) && w.isCovered(path.Dir(location))
}

func (w *walker) isWritable(folder string) bool {
	return slices.ContainsFunc(w.users, func(uid int) bool { return safepath.IsWritableFolder(uid, folder) })
}

// mayHaveWritten reports whether a file of a foreign site can be the app's own.
func (w *walker) mayHaveWritten(f file) bool {
	isDatabase := f.kind == survey.WrittenSQLite || f.kind == survey.WrittenPostgres
	isOwn := !f.site.mayHoldTools && slices.Contains(w.users, int(f.stat.Uid))
	return !f.kind.IsWritten() || (isDatabase || isOwn) && w.isWritable(path.Dir(f.location))
}

// resolve returns a path without links, or the path itself if it leads nowhere.
func resolve(name string) string {
	if resolved, err := filepath.EvalSymlinks(name); err == nil {
		return resolved
	}
	return name
}
