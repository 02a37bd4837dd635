package appdir

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
)

// An installer assumes that the app stays in one folder. This file finds the settings that rely on that: scripts, which
// an interpreter runs at the target of a link, and stored paths that lead through the folder of one version.

// These limit the search in one shared path, which may hold millions of uploads.
const maxSettingsEntries, maxSettingsDepth, maxSettingsBytes = 1000, 2, 64 << 10

var (
	scriptExtensions   = strings.Fields(".php .inc .js .mjs .cjs .py .rb")
	settingsExtensions = strings.Fields(".json .yml .yaml .toml .xml .ini .conf .cfg .env .htaccess")
)

func isScript(name string) bool { return slices.Contains(scriptExtensions, path.Ext(name)) }

// listSettings returns the scripts and settings at or near the top of a path in a folder, relative to that folder. It
// leaves out disposable files.
func (d Dir) listSettings(ctx context.Context, folder, item string) (names []string) {
	var option []string
	if d.App != nil {
		option = d.App.Disposable
	}
	c, err := classifier{}.withDisposable(option)
	if err != nil {
		return nil // The survey reports an invalid pattern.
	}
	top := path.Clean(item)
	queue := []string{top}
	for i := 0; i < len(queue) && ctx.Err() == nil; i++ {
		name := queue[i]
		switch info, err := d.root.Lstat(path.Join(folder, name)); {
		case err != nil || c.coversPath(name, info.IsDir()):
		case info.IsDir() && strings.Count(name[len(top):], "/") < maxSettingsDepth:
			for _, e := range d.firstEntriesOf(path.Join(folder, name), maxSettingsEntries-len(queue)) {
				queue = append(queue, path.Join(name, e.Name()))
			}
		case info.Mode().IsRegular() && (isScript(name) || slices.Contains(settingsExtensions, path.Ext(name))):
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// firstEntriesOf is like entriesOf, but reads at most limit entries.
func (d Dir) firstEntriesOf(name string, limit int) []fs.DirEntry {
	if limit <= 0 {
		return nil
	}
	folder, err := d.root.OpenFile(name, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil
	}
	defer folder.Close()
	entries, _ := folder.ReadDir(limit) // The entries before an error still count.
	return entries
}

// readSettings returns the beginning of a file, or "" if it cannot be read.
func (d Dir) readSettings(name string) string {
	file, err := d.root.OpenFile(name, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return ""
	}
	defer file.Close()
	text, _ := io.ReadAll(io.NewSectionReader(file, 0, maxSettingsBytes)) // This fails at once for a pipe.
	return string(text)
}

// adviseOnScripts returns advice to append to a message, including the separator, if a move to sharedFolder changes the
// __DIR__ that a PHP script uses. Many scripts still work after the move, so only the deploy shows whether a script
// breaks.
func (d Dir) adviseOnScripts(ctx context.Context, m dataMove) string {
	ownFolder := regexp.MustCompile(`__DIR__|dirname\(\s*__FILE__\s*\)`)
	item := strings.TrimPrefix(m.To, sharedFolder+"/")
	folder := strings.TrimSuffix(m.From, "/"+item)
	for _, name := range d.listSettings(ctx, folder, item) {
		if found := ownFolder.FindString(d.readSettings(path.Join(folder, name))); found != "" {
			cure := fmt.Sprintf("'%s/%s/'.getenv('SUPERVISOR_RELEASE')", d.Path, VersionsFolder)
			if name != item { // Behind the link of a folder, ".." leads to sharedFolder, however the path begins.
				found += " and the parent-folder steps (such as /..) that lead to the app's folder"
			} else if parent := path.Dir(name); parent != "." {
				cure += ".'/" + parent + "'"
			}
			return fmt.Sprintf("; if a shared %s does not find the app's code, replace %s by %s in that file",
				survey.Printable(name), survey.Printable(found), survey.Printable(cure))
		}
	}
	return ""
}

// findNamedVersions searches the settings files in the given shared items for paths that lead to those items through a
// version's folder. It returns each such folder with the name of one file that refers to it. It also searches the items
// that have not moved to sharedFolder yet.
func (d Dir) findNamedVersions(ctx context.Context, items []string) map[string]string {
	named := map[string]string{}
	storedPath, err := regexp.Compile(fmt.Sprintf(`(?:%s|%s)/(%s/\d+)/+([^\s"'<,;?]+)`,
		regexp.QuoteMeta(d.Path), regexp.QuoteMeta(resolve(d.Path)), VersionsFolder))
	if err != nil {
		return nil // The path is not valid UTF-8.
	}
	for _, folder := range []string{sharedFolder, d.CurrentFolder()} {
		for _, item := range items {
			for _, name := range d.listSettings(ctx, folder, item) {
				text := strings.ReplaceAll(d.readSettings(path.Join(folder, name)), `\/`, "/") // JSON may escape slashes.
				for _, match := range storedPath.FindAllStringSubmatch(text, -1) {
					if findCovering(items, path.Clean(match[2])) != "" && d.Exists(match[1]) {
						named[match[1]] = name
					}
				}
			}
		}
	}
	return named
}

// FindNeededVersions returns the folders of the versions whose removal would cut the version in use off from its data.
func (d Dir) FindNeededVersions(ctx context.Context) []string {
	current := d.CurrentFolder()
	if NumberOf(current) == 0 {
		return nil
	}
	return slices.Collect(maps.Keys(d.findNamedVersions(ctx, d.findSharedLinks(current, "."))))
}

// warnOfNamedVersions returns a warning for each version that FindNeededVersions will find.
func (d Dir) warnOfNamedVersions(ctx context.Context) (warnings []string) {
	named := d.findNamedVersions(ctx, d.Shared)
	for _, folder := range slices.Sorted(maps.Keys(named)) {
		warnings = append(warnings, fmt.Sprintf("shared: %s reaches the app's data through %s, so that folder is kept, "+
			"and the app may fail on another node: replace %s/%[2]s by %[3]s/%s in that file",
			survey.Printable(named[folder]), folder, d.Path, CurrentLink))
	}
	return warnings
}
