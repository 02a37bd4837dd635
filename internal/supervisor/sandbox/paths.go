package sandbox

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// canonical cleans a path and replaces the prefix /var/run, which is a symbolic link, with /run.
func canonical(path string) string {
	path = filepath.Clean(path)
	if strings.HasPrefix(path+"/", "/var/run/") {
		return strings.TrimPrefix(path, "/var")
	}
	return path
}

// Contains reports whether an absolute path is a folder or lies below it. It compares only the names.
func Contains(folder, path string) bool {
	return strings.HasPrefix(canonical(path)+"/", strings.TrimSuffix(canonical(folder), "/")+"/")
}

// Folders returns the state and runtime folders that a daemon makes for a process. stateDir is the state folder of a
// daemon that is not root.
func (s System) Folders(p *process.Protection, stateDir string) (paths []string) {
	for _, kind := range []folderKind{stateFolders, runtimeFolders} {
		parent := kind.rootParent
		if !s.Root {
			parent = filepath.Join(stateDir, kind.name)
		}
		for _, name := range kind.names(p) {
			paths = append(paths, filepath.Join(parent, name))
		}
	}
	return paths
}

// A Grant is a path in the option writable or readable.
type Grant struct {
	Option, Path string
}

// SoleGrants returns the paths of writable and readable that the process cannot also reach through a folder above
// them. Landlock ties a rule to an inode, so the process loses such a path if another file takes its name.
func (s System) SoleGrants(p *process.Protection, directory, stateDir string) (sole []Grant) {
	open := slices.Concat(s.Folders(p, stateDir), strings.Fields(devicePaths))
	if p.Protect || p.PrivateTmp {
		open = append(open, tmpFolders...)
	}
	if p.Protect && isWritableDirectory(directory) {
		open = append(open, directory)
	}
	collect := func(option string, paths []string) {
		for _, path := range paths {
			path = strings.TrimPrefix(path, "-")
			isAbove := func(folder string) bool { return Contains(strings.TrimPrefix(folder, "-"), filepath.Dir(path)) }
			if !slices.ContainsFunc(open, isAbove) {
				sole = append(sole, Grant{Option: option, Path: path})
			}
		}
	}
	open = append(open, p.Writable...)
	collect("writable", p.Writable)
	open = slices.Concat(open, p.Readable, strings.Fields(systemPaths))
	collect("readable", p.Readable)
	return sole
}

// isWritableDirectory reports whether the protect option lets a process write to its working directory. "/" is
// excluded, because everything would be writable.
func isWritableDirectory(directory string) bool {
	return directory != "" && filepath.Clean(directory) != "/"
}
