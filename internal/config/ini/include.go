package ini

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Load reads a configuration file and the files that its [include] section names. A pattern is relative to the directory of
// the file; each pattern's files are read in the order of their names. Files included by an included file are not read.
//
// vars are the expansions of the files= option; here and host_node_name belong to them. The error joins one error per file
// that is no configuration text.
func Load(path string, vars Vars) (*Document, error) { return Loader{}.Load(path, vars) }

// Loader says how files are read. The zero value reads them from the disk as they are.
type Loader struct {
	// Read replaces os.ReadFile. Its *fs.PathError is treated like an error of the file system; any other error refuses a file, an included one too, and
	// with it the whole configuration.
	Read   func(path string) ([]byte, error)
	Draft  Draft // counts in place of the disk
	Admits Filter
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

// Load is the function Load with this way to read files.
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

// Patterns returns the absolute patterns of [include], and the position of their option. base is the directory of the main file.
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

// IncludeError is a fault of the [include] section itself, or that a file it names was refused.
type IncludeError struct {
	Pos Position
	Err error
}

// Error implements error with Supervisor's text.
func (e *IncludeError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *IncludeError) Unwrap() error { return e.Err }

// LoadOne reads some sections of one file without what it includes, as supervisorctl does. A line that cannot be understood is an error
// wherever it is. The texts of the errors are Supervisor's.
func LoadOne(path string, only func(section string) bool) (*Document, error) {
	return Loader{}.loadOne(path, only)
}

func (l Loader) loadOne(path string, only func(section string) bool) (*Document, error) {
	text, err := l.read(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, &FileError{Path: path, Verb: "find", Err: err}
	case isSystem(err):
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

// FileError says that the configuration file is not there or cannot be read.
type FileError struct {
	Path string
	Verb string // "find" or "read"
	Err  error
}

// Error implements error with Supervisor's text.
func (e *FileError) Error() string { return fmt.Sprintf("could not %s config file %s", e.Verb, e.Path) }

// Unwrap returns the error of the system.
func (e *FileError) Unwrap() error { return e.Err }

// isSystem reports whether an error is one of the system about a file, of which Supervisor has its own opinion.
func isSystem(err error) bool {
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
		case isSystem(err):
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

// join is Python's os.path.join: an absolute pattern replaces the base, and nothing is cleaned away.
func join(base, pattern string) string {
	if strings.HasPrefix(pattern, "/") {
		return pattern
	}
	return strings.TrimSuffix(base, "/") + "/" + pattern
}
