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

	statefolder "github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

const (
	// lineLimit is the number of bytes at the end of a file that are searched for the last newline.
	lineLimit = 1 << 20
	// A Snapshot copies state files of up to maxCopied bytes, and keeps at most maxOpen larger ones open. The few JSON
	// files at the top of the folder do not count. They refer to each other, so they must be from the same moment.
	maxCopied = 4 << 10
	maxOpen   = 64
)

// Snapshot is the state at one moment. The files that the daemon changes are copied or open, so that later changes do
// not reach the archive. All others are opened one at a time, while the archive is written.
type Snapshot struct {
	files   []file
	open    int // open is the number of open files that count for maxOpen.
	missing []MissingFile
}

// file is one entry of the archive.
type file struct {
	name    string // name is the path inside the archive.
	size    int64
	content io.ReaderAt
	close   func() error

	// deferredPath is set for a file that is only opened when it is written to the archive.
	deferredPath string
	// optional is true if the backup may omit this file when it has been deleted in the meantime.
	optional bool
}

// A MissingFile is a file of the configuration that the daemon could not read for a backup.
type MissingFile struct {
	Path   string `json:"path"`
	Reason string `json:"reason"`
}

var errNotRegular = errors.New("not a regular file")

// tempPrefix starts the names of the temporary files that a backup or restore creates in the state folder.
const tempPrefix = ".backup-"

// isExcluded reports whether a backup omits the file because it is not state or can be recreated. That covers
// second copies, temporary and damaged files, release archives and logs, the programs' own directories, the data
// of apps, and the list of running processes, which is meaningless on another host.
func isExcluded(path string) bool {
	name := filepath.Base(path)
	isDisplacedData, _ := filepath.Match("set-aside/*/*/"+statefolder.AppDataFolder, path)
	return path == "children" || path == "copies" || path == "taken-from" || path == sandbox.StateFolder ||
		path == sandbox.RuntimeFolder || path == statefolder.AppDataFolder || isDisplacedData ||
		strings.HasSuffix(name, ".archive") ||
		(strings.HasPrefix(path, "releases/") || strings.HasPrefix(path, "apps/")) && strings.HasSuffix(name, ".log") ||
		strings.HasPrefix(name, tempPrefix) || strings.HasPrefix(name, replacedMark) ||
		strings.HasSuffix(name, ".tmp") || strings.HasSuffix(name, ".new") || strings.Contains(name, ".damaged-")
}

// Take creates a snapshot of the state in dir. The map unwritten holds content that is not on disk yet, by file
// name. The caller must ensure that no file is replaced during the call.
func Take(dir string, unwritten map[string][]byte) (*Snapshot, error) {
	s := &Snapshot{}
	for name, data := range unwritten {
		if filepath.IsLocal(name) && !isExcluded(name) {
			s.files = append(s.files, inMemory("state/"+name, data))
		}
	}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		name, _ := filepath.Rel(dir, path)
		switch {
		// The file was just removed, or the state folder does not exist yet.
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil:
			return err
		case name != "." && isExcluded(name) && entry.IsDir():
			return fs.SkipDir
		case !entry.Type().IsRegular() || isExcluded(name) || unwritten[name] != nil:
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
	// Each program has two files in times/. They are independent, so a missing one does not invalidate the
	// backup.
	f.optional = strings.HasPrefix(name, "times/")
	// The files of a retained configuration set never change, and there may be thousands, so they are opened
	// later.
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
	case filepath.Dir(name) == "." && filepath.Ext(name) == ".json":
		f = opened
	case s.open < maxOpen:
		f = opened
		s.open++
	default:
		opened.close()
	}
	s.files = append(s.files, f)
	return nil
}

// AddOutside adds a state file that the user has configured outside the state folder. If unwritten is not nil,
// it is used instead of the content on disk.
func (s *Snapshot) AddOutside(name, path string, unwritten []byte) error {
	f := inMemory("state/"+name, unwritten)
	err := error(nil)
	if unwritten == nil {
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
	return file{name: name, deferredPath: path, close: func() error { return nil }}
}

func inMemory(name string, data []byte) file {
	return file{name: name, size: int64(len(data)), content: bytes.NewReader(data), close: func() error { return nil }}
}

// open opens a file for the archive. For an append-only file, the size excludes a partial last line.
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
			size, err = endOfLastLine(from, size)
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

// endOfLastLine returns the size of a file without a partial last line that is still being written.
func endOfLastLine(from io.ReaderAt, size int64) (int64, error) {
	end := make([]byte, min(size, lineLimit))
	if _, err := from.ReadAt(end, size-int64(len(end))); err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	return size - int64(len(end)-1-bytes.LastIndexByte(end, '\n')), nil
}

// Close closes the files.
func (s *Snapshot) Close() {
	for _, f := range s.files {
		// The file was only read, so a close error does not matter.
		f.close()
	}
}
