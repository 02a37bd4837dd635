package filewatch

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// Files holds the state of a task's files by path. It can be saved as JSON for Watcher.NewTask.
type Files map[string]State

// State is the metadata that reveals a change to a file without reading it. Links are followed. A directory has
// only Device and Inode, so it changes when it is replaced, but not when its content changes.
type State struct {
	Size   int64  `json:"size"`
	At     int64  `json:"at"` // modification time in Unix nanoseconds
	Device uint64 `json:"device"`
	Inode  uint64 `json:"inode"`
}

// editorFiles matches the swap, lock and backup files that vim, nano, Emacs and Kate keep beside an open file.
var editorFiles = []string{"*.swp", ".*.sw[a-px]", "*.kate-swp", ".#*", "#*#", "*~"}

// isEditorFile reports whether a path belongs to an editor, and the pattern that matches it does not ask for such files.
func isEditorFile(pattern, path string) bool {
	return slices.ContainsFunc(editorFiles, func(kind string) bool {
		return matches(kind, filepath.Base(path)) && !matches(kind, filepath.Base(pattern))
	})
}

func matches(pattern, name string) bool {
	isMatch, _ := filepath.Match(pattern, name) // All patterns are known to be valid.
	return isMatch
}

// scan returns the regular files that match the patterns. It also returns directories that a pattern names
// without a wildcard in its last element, such as a link to the current release.
func (t *Task) scan() Files {
	files := Files{}
	for _, pattern := range t.patterns {
		found, _ := filepath.Glob(pattern)
		for _, path := range found {
			info, err := os.Stat(path)
			if err != nil || isEditorFile(pattern, path) {
				continue
			}
			stat := info.Sys().(*syscall.Stat_t)
			state := State{Device: uint64(stat.Dev), Inode: uint64(stat.Ino)}
			switch {
			case info.Mode().IsRegular():
				state.Size, state.At = info.Size(), info.ModTime().UnixNano()
				files[path] = state
			case info.IsDir() && filepath.Base(path) == filepath.Base(pattern):
				files[path] = state
			}
		}
	}
	return files
}

// findChanges returns the files that are new or differ from the known state, and then those that have been deleted.
func (t *Task) findChanges(files Files) (paths []string) {
	known := t.Known()
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if before, wasThere := known[path]; !wasThere || before != files[path] {
			paths = append(paths, path)
		}
	}
	for _, path := range slices.Sorted(maps.Keys(known)) {
		if _, isThere := files[path]; !isThere && t.isDeletedFromFolder(path) {
			paths = append(paths, path)
		}
	}
	return paths
}

// isDeletedFromFolder reports whether a file that a wildcard has matched is gone from a folder that still exists. The
// loss of a named file or of a whole folder is no change, because a program could not start without them.
func (t *Task) isDeletedFromFolder(path string) bool {
	_, fileErr := os.Stat(path)
	_, folderErr := os.Stat(filepath.Dir(path))
	if !errors.Is(fileErr, fs.ErrNotExist) || folderErr != nil {
		return false
	}
	return slices.ContainsFunc(t.patterns, func(pattern string) bool {
		return filepath.Base(pattern) != filepath.Base(path) && matches(pattern, path) && !isEditorFile(pattern, path)
	})
}
