package gitrepo

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// FindMissing returns the tracked paths that are not on disk, as in a sparse checkout. The path of a submodule ends
// with a slash.
func (f Files) FindMissing() (names []string) {
	for _, r := range f.repositories {
		for _, e := range r.index {
			_, err := os.Lstat(filepath.Join(r.dir, e.name))
			if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
				continue
			}
			name := path.Join(r.prefix, e.name)
			if e.mode == submoduleMode {
				name += "/"
			}
			names = append(names, name)
		}
	}
	return slices.Compact(names) // The index has several entries for a path with a conflict.
}

// OmitPlainFiles returns the paths without those that Git is known to track without Git LFS. If such a file looks like
// a pointer, that text is its real content, as in a test's sample.
func (f Files) OmitPlainFiles(ctx context.Context, names []string) []string {
	const fieldsPerPath = 3 // They are the path, the attribute and its value.
	isKept := map[string]bool{}
	for _, name := range names {
		isKept[name] = true
	}
	for _, r := range f.repositories {
		var input strings.Builder
		for _, e := range r.index {
			if isKept[path.Join(r.prefix, e.name)] {
				input.WriteString(e.name + "\x00")
			}
		}
		if input.Len() == 0 {
			continue
		}
		// If Git fails, the paths without an answer are kept.
		fields, _ := queryGit(ctx, r.dir, input.String(), "check-attr", "-z", "--stdin", "filter")
		for ; len(fields) >= fieldsPerPath; fields = fields[fieldsPerPath:] {
			isKept[path.Join(r.prefix, fields[0])] = fields[2] == "lfs"
		}
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !isKept[name] })
}
