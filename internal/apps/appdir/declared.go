package appdir

import (
	"path"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// DeclaresData reports whether a version of an app has data that exists only on the node where it runs: a state
// directory, or a shared path that is not disposable, a log folder, an environment file or on a network file system.
// The built-in disposable patterns cover the log folders.
func DeclaresData(app config.App) bool {
	return len(app.StateDirectories) > 0 || slices.ContainsFunc(ListLastingShared(app), func(item string) bool {
		return !isDisposableShared(app, item) && !isEnvironmentFile(app, item) &&
			!safepath.IsOnNetwork(path.Join(app.Path, sharedFolder, item))
	})
}

// isDisposableShared reports whether the patterns for plain files cover an item of the option shared. A user may have
// left out the final slash of a folder.
func isDisposableShared(app config.App, item string) bool {
	name := path.Clean(item)
	if hasDatabaseName(name) || strings.Contains(name, standaloneFolder) {
		return false
	}
	c, err := classifier{}.withDisposable(app.Disposable)
	return err == nil && c.coversPath(name, true)
}

// isEnvironmentFile reports whether an item of the option shared gives the app its variables, either through the
// app's file or, by its usual name, through a library of the app.
func isEnvironmentFile(app config.App, item string) bool {
	if strings.HasSuffix(item, "/") {
		return false
	}
	base := path.Base(item)
	return path.Ext(base) == ".env" || strings.HasPrefix(base, ".env.") ||
		slices.Contains(app.PrivateFiles, path.Join(app.Folder, item)) ||
		slices.Contains(app.PrivateFiles, path.Join(app.Path, sharedFolder, item))
}

// hasDatabaseName reports whether a file has the extension of a SQLite database.
func hasDatabaseName(name string) bool {
	return slices.Contains([]string{".sqlite", ".sqlite3", ".db"}, path.Ext(name))
}
