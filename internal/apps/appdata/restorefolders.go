package appdata

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
)

// This file matches the state directories in the source of a move or restore with those of the app.

// adoptStateDirectory renames the archive's state directory to match the app's, if each has exactly one. The names can
// differ if the archive is another app's or predates a renaming. The method updates names, which lists the top folders
// in dir.
func (r *restore) adoptStateDirectory(dir string, names []string, own datadir.Folders) error {
	ownNames := slices.Sorted(maps.Keys(own)) // Both lists begin with the shared folder.
	if len(names) != 2 || len(ownNames) != 2 || names[0] != ownNames[0] || names[1] == ownNames[1] {
		return nil
	}
	if !r.call.IsForced {
		return fmt.Errorf("the data has the folder %q, for which the app has no state_directory on %s: "+
			"add --force to restore it as %q", names[1], r.NodeName, ownNames[1])
	}
	from, to := snapshot.FolderPath(dir, names[1]), snapshot.FolderPath(dir, ownNames[1])
	names[1] = ownNames[1]
	// The detour keeps the new name from leading through the folder itself, which may have links.
	detour := filepath.Join(dir, "renamed")
	if err := os.Rename(from, detour); err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(to), os.MkdirAll(filepath.Dir(to), 0o700), os.Rename(detour, to))
}

// findAddedFolders returns the local paths of the named state directories that are not yet part of the app's data on this
// node. Such a directory must be empty and unused, because any files in it may belong to another program.
func (k *keeper) findAddedFolders(names []string) (datadir.Folders, error) {
	added := datadir.Folders{}
	for _, name := range names {
		folder, isState := strings.CutPrefix(name, statePrefix)
		if !isState || k.dir.Record().Folders[name] != "" {
			continue
		}
		path := stateDirectoryPath(k.State, folder)
		switch {
		case k.isTaken(name):
			return nil, fmt.Errorf("the data has the folder %q, but a program on %s already uses %s: "+
				"choose another node, or first move that program and its files to a different state_directory", name, k.NodeName, path)
		case hasFiles(path):
			return nil, fmt.Errorf("the data has the folder %q, but %s on %s contains files that may belong to another program: "+
				"choose another node, or rename %s if no program needs those files", name, path, k.NodeName, path)
		}
		added[name] = path
	}
	return added, nil
}

// checkArchiveFolders keeps an archive, which may come from anywhere, from creating state directories unasked.
func (r *restore) checkArchiveFolders(names []string) error {
	isOwn := r.header.App == r.app
	i := slices.IndexFunc(names, func(name string) bool { return r.dir.Record().Folders[name] == "" })
	if i < 0 || r.call.Source != ops.FromArchive || isOwn && r.call.IsForced {
		return nil
	}
	// The remedies below are safe only if the added state directories are empty and unused.
	if _, err := r.findAddedFolders(names); err != nil {
		return err
	}
	remedy := "deploy a version that has it"
	if isOwn {
		remedy = "add --force to create it"
	}
	return fmt.Errorf("the data has the folder %q, for which the app has no state_directory on %s: %s", names[i], r.NodeName, remedy)
}

// describeUnused returns a warning for each state directory that has files in the snapshot in dir, and that is not among
// the app's own folders. Only the user knows whether such a directory was renamed or dropped.
func (r *restore) describeUnused(dir string, names []string, own datadir.Folders) (warnings []string) {
	for _, name := range names {
		folder, isState := strings.CutPrefix(name, statePrefix)
		if isState && own[name] == "" && hasFiles(snapshot.FolderPath(dir, name)) {
			warnings = append(warnings, fmt.Sprintf("%s does not use the restored files in the state_directory %q, "+
				"which its current version lacks. If they are obsolete, delete %s on %s. Otherwise stop the app, "+
				"move all files of the app's current state_directory to a backup folder, put the restored files in their place, "+
				"and start the app",
				r.app, folder, stateDirectoryPath(r.State, folder), r.NodeName))
		}
	}
	return warnings
}
