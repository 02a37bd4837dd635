package gitignore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// maxFileBytes limits the size of an ignore file.
const maxFileBytes = 4 << 20

// readFile returns the text of a file, or "" if it does not exist. Like Git, it does not follow a symbolic link.
func readFile(path string) (string, error) {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", nil
	case err != nil:
		return "", err
	case !info.Mode().IsRegular():
		return "", nil
	case info.Size() > maxFileBytes:
		return "", fmt.Errorf("%s is larger than %d MiB", path, maxFileBytes>>20)
	}
	text, err := os.ReadFile(path)
	return string(text), err
}

// parseFile compiles the text of an ignore file, and returns a warning for each line that it skips. The patterns
// match paths that bytesToRunes has converted.
func parseFile(path, text string) (patterns Patterns, warnings []string) {
	if strings.Contains(text, "\x00") {
		return nil, []string{path + " has no effect, because it seems to be in UTF-16: save it as UTF-8"}
	}
	for i, line := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
		line = strings.TrimSuffix(line, "\r")
		trimmed := strings.TrimRight(line, " ")
		if trimmed != line && endsWithEscape(trimmed) {
			trimmed += " "
		}
		if trimmed == "" || trimmed[0] == '#' || endsWithEscape(trimmed) {
			continue
		}
		for strings.Contains(trimmed, "***") {
			trimmed = strings.ReplaceAll(trimmed, "***", "**")
		}
		p, err := compile(bytesToRunes(trimmed))
		if err != nil {
			warnings = append(warnings, fmt.Sprintf("%s:%d: %v", path, i+1, err))
			continue
		}
		patterns = append(patterns, p)
	}
	return patterns, warnings
}

// endsWithEscape reports whether text ends with a backslash that is not itself escaped.
func endsWithEscape(text string) bool { return (len(text)-len(strings.TrimRight(text, `\`)))%2 == 1 }

// bytesToRunes converts each byte of text to a separate rune, because Git compares bytes, whereas package regexp
// compares runes.
func bytesToRunes(text string) string {
	var b strings.Builder
	b.Grow(len(text))
	for i := range len(text) {
		b.WriteRune(rune(text[i]))
	}
	return b.String()
}

func isRepository(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, ".git"))
	return err == nil
}

// findExcludeFile returns the path of a repository's file info/exclude. In a submodule or a worktree, .git is a file
// that names Git's folder. For a worktree, the file commondir in that folder names the folder with info/exclude.
func findExcludeFile(repository string) string {
	dir := filepath.Join(repository, ".git")
	followReference := func(file, prefix string) {
		text, _ := readFile(file) // Without a readable reference, the folder stays the same.
		target := strings.TrimSpace(strings.TrimPrefix(text, prefix))
		if filepath.IsAbs(target) {
			dir = target
		} else if target != "" {
			dir = filepath.Join(filepath.Dir(file), target)
		}
	}
	followReference(dir, "gitdir:")
	followReference(filepath.Join(dir, "commondir"), "")
	return filepath.Join(dir, "info", "exclude")
}
