package gitrepo

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// hasChanges reports whether a folder has changed or untracked files. It runs no filter. Each submodule may define
// filters of its own, so hasChanges visits the submodules itself.
func hasChanges(ctx context.Context, dir string) (bool, error) {
	if isDirty, err := hasOwnChanges(ctx, dir); isDirty || err != nil {
		return isDirty, err
	}
	index, err := readIndex(ctx, dir)
	if err != nil {
		return false, err
	}
	for _, e := range index {
		if e.mode != submoduleMode {
			continue
		}
		submodule := filepath.Join(dir, e.name)
		if _, err := os.Lstat(filepath.Join(submodule, ".git")); err != nil || submodule == dir {
			continue // The submodule is not checked out.
		}
		if isDirty, err := hasChanges(ctx, submodule); isDirty || err != nil {
			return isDirty, err
		}
	}
	return false, nil
}

// hasOwnChanges is like hasChanges, but ignores the files inside submodules.
func hasOwnChanges(ctx context.Context, dir string) (bool, error) {
	s, err := readSettings(ctx, dir)
	if err != nil {
		return false, err
	}
	overrides, err := s.filterOverrides()
	if err != nil {
		return false, err
	}
	changes, err := queryGit(ctx, dir, "", append(overrides, "status", "-z", "--porcelain=v2",
		"--untracked-files=normal", "--ignore-submodules=dirty", "--", ".")...)
	changes = slices.DeleteFunc(changes, func(record string) bool { return strings.HasPrefix(record, "#") })
	if err != nil || len(changes) == 0 {
		return false, err
	}
	if overrides == nil || slices.ContainsFunc(changes, isCertainChange) {
		return true, nil
	}
	// Git compares the content of files that are as new as the index, as in a fresh clone. Without its filter, a file
	// of Git LFS then seems to be modified.
	modified, err := runGitWithInput(ctx, dir, "", append(overrides, "ls-files", "-z", "--modified", "--debug")...)
	return countUntouched(dir, modified) < len(changes), err
}

// isCertainChange reports whether a record of git status shows a change other than modified content on disk.
func isCertainChange(record string) bool {
	var headMode, indexMode, diskMode string
	_, err := fmt.Sscanf(record, "1 .M N... %s %s %s", &headMode, &indexMode, &diskMode)
	return err != nil || indexMode != diskMode
}

// countUntouched counts the files in the output of ls-files --debug that still have the time and the size that the
// index records. If Git changes that format, no file counts.
func countUntouched(dir, output string) (count int) {
	record := regexp.MustCompile(`(?s)([^\x00]+)\x00.*?mtime: (\d+:\d+).*?size: (\d+).*?\n`)
	for _, match := range record.FindAllStringSubmatch(output, -1) {
		info, err := os.Lstat(filepath.Join(dir, match[1]))
		if err != nil {
			continue
		}
		modified := fmt.Sprintf("%d:%d", info.ModTime().Unix(), info.ModTime().Nanosecond())
		if match[2] == modified && match[3] == fmt.Sprint(uint32(info.Size())) {
			count++
		}
	}
	return count
}
