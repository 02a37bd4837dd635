package backup

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

const (
	// lineLimit is the longest end of a file in which its last whole line is looked for.
	lineLimit = 1 << 20
	// A Snapshot copies state files of up to maxCopied bytes, and keeps at most maxOpen larger ones open.
	maxCopied = 4 << 10
	maxOpen   = 64
)

// Snapshot is the state at one moment. The files that the daemon changes are copied or open, so that later changes do
// not reach the archive. All others are opened one at a time, while the archive is written.
type Snapshot struct {
	files   []file
	open    int // how many of the files hold a descriptor
	missing []MissingFile
}

// file is one entry of the archive.
type file struct {
	name    string // in the archive
	size    int64
	content io.ReaderAt
	close   func() error

	late     string // the path of a file that is opened when its turn comes; else ""
	optional bool   // the backup is complete without this late file
}

// A MissingFile is a file of the configuration that the daemon could not read for a backup.
type MissingFile struct {
	Path   string `json:"path"`
	Reason string `json:"reason"`
}

var errNotRegular = errors.New("not a regular file")

// asideMark begins the names of what is in the state folder for the sake of a backup or a restore.
const asideMark = ".backup-"

// leftOut reports whether a file is no state, or is made again: second copies, files that are being written, damaged ones, archives and logs of releases, folders of programs, and the list of the
// processes that run now, which another host has not.
func leftOut(path string) bool {
	name := filepath.Base(path)
	return path == "children" || path == "copies" || path == "taken-from" || path == sandbox.StateFolder ||
		path == sandbox.RuntimeFolder ||
		strings.HasSuffix(name, ".archive") ||
		strings.HasPrefix(path, "releases/") && strings.HasSuffix(name, ".log") ||
		strings.HasPrefix(name, asideMark) || strings.HasPrefix(name, keptMark) ||
		strings.HasSuffix(name, ".tmp") || strings.HasSuffix(name, ".new") || strings.Contains(name, ".damaged-")
}

// Take opens the state in a folder. held has by name what the disk has not taken yet. The caller sees to it that no file is replaced meanwhile.
func Take(dir string, held map[string][]byte) (*Snapshot, error) {
	s := &Snapshot{}
	for name, data := range held {
		if filepath.IsLocal(name) && !leftOut(name) {
			s.files = append(s.files, inMemory("state/"+name, data))
		}
	}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		name, _ := filepath.Rel(dir, path)
		switch {
		case errors.Is(err, fs.ErrNotExist): // it was removed, or there is no state yet
			return nil
		case err != nil:
			return err
		case name != "." && leftOut(name) && entry.IsDir():
			return fs.SkipDir
		case !entry.Type().IsRegular() || leftOut(name) || held[name] != nil:
			return nil
		}
		return s.addState(name, path)
	})
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// addState adds a file of the state folder, unless it has just been removed.
func (s *Snapshot) addState(name, path string) error {
	f := openLater("state/"+name, path)
	// Each program has two files in times/, and each is good without the others.
	f.optional = strings.HasPrefix(name, "times/")
	// The files of a kept set never change, and there may be thousands.
	inSet, _ := filepath.Match("sets/*/*/*", name)
	if f.optional || inSet {
		s.files = append(s.files, f)
		return nil
	}
	opened, err := open(f.name, path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case opened.size <= maxCopied:
		defer opened.close()
		data, err := io.ReadAll(io.NewSectionReader(opened.content, 0, opened.size))
		if err != nil {
			return err
		}
		f = inMemory(f.name, data)
	case s.open < maxOpen:
		f = opened
		s.open++
	default:
		opened.close()
	}
	s.files = append(s.files, f)
	return nil
}

// AddOutside adds a file of the state that lies elsewhere, as users want it. held is what the disk has not taken yet, nil for nothing.
func (s *Snapshot) AddOutside(name, path string, held []byte) error {
	f := inMemory("state/"+name, held)
	err := error(nil)
	if held == nil {
		f, err = open("state/"+name, path)
	}
	if err == nil {
		s.files = append(s.files, f)
	} else if errors.Is(err, fs.ErrNotExist) || errors.Is(err, errNotRegular) { // Users may name /dev/null.
		err = nil
	}
	return err
}

// AddConfig adds the files of the configuration, and returns those that cannot be read. The manifest lists them too.
func (s *Snapshot) AddConfig(paths []string) []MissingFile {
	for _, path := range paths {
		f, err := open("config"+path, path)
		if err != nil {
			if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
				err = pathErr.Err
			}
			s.missing = append(s.missing, MissingFile{Path: path, Reason: err.Error()})
			continue
		}
		f.close()
		s.files = append(s.files, openLater(f.name, path))
	}
	return s.missing
}

func openLater(name, path string) file {
	return file{name: name, late: path, close: func() error { return nil }}
}

func inMemory(name string, data []byte) file {
	return file{name: name, size: int64(len(data)), content: bytes.NewReader(data), close: func() error { return nil }}
}

// open opens a file. Of one that grows by lines the whole ones count.
func open(name, path string) (file, error) {
	from, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return file{}, err
	}
	info, err := from.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = &fs.PathError{Op: "open", Path: path, Err: errNotRegular}
	}
	size := int64(0)
	if err == nil {
		size = info.Size()
		if growsByLines(name) {
			size, err = wholeLines(from, size)
		}
	}
	if err != nil {
		from.Close()
		return file{}, err
	}
	return file{name: name, size: size, content: from, close: from.Close}, nil
}

// growsByLines reports whether the daemon appends lines to the file with this name in the archive.
func growsByLines(name string) bool {
	name, inState := strings.CutPrefix(name, "state/")
	return inState && (strings.HasPrefix(name, "history/") ||
		filepath.Dir(name) == "." && strings.Contains(name, ".jsonl"))
}

// wholeLines returns the size of a file without a line that is being written.
func wholeLines(from io.ReaderAt, size int64) (int64, error) {
	end := make([]byte, min(size, lineLimit))
	if _, err := from.ReadAt(end, size-int64(len(end))); err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	return size - int64(len(end)-1-bytes.LastIndexByte(end, '\n')), nil
}

// Close closes the files.
func (s *Snapshot) Close() {
	for _, f := range s.files {
		f.close() // it was only read
	}
}
