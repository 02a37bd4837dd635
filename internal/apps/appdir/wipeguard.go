package appdir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/config"
)

// heldFolder is a folder in the app's path. While a build runs, it has hard links to the shared databases.
const heldFolder = ".held-databases"

// maxExamined limits the entries of a shared folder that a WipeGuard examines, so that many uploads cost no time.
const maxExamined = 1000

// A WipeGuard keeps the databases near the top of the shared folders from a build that empties such a folder through
// its link, as "rm -rf dist/*" does. The running app may delete a database too, but leaves the other files alone.
type WipeGuard struct {
	dir     Dir
	folders []guardedFolder
}

type guardedFolder struct {
	// item is an element of the shared option, and target is the folder to which its link leads.
	item, target string
	// samples has some entries that the pattern * matches.
	samples, databases []pinnedFile
}

// A pinnedFile stays open, so that a new file cannot get its inode.
type pinnedFile struct {
	name string
	file *os.File
}

// GuardContents holds the databases behind the links. The caller must call Release before it closes g.
func (g LinkGuard) GuardContents(ctx context.Context) WipeGuard {
	d := g.dir
	d.clearHeld(ctx)
	w := WipeGuard{dir: d}
	for _, l := range g.links {
		f := d.pinFolder(l.item, l.target)
		for _, database := range f.databases {
			// If these fail, as across file systems, the guard still notices a wipe.
			_ = d.root.MkdirAll(path.Dir(database.held()), 0o700)
			for _, suffix := range []string{"", "-wal", indexSuffix} {
				_ = d.root.Link(database.name+suffix, database.held()+suffix)
			}
		}
		w.folders = append(w.folders, f)
	}
	return w
}

// pinFolder searches the target of a shared item breadth first.
func (d Dir) pinFolder(item, target string) guardedFolder {
	f := guardedFolder{item: item, target: target}
	c, err := classifier{}.withDisposable(cmp.Or(d.App, &config.App{}).Disposable)
	if err != nil {
		return f
	}
	for queue, budget := []string{"."}, maxExamined; len(queue) > 0 && budget > 0; queue = queue[1:] {
		folder, err := d.root.OpenFile(path.Join(target, queue[0]), os.O_RDONLY|unix.O_DIRECTORY, 0)
		if err != nil {
			continue
		}
		entries, _ := folder.ReadDir(budget)
		folder.Close()
		budget -= len(entries)
		for _, e := range entries {
			name := path.Join(queue[0], e.Name())
			if queue[0] == "." && name[0] != '.' && (e.IsDir() || e.Type().IsRegular()) {
				f.samples = d.pin(f.samples, path.Join(target, name))
			}
			switch own := path.Join(item, name); {
			case strings.Contains(own, packagesFolder):
			case e.IsDir():
				queue = append(queue, name)
			case d.isDatabase(path.Join(target, name)) && !c.databases.coversPath(own, false):
				f.databases = d.pin(f.databases, path.Join(target, name))
			}
		}
	}
	return f
}

// pin appends a file to a list of up to maxNamed.
func (d Dir) pin(list []pinnedFile, name string) []pinnedFile {
	if len(list) < maxNamed {
		if file, err := d.root.OpenFile(name, unix.O_PATH, 0); err == nil {
			return append(list, pinnedFile{name: name, file: file})
		}
	}
	return list
}

func (p pinnedFile) held() string { return path.Join(heldFolder, p.name) }

// survives reports whether a file still has a name outside heldFolder.
func (w WipeGuard) survives(p pinnedFile) bool {
	var stat unix.Stat_t
	err := unix.Fstat(int(p.file.Fd()), &stat)
	return err != nil || stat.Nlink > 1 || stat.Nlink == 1 && !w.dir.hasOwnFile(p.held())
}

// isLost reports whether a deleted file lacks a successor that the app may have saved by renaming.
func (w WipeGuard) isLost(p pinnedFile) bool {
	before, beforeErr := p.file.Stat()
	now, err := w.dir.root.Lstat(p.name)
	return beforeErr != nil || err != nil || now.IsDir() || w.dir.isDatabase(p.name) && now.Size() < before.Size()
}

// isRotated reports whether a folder had nothing but databases, and now has a database that has a new name, or has not
// shrunk. An app that rotates its backups leaves such a folder behind.
func (w WipeGuard) isRotated(f guardedFolder) bool {
	for _, sample := range f.samples {
		// The prefix also matches the companions of a database.
		if !slices.ContainsFunc(f.databases, func(p pinnedFile) bool { return strings.HasPrefix(sample.name, p.name) }) {
			return false
		}
	}
	return slices.ContainsFunc(w.dir.entriesOf(f.target), func(e fs.DirEntry) bool {
		name := path.Join(f.target, e.Name())
		hasShrunk := slices.ContainsFunc(f.databases, func(p pinnedFile) bool { return p.name == name && w.isLost(p) })
		return w.dir.isDatabase(name) && !hasShrunk
	})
}

// Release fails if the build has wiped a folder with a database. It puts that database back, unless a new one has taken
// its place. Other deleted databases are set aside with a warning, because it is unknown who has deleted them.
func (w WipeGuard) Release(ctx context.Context) (err error) {
	for _, f := range w.folders {
		isAllGone := len(f.samples) > 0 && !slices.ContainsFunc(f.samples, w.survives)
		isWiped := isAllGone && slices.ContainsFunc(f.samples, w.isLost) && !w.isRotated(f)
		for _, p := range f.databases {
			switch {
			case w.survives(p), !isAllGone && !w.isLost(p), w.dir.isDuplicate(p.name, p.held()):
				_ = w.dir.root.Remove(p.held()) // clearHeld tries again.
			case isWiped:
				err = errors.Join(err, fmt.Errorf("shared: the command has deleted the files in %s, with the SQLite database "+
					"%s, which %s: build into a folder that is not shared, or list the database in disposable",
					f.item, survey.Printable(p.name), w.keep(ctx, p, true)))
			default:
				w.dir.report(fmt.Sprintf("warning: shared: the SQLite database %s was deleted or replaced during the command, "+
					"and %s", survey.Printable(p.name), w.keep(ctx, p, false)))
			}
		}
		for _, p := range slices.Concat(f.samples, f.databases) {
			p.file.Close()
		}
	}
	w.dir.clearHeld(ctx)
	return err
}

// keep moves a deleted database out of heldFolder, and describes its fate.
func (w WipeGuard) keep(ctx context.Context, p pinnedFile, mayReturn bool) string {
	d := w.dir
	_ = d.inFolder(path.Dir(p.held()), func(folder entry) error {
		return folder.forEachFile(ctx, entry.dropStaleLog)
	})
	m, fate := dataMove{From: p.held(), To: p.name}, "is back in its place"
	if !mayReturn || d.Exists(m.To) || m.check(d) != nil {
		m.To = d.findFreeName(path.Join(UnsharedFolder, p.name))
		fate = "is kept as " + survey.Printable(path.Join(d.Path, m.To))
	}
	if !d.Exists(m.From) {
		return "could not be kept"
	}
	if err := m.run(d); err != nil {
		return fmt.Sprintf("could not be moved (%v)", err)
	}
	return fate
}

// dropStaleLog deletes the companions of a held database that has changed since its write-ahead log was last written or
// unlinked. SQLite had finished with that log, whose old pages would corrupt the database.
func (e entry) dropStaleLog() {
	if log, err := lookUp(e.parent, e.name+"-wal"); err == nil && log.stat.Ctim.Nano() < e.stat.Mtim.Nano() {
		for _, companion := range e.companions() {
			_ = unix.Unlinkat(e.parent, companion.base, 0)
		}
	}
}

// clearHeld removes heldFolder. If that has the last link to a database, as it may after a crash, it is set aside.
func (d Dir) clearHeld(ctx context.Context) {
	hasLastLink := false
	err := d.inFolder(heldFolder, func(top entry) error {
		return top.forEachFile(ctx, func(e entry) {
			e.dropStaleLog()
			hasLastLink = hasLastLink || e.stat.Nlink == 1 && e.isDatabase()
		})
	})
	if err == nil && hasLastLink {
		err = (&liveData{dir: d}).setAside(heldFolder)
	}
	if err == nil {
		err = d.removeAll(heldFolder)
	}
	if err != nil {
		d.report("warning: " + err.Error())
	}
}
