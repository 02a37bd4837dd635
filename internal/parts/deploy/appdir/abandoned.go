package appdir

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/userpath"
)

// This file describes the data that a Switch would leave behind.

// Abandoned has messages for users, each with its remedies.
type Abandoned struct {
	// Databases has a message for each folder with written databases. A deploy must not continue despite one.
	Databases []string
	Others    []string
}

// FindAbandoned returns the written files and the shared data that the coming version would not get.
func (s Switch) FindAbandoned(ctx context.Context) (found Abandoned, err error) {
	added, _ := s.findAdded(ctx)
	carried := append(added, s.findReplacedLinks(ctx).names...)
	for _, folder := range s.sources() {
		w, err := s.Dir.FindWritten(ctx, folder, carried)
		if err != nil {
			return found, fmt.Errorf("cannot look for the files that the app has written: %w", err)
		}
		if len(w.Databases) > 0 {
			files := w.DescribeDatabases()
			if len(w.Groups) > 0 && s.Dir.App != nil {
				files += " and other files"
			}
			found.Databases = append(found.Databases, s.describe(files, w, w.Databases))
		}
		for _, g := range w.Groups {
			files := "1 file, " + printable(path.Join(folder, g.Example))
			if g.Count > 1 {
				files = fmt.Sprintf("%d files in %s, such as %s", g.Count, printable(folder+"/"+g.Top), printable(g.Example))
			}
			message := s.describe(files, w, g.SharedItems)
			if s.Dir.App != nil && len(w.Databases) == 0 { // Only a database stops the deploy in time for that advice.
				message += fmt.Sprintf(". Once another version is in use, you must also copy these files from %s to %s",
					path.Join(s.Dir.Path, folder), path.Join(s.Dir.Path, sharedFolder))
			}
			found.Others = append(found.Others, message)
		}
	}
	return found, nil
}

func (s Switch) describe(files string, w Written, items []string) string {
	if s.Dir.App == nil {
		return fmt.Sprintf("the app has written %s; when that version is removed, the data moves to %s/%s/%s",
			files, s.Dir.Path, UnsharedFolder, path.Base(w.Folder))
	}
	return fmt.Sprintf("the app has written %s, which other versions do not see: %s", files, s.Dir.Advise(w, items))
}

// DescribeDatabases names the databases in a phrase.
func (w Written) DescribeDatabases() string {
	var names []string
	for _, name := range w.Databases {
		names = append(names, printable(path.Join(w.Folder, name)))
	}
	if len(names) == 1 {
		return "the SQLite database " + names[0]
	}
	return "the SQLite databases " + strings.Join(names, ", ")
}

// Advise tells the user how to keep all written files, or to give up some items. d.App must not be nil.
func (d Dir) Advise(w Written, items []string) string {
	shared := slices.Clone(d.Shared)
	for _, g := range append(slices.Clip(w.Groups), WrittenGroup{SharedItems: w.Databases}) {
		for _, item := range g.SharedItems {
			if findCovering(shared, path.Clean(item)) == "" {
				shared = append(shared, item)
			}
		}
	}
	keep := fmt.Sprintf("set shared=%s in [app:%s] to keep such data", formatOption(shared), d.Name)
	for _, item := range items {
		if link := findCovering(d.Shared, path.Clean(item)); link != "" {
			keep = fmt.Sprintf("a folder has replaced the link %s, so stop the app and move the data to %s/%s/%[1]s",
				link, d.Path, sharedFolder)
		}
	}
	return fmt.Sprintf("%s, or set disposable=%s if it may be lost", keep, d.extendDisposable(items))
}

func formatOption(items []string) string {
	return printable(strings.ReplaceAll(strings.Join(items, ","), "%", "%%"))
}

// extendDisposable returns the app's disposable option with some more files and folders.
func (d Dir) extendDisposable(items []string) string {
	patterns := slices.Clone(d.App.Disposable)
	for _, item := range items {
		patterns = slices.DeleteFunc(patterns, func(p string) bool { return p == "!"+item || p == "!/"+item })
		patterns = append(patterns, "/"+item)
	}
	return formatOption(patterns)
}

// FindDropped describes the shared data that the version in use has, but the coming version does not list. After a
// rollback, the version in use may have more than it lists itself. s.Dir.App must not be nil.
func (s Switch) FindDropped(ctx context.Context) (found Abandoned, err error) {
	items, databases, err := s.findUnlisted(ctx)
	kept := slices.DeleteFunc(slices.Clone(s.Dir.Shared), func(item string) bool { return findCovering(items, item) != "" })
	advice := fmt.Sprintf("which this version does not list in shared: set shared=%s in [app:%s] to keep using it",
		formatOption(slices.Concat(kept, slices.Sorted(slices.Values(items)))), s.Dir.Name)
	for _, item := range items {
		covered := slices.DeleteFunc(slices.Clone(databases), func(name string) bool {
			return findCovering([]string{item}, name) == ""
		})
		if len(covered) == 0 {
			found.Others = append(found.Others, fmt.Sprintf("the app has data in %s/%s, %s", sharedFolder, item, advice))
			continue
		}
		found.Databases = append(found.Databases, fmt.Sprintf("the app uses %s, %s, or set disposable=%s to leave it behind",
			Written{Folder: sharedFolder, Databases: covered}.DescribeDatabases(), advice, s.Dir.extendDisposable(covered)))
	}
	return found, err
}

// findUnlisted returns the items with content that the version in use links to their shared places, and that
// s.Dir.Shared does not cover. It also returns their databases.
func (s Switch) findUnlisted(ctx context.Context) (items, databases []string, err error) {
	if len(s.sources()) == 0 {
		return nil, nil, nil
	}
	for _, item := range s.Dir.findSharedLinks(s.From.Folder, ".") {
		if findCovering(s.Dir.Shared, item) != "" || !s.Dir.HasContent(path.Join(sharedFolder, item)) {
			continue
		}
		if len(s.Dir.SharedFiles([]string{item})) == 0 {
			item += "/"
		}
		items = append(items, item)
	}
	if len(items) > 0 {
		databases, err = s.Dir.findDatabases(ctx, sharedFolder, s.Dir.App.Disposable, func(name string) bool {
			return findCovering(items, name) != "" && findCovering(s.Dir.Shared, name) == ""
		})
	}
	return items, databases, err
}

// printable quotes a name that could disturb a terminal or a log. A visitor may have chosen the name.
func printable(name string) string {
	if strconv.CanBackquote(name) && !strings.ContainsFunc(name, unicode.IsControl) {
		return name
	}
	return strconv.Quote(name)
}

// FindDroppedState returns a message for each state directory of the version in use that has a database, and that the
// coming version lacks. parent is the folder that holds the state directories. d.App must not be nil.
func (d Dir) FindDroppedState(ctx context.Context, parent string, used []config.StateDirectory) (messages []string) {
	state, err := Open(config.Release{Path: parent}, "")
	if err != nil {
		return nil
	}
	defer state.Close()
	for _, folder := range used {
		if d.App.OverlapsState(folder.Name) {
			continue
		}
		// The deploy deletes nothing there, so a folder that cannot be read need not stop it.
		names, _ := state.findDatabases(ctx, folder.Name, d.App.Disposable, func(string) bool { return true })
		if w := (Written{Folder: path.Join(parent, folder.Name), Databases: names}); len(names) > 0 {
			messages = append(messages, fmt.Sprintf("the app uses %s, whose folder this version lacks: keep "+
				"state_directory=%s, or set disposable=%s to leave it behind",
				w.DescribeDatabases(), folder.Name, d.extendDisposable(names)))
		}
	}
	return messages
}

// FindDroppedHomes returns a message for each home folder of the version in use that has a database, and that no user of
// the coming version gets. d.App must not be nil.
func (d Dir) FindDroppedHomes(ctx context.Context, used config.App) (messages []string) {
	kept := listHomes(*d.App)
	for _, home := range listHomes(used) {
		if slices.Contains(kept, home) {
			continue
		}
		// The deploy deletes nothing there, so a folder that cannot be read need not stop it.
		if names, _ := d.findHomeDatabases(ctx, home); len(names) > 0 {
			messages = append(messages, fmt.Sprintf("user: the app has written %s, but this version has another HOME: "+
				"first deploy a shared folder, then stop the app and move the data there; "+
				"or set disposable=%s to leave it behind",
				Written{Folder: home, Databases: names}.DescribeDatabases(), d.extendDisposable(names)))
		}
	}
	return messages
}

// listHomes returns the home folders that the daemon provides for the users of a version.
func listHomes(app config.App) (homes []string) {
	for _, uid := range append([]int{app.UID}, app.Users...) {
		homes = append(homes, userpath.Of(process.App{Folder: app.Folder, UID: app.UID}, uid).Home())
	}
	slices.Sort(homes)
	return slices.Compact(homes)
}
