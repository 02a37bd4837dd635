package appdir

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"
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
			found.Databases = append(found.Databases, s.describe(w.DescribeDatabases(), folder, w.Databases))
		}
		for _, g := range w.Groups {
			files := printable(path.Join(folder, g.Example))
			if g.Count > 1 {
				files = fmt.Sprintf("%d files in %s/%s, such as %s", g.Count, folder, printable(g.Top), printable(g.Example))
			} else {
				files = "1 file, " + files
			}
			found.Others = append(found.Others, s.describe(files, folder, []string{g.SharedItem}))
		}
	}
	return found, nil
}

func (s Switch) describe(files, folder string, items []string) string {
	if s.Dir.App == nil {
		return fmt.Sprintf("the app has written %s; when that version is removed, the data moves to %s/%s/%s",
			files, s.Dir.Path, UnsharedFolder, path.Base(folder))
	}
	return fmt.Sprintf("the app has written %s, which other versions do not see: %s", files, s.Dir.Advise(items))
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

// Advise tells the user how to keep or give up some written files and folders. d.App must not be nil.
func (d Dir) Advise(items []string) string {
	line := func(values []string) string {
		return printable(strings.ReplaceAll(strings.Join(values, ","), "%", "%%"))
	}
	keep := fmt.Sprintf("set shared=%s in [app:%s] to keep the data", line(slices.Concat(d.Shared, items)), d.Name)
	disposable := slices.Clone(d.App.Disposable)
	for _, item := range items {
		disposable = append(disposable, "/"+item)
		if link := findCovering(d.Shared, path.Clean(item)); link != "" {
			keep = fmt.Sprintf("a folder has replaced the link %s, so stop the app and move the data to %s/%s/%[1]s",
				link, d.Path, sharedFolder)
		}
	}
	return fmt.Sprintf("%s, or set disposable=%s if it may be lost", keep, line(disposable))
}

// FindDropped returns a warning for each shared item with content that the coming version does not share.
func (s Switch) FindDropped() (warnings []string) {
	for _, item := range s.From.Shared {
		name := path.Clean(item)
		if findCovering(s.Dir.Shared, name) == "" && s.Dir.HasContent(path.Join(sharedFolder, name)) {
			warnings = append(warnings, fmt.Sprintf("shared: this version no longer lists %s, whose data stays in "+
				"%s/%s/%[1]s: list it again if the app needs that data", item, s.Dir.Path, sharedFolder))
		}
	}
	return warnings
}

// printable quotes a name that could disturb a terminal or a log. A visitor may have chosen the name.
func printable(name string) string {
	if strconv.CanBackquote(name) && !strings.ContainsFunc(name, unicode.IsControl) {
		return name
	}
	return strconv.Quote(name)
}
