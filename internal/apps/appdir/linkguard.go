package appdir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
)

// A LinkGuard notices that a command has removed shared links from the folder of a version, as a build does when it
// wipes its output folder. The app would then run without its data. The zero value guards nothing.
type LinkGuard struct {
	dir    Dir
	folder string
	links  []guardedLink
}

type guardedLink struct {
	// item is an element of the shared option. own is the link, and target the data, both relative to the app's path.
	item, own, target string
	// parent is the folder that held the link. It stays open, so that a new folder cannot get its inode.
	parent *os.File
}

// GuardLinks notes the shared links that a version has now. The guard takes over d, and the caller must close the guard.
func (d Dir) GuardLinks(number int) LinkGuard {
	g := LinkGuard{dir: d, folder: FolderOf(number)}
	for _, item := range d.Shared {
		own := path.Join(g.folder, item)
		link, _ := d.root.Readlink(own) // An added item may get its link only in the Activation.
		target, isInside := strings.CutPrefix(link, d.Path+"/")
		if isInside {
			parent, _ := d.root.OpenFile(path.Dir(own), os.O_RDONLY|unix.O_DIRECTORY, 0) // nil counts as replaced.
			g.links = append(g.links, guardedLink{item: item, own: own, target: target, parent: parent})
		}
	}
	return g
}

// Close closes the guard and its Dir.
func (g LinkGuard) Close() {
	for _, l := range g.links {
		l.parent.Close()
	}
	if g.dir.root != nil {
		g.dir.Close()
	}
}

// Restore puts back the links that a command has removed. The files that the command has created in their place join the
// shared data, but never replace any. If they conflict with that data, Restore fails. If isBuild is true, Restore deletes
// them with a warning instead, because build output, like the uploaded archive, only supplies initial content.
func (g LinkGuard) Restore(ctx context.Context, isBuild bool) (err error) {
	d := g.dir
	for _, l := range g.findLost(ctx) {
		// A new database in place of the link is more likely empty than a newer copy.
		if d.hasOwnFile(l.own) && g.hasSameParent(l) && !d.hasDatabase(ctx, l.target) {
			continue // The command has saved the file by renaming, which replacedLinks handles.
		}
		if left := d.mergeInto(l.own, l.target); left != "" {
			if !isBuild {
				err = errors.Join(err, g.reject(l, "the command"))
				continue
			}
			d.report(fmt.Sprintf("warning: shared: the command has replaced the link %s, so the app uses the shared data "+
				"instead of the command's %s: run migrations in prepare_once, and do not share build results",
				l.item, survey.Printable(left)))
		}
		if linkErr := d.replaceByLink(l.own, path.Join(d.Path, l.target)); linkErr != nil {
			err = errors.Join(err, fmt.Errorf("shared: cannot restore the link %s: %w", l.item, linkErr))
		}
	}
	return err
}

// ErrLostLink is part of the error for a command or a program that runs without its shared data.
var ErrLostLink = errors.New("has removed the link")

// Check fails if the programs of the version have cut themselves off from their data. It restores no link, because a
// running program would then put the journal of its new database beside the shared one.
func (g LinkGuard) Check(ctx context.Context) (err error) {
	for _, l := range g.findCutOff(ctx) {
		err = errors.Join(err, g.reject(l, "a program"))
	}
	return err
}

// Inspect is like Check, but sets nothing aside, and names only one link.
func (g LinkGuard) Inspect(ctx context.Context) error {
	if links := g.findCutOff(ctx); len(links) > 0 {
		return g.explain(links[0], "a program")
	}
	return nil
}

func (g LinkGuard) findCutOff(ctx context.Context) []guardedLink {
	return slices.DeleteFunc(g.findLost(ctx), func(l guardedLink) bool {
		// The app may delete a shared file, or save it by renaming.
		mayBeSaved := g.hasSameParent(l) && len(g.dir.SharedFiles([]string{l.item})) > 0
		return mayBeSaved || !g.dir.HasContent(l.target) && !g.dir.hasDatabase(ctx, l.own)
	})
}

func (g LinkGuard) explain(l guardedLink, culprit string) error {
	return fmt.Errorf("shared: %s %w %s, and so does not see the data in %s/%s: "+
		"build in prepare, or keep the data in a shared folder that no command removes",
		culprit, ErrLostLink, l.item, g.dir.Path, l.target)
}

// reject returns the error for a lost link. It sets aside a file in the link's place, which the next Activation would
// otherwise take for the newest copy of the shared file.
func (g LinkGuard) reject(l guardedLink, culprit string) error {
	err := g.explain(l, culprit)
	if g.dir.hasOwnFile(l.own) {
		return errors.Join(err, (&liveData{dir: g.dir}).setAside(l.own))
	}
	return err
}

// findLost returns the links that are gone. It leaves out a cache that was rebuilt, as npm ci does with node_modules,
// because the version needs the new files.
func (g LinkGuard) findLost(ctx context.Context) []guardedLink {
	return slices.DeleteFunc(slices.Clone(g.links), func(l guardedLink) bool {
		return g.leadsOutside(l.own) || g.dir.isRebuiltCache(ctx, l.item, l.own, l.target)
	})
}

// leadsOutside reports whether a path still leads out of the version's folder. A command may point a link to a place of
// its own choice.
func (g LinkGuard) leadsOutside(own string) bool {
	folder, _ := filepath.EvalSymlinks(path.Join(g.dir.Path, g.folder))
	if resolved, err := filepath.EvalSymlinks(path.Join(g.dir.Path, own)); err == nil {
		return !strings.HasPrefix(resolved, folder+"/")
	}
	_, err := g.dir.root.Lstat(own) // The target of a link may not exist yet.
	return !errors.Is(err, fs.ErrNotExist) && g.dir.crossesLink(own)
}

func (g LinkGuard) hasSameParent(l guardedLink) bool {
	before, beforeErr := l.parent.Stat()
	now, err := g.dir.root.Stat(path.Dir(l.own))
	return beforeErr == nil && err == nil && os.SameFile(before, now)
}

// hasDatabase reports whether name is a database, or a folder with one.
func (d Dir) hasDatabase(ctx context.Context, name string) bool {
	contents, _ := d.Measure(ctx, name)
	return d.isDatabase(name) || len(contents.Databases) > 0
}
