package ctl

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/ctl/scaffold"
	"github.com/supvisors/supvisors/internal/ctl/upload"
)

// These limits keep the search for overlays fast in a large project.
const (
	maxOverlayDepth    = 3
	maxSearchedFolders = 2000
	maxFolderEntries   = 5000
)

// toolFolders lists the names of folders in which tools keep their state and caches.
var toolFolders = []string{".bundle", ".cache", ".git", ".hg", ".next", ".tox", ".yarn", "__pycache__"}

// A projectFile is an app file or an overlay.
type projectFile struct {
	path, app string
	context   ini.Value
}

// findProjectFiles returns the app files and overlays in and below the current folder, with the nearest first. A folder
// without an app file, such as /tmp, is not a project, so its subfolders are not searched.
func findProjectFiles() (files []projectFile) {
	folders := []string{"."}
	for i := 0; i < len(folders); i++ {
		for _, entry := range readFirstEntries(folders[i]) {
			path := filepath.Join(folders[i], entry.Name())
			if filepath.Ext(path) == ".conf" && !entry.IsDir() {
				if app, context := readAppContext(path); app != "" {
					files = append(files, projectFile{path: path, app: app, context: context})
				}
			} else if len(folders) < maxSearchedFolders && mayHoldOverlays(path, entry) {
				folders = append(folders, path)
			}
		}
		if len(files) == 0 {
			break
		}
	}
	return files
}

// mayHoldOverlays reports whether the search enters a path. It follows links, because the depth limit ends a cycle.
func mayHoldOverlays(path string, entry fs.DirEntry) bool {
	depth := strings.Count(path, string(filepath.Separator)) + 1
	isForeign := slices.Contains(toolFolders, entry.Name()) || slices.Contains(scaffold.DependencyFolders, entry.Name())
	if entry.Type().IsRegular() || depth > maxOverlayDepth || isForeign {
		return false
	}
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// readFirstEntries returns at most maxFolderEntries entries of a folder, sorted by name.
func readFirstEntries(folder string) []fs.DirEntry {
	f, err := os.Open(folder)
	if err != nil {
		return nil
	}
	defer f.Close()
	entries, _ := f.ReadDir(maxFolderEntries) // The entries before an error are valid.
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries
}

// readAppContext returns empty values if the path is not a readable app file.
func readAppContext(path string) (app string, context ini.Value) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // Opening a named pipe would block.
		return "", context
	}
	layer, _, err := upload.ReadAppLayer(path)
	if err != nil {
		return "", context
	}
	return config.ReadAppContext(layer)
}
