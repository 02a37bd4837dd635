package ini

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Load reads a configuration file and the files that its [include] section names. Patterns are relative to the
// directory of the main file, and the matches of each pattern are read in name order. Nested includes are not
// followed.
//
// vars supplies the placeholders of the "files" option, and should define here and host_node_name. The returned
// error joins the errors of all invalid files.
func Load(path string, vars Vars) (*Document, error) { return Loader{}.Load(path, vars) }

// Loader controls how configuration files are read. The zero value reads them from disk.
type Loader struct {
	// Read, if not nil, replaces os.ReadFile. An *fs.PathError is treated as a file system error. Any other
	// error fails the whole load, even for an included file.
	Read func(path string) ([]byte, error)
	// Draft holds file contents that take precedence over the files on disk.
	Draft  Draft
	Admits Filter
	// IsStored makes LoadFiles read the files as ParseStored does.
	IsStored bool
}

func (l Loader) read(path string) ([]byte, error) {
	if data, ok := l.Draft[path]; ok {
		return data, nil
	}
	if l.Read != nil {
		return l.Read(path)
	}
	return os.ReadFile(path)
}

// Load is like the package-level Load, but reads files as l specifies.
func (l Loader) Load(path string, vars Vars) (*Document, error) {
	d, err := l.loadOne(path, nil)
	if err != nil || !d.Has("include") {
		return d, err
	}
	base, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return nil, fmt.Errorf("could not read config file %s: %w", path, err)
	}
	d.expandHere(base)
	patterns, pos, err := d.Patterns(base, vars)
	if err != nil {
		return nil, err
	}
	var errs []error
	for _, pattern := range patterns {
		errs = append(errs, d.include(pattern, l.Draft.glob(pattern), pos, l.read))
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return d, nil
}

// Patterns returns the absolute patterns of [include], and the position of its "files" option. base is the
// directory of the main file.
func (d *Document) Patterns(base string, vars Vars) (patterns []string, pos Position, err error) {
	files, ok := d.Lookup("include", "files")
	if !ok {
		return nil, pos, &IncludeError{
			Pos: d.Header("include"),
			Err: errors.New(".ini file has [include] section, but no files setting"),
		}
	}
	text, err := Expand(files.Text, "include.files", vars)
	if err != nil {
		return nil, pos, &IncludeError{Pos: files.Pos, Err: err}
	}
	for _, pattern := range strings.FieldsFunc(text, isSpace) {
		patterns = append(patterns, join(base, pattern))
	}
	return patterns, files.Pos, nil
}

// IncludeError reports an invalid [include] section, or an included file that Loader.Read rejected.
type IncludeError struct {
	Pos Position
	Err error
}

// Error implements error with Supervisor's text.
func (e *IncludeError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *IncludeError) Unwrap() error { return e.Err }

// LoadOne reads the selected sections of one file without following [include], as supervisorctl does. A syntax
// error in any section fails the load. The error messages match Supervisor's.
func LoadOne(path string, only func(section string) bool) (*Document, error) {
	return Loader{}.loadOne(path, only)
}

func (l Loader) loadOne(path string, only func(section string) bool) (*Document, error) {
	text, err := l.read(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, &FileError{Path: path, Verb: "find", Err: err}
	case isPathError(err):
		return nil, &FileError{Path: path, Verb: "read", Err: err}
	case err != nil:
		return nil, err
	}
	d := newDocument()
	d.only = only
	d.admits = l.Admits
	if err := d.add(path, string(text)); err != nil {
		return nil, err
	}
	return d, nil
}

// FileError reports that the configuration file is missing or unreadable.
type FileError struct {
	Path string
	// Verb names the operation that failed: "find" or "read".
	Verb string
	Err  error
}

// Error implements error with Supervisor's text.
func (e *FileError) Error() string { return fmt.Sprintf("could not %s config file %s", e.Verb, e.Path) }

// Unwrap returns the underlying file system error.
func (e *FileError) Unwrap() error { return e.Err }

// isPathError reports whether err is a file system error, as opposed to a rejection by Loader.Read.
func isPathError(err error) bool {
	var system *fs.PathError
	return errors.As(err, &system)
}

func (d *Document) include(pattern string, files []string, pos Position, read func(path string) ([]byte, error)) error {
	if len(files) == 0 {
		d.Skipped = append(d.Skipped, Skipped{Path: pattern, Pos: pos})
	}
	var errs []error
	for _, file := range files {
		text, err := read(file)
		switch {
		case isPathError(err):
			d.Skipped = append(d.Skipped, Skipped{Path: file, Pos: pos, Err: err})
			continue
		case err != nil:
			errs = append(errs, &IncludeError{Pos: pos, Err: err})
			continue
		}
		d.Included = append(d.Included, file)
		errs = append(errs, d.add(file, string(text)))
		d.expandHere(filepath.Dir(file))
	}
	return errors.Join(errs...)
}

// join works like Python's os.path.join: an absolute pattern replaces the base, and the result is not cleaned.
func join(base, pattern string) string {
	if strings.HasPrefix(pattern, "/") {
		return pattern
	}
	return strings.TrimSuffix(base, "/") + "/" + pattern
}
