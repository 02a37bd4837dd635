package appdata

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// This file finds the paths that the source of a restore does not cover, and that therefore keep their live content.
// It also names the folders that lose all their files.

// listUnshared returns the parts of a path whose files are still in the folder of the version in use.
func listUnshared(used config.App, item string) (parts []string) {
	own := path.Join(used.Folder, item)
	isShared := func(other string) bool { return strings.HasPrefix(item+"/", path.Clean(other)+"/") }
	if info, err := os.Lstat(own); err != nil || info.Mode()&os.ModeSymlink != 0 || slices.ContainsFunc(used.Shared, isShared) {
		return nil
	}
	if !slices.ContainsFunc(used.Shared, func(other string) bool { return strings.HasPrefix(other, path.Clean(item)+"/") }) {
		return []string{item}
	}
	entries, _ := os.ReadDir(own) // The deploy reports a folder that cannot be read.
	for _, e := range entries {
		parts = append(parts, listUnshared(used, path.Join(item, e.Name()))...)
	}
	return parts
}

// findUncovered sets r.uncovered for the snapshot in dir. It fails if another node has the live content of such a path.
func (r *restore) findUncovered(app config.App, dir string) error {
	links, _ := r.rollouts.FindUnlistedLinks(app) // A path that is lost has nothing to keep.
	items := slices.Concat(app.Shared, links, r.call.Lacks)
	if r.next.BeganEmpty {
		for _, item := range items {
			r.uncovered = append(r.uncovered, path.Join(datadir.Shared, item)+"/")
		}
		return nil
	}
	isMissing := func(name string) bool {
		_, err := os.Lstat(snapshot.FolderPath(dir, name))
		return errors.Is(err, fs.ErrNotExist)
	}
	live := snapshot.Source{Folders: r.dir.Record().Folders}
	for name := range live.Folders {
		if name != datadir.Shared && isMissing(name) {
			r.uncovered = append(r.uncovered, name)
		}
	}
	isElsewhere := r.previous.Node != r.NodeName && r.placement().State == sticky.Ready
	for _, item := range items {
		// A live journal would corrupt a restored database, so a journal is kept only if its database is kept.
		name := path.Join(datadir.Shared, datadir.TrimJournalSuffix(item))
		wasUnshared := slices.Contains(r.call.Lacks, item) && !hasFiles(snapshot.FolderPath(dir, name))
		if !wasUnshared && !isMissing(name) {
			continue
		}
		if isElsewhere && (wasUnshared || strings.HasSuffix(item, "/")) {
			return fmt.Errorf("the data lacks %s, whose live files are on %s: first run supervisorctl data move %s %s",
				name, r.previous.Node, r.app, shellword.Quote(r.NodeName))
		}
		r.uncovered = append(r.uncovered, name)
	}
	slices.Sort(r.uncovered) // A folder must be moved back before the paths inside it.
	r.uncovered = slices.Compact(r.uncovered)
	kept := slices.DeleteFunc(slices.Clone(r.uncovered), func(name string) bool {
		return !hasFiles(cmp.Or(live.Folders[name], live.Locate(name)))
	})
	if len(kept) > 0 {
		r.notes = append(r.notes, "the restored data does not cover "+strings.Join(kept, ", ")+", whose files stay as they are")
	}
	if emptied := listEmptied(live.Folders, dir, r.uncovered); len(emptied) > 0 {
		r.notes = append(r.notes, "the restored data has no files in "+strings.Join(emptied, ", ")+
			": if the app needs the former ones, copy them from the data that was set aside")
	}
	return nil
}

// maxEmptied limits the folders that a restore names.
const maxEmptied = 20

// listEmptied names the topmost folders that have live files, but none in the snapshot in dir. An archive does not show
// whether such a folder was empty at its time, or was not shared yet.
func listEmptied(live datadir.Folders, dir string, uncovered []string) (names []string) {
	skipped := append(live.Reserved(), uncovered...)
	var visit func(name, location string)
	visit = func(name, location string) {
		if len(names) > maxEmptied || slices.Contains(skipped, name) || !hasFiles(location) {
			return
		}
		keepsPart := slices.ContainsFunc(uncovered, func(kept string) bool { return overlap(kept, name) })
		if name != datadir.Shared && !keepsPart && !hasFiles(snapshot.FolderPath(dir, name)) {
			names = append(names, survey.Printable(name))
			return
		}
		for _, child := range listSubfolders(location) {
			visit(path.Join(name, child), path.Join(location, child))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(live)) {
		visit(name, live[name])
	}
	if len(names) > maxEmptied {
		names[maxEmptied] = "..."
	}
	return names
}

// listSubfolders returns the sorted names of the folders in a folder, as far as it can be read.
func listSubfolders(location string) (names []string) {
	folder, err := safepath.OpenDir(location)
	if err != nil {
		return nil
	}
	defer folder.Close()
	for err == nil {
		var entries []fs.DirEntry
		entries, err = folder.ReadDir(256) // A folder may have millions of files.
		for _, e := range entries {
			if e.IsDir() {
				names = append(names, e.Name())
			}
		}
	}
	slices.Sort(names)
	return names
}

// hasFiles reports whether a path is a file, or a folder with files.
func hasFiles(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && (!info.IsDir() || datadir.Folders{path: path}.HasFiles())
}
