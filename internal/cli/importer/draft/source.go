package draft

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/textfile"
)

// maxFileSize limits the size of an input file, so that a large log or archive is not loaded into memory.
const maxFileSize = 16 << 20

// Source is an input file, decoded to UTF-8 and split into lines without line terminators.
type Source struct {
	Path  string // as the user wrote it
	Lines []string
}

// Text returns the lines, each with a line feed.
func (f Source) Text() string { return strings.Join(f.Lines, "\n") + "\n" }

// Folder returns the absolute path of the folder of the file.
func (f Source) Folder() string { return filepath.Dir(Absolute(f.Path)) }

// Statements returns the lines that are neither empty nor comments, as settings without a name.
func (f Source) Statements() (all Settings) {
	for i, line := range f.Lines {
		line = strings.TrimSpace(line)
		if line != "" && line[0] != '#' {
			all = append(all, &Setting{File: f.Path, Line: i + 1, Value: line})
		}
	}
	return all
}

// ReadSource returns the lines even if their encoding is an error, so that the caller can recognise the format.
func ReadSource(path string) (Source, error) {
	file, err := os.Open(path)
	if err != nil {
		return Source{Path: path}, ReadError(path, err)
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, maxFileSize+1))
	if err != nil {
		return Source{Path: path}, ReadError(path, err)
	}
	return decode(path, data)
}

// ReadError describes why a path cannot be read, and names the path once.
func ReadError(path string, err error) error {
	return fmt.Errorf("%s: cannot read it: %w", path, cmp.Or(errors.Unwrap(err), err))
}

// decode converts the content of a file to a Source. Only comments may have bytes that are not UTF-8.
func decode(path string, data []byte) (f Source, err error) {
	f.Path = path
	if len(data) > maxFileSize {
		return f, fmt.Errorf("%s: it has more than %d MB. Check the path", path, maxFileSize>>20)
	}
	text, err := textfile.Decode(path, string(data))
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
	for line := range strings.Lines(text) {
		line = strings.TrimPrefix(strings.TrimSuffix(line, "\n"), "\ufeff")
		f.Lines = append(f.Lines, line)
		comment := strings.IndexAny(strings.TrimSpace(line), "#;") == 0
		if err == nil && !comment && !utf8.ValidString(line) {
			err = fmt.Errorf("%s:%d: the line is not in UTF-8. Save the file as UTF-8", path, len(f.Lines))
		}
	}
	return f, err
}

// IsFile reports whether a path leads to a regular file.
func IsFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// Absolute returns the absolute path, or the path itself if the working directory is unknown.
func Absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}

// Within resolves a path that can be relative to a folder.
func Within(folder, path string) string {
	path = ini.ExpandUser(path)
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(folder, path)
}
