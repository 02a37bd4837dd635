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

// lineLimit is the longest end of a file in which its last whole line is looked for.
const lineLimit = 1 << 20

// Snapshot is the state at one moment. Its files are open, so that nothing that the daemon does later changes what is read from them.
type Snapshot struct{ files []file }

// file is one that was opened, with its size at that moment.
type file struct {
	name    string // in the archive
	size    int64
	content io.ReaderAt
	close   func() error
	late    string // the path of a file that is opened when its turn comes; else ""
}

// asideMark begins the names of what is in the state folder for the sake of a backup or a restore.
const asideMark = ".backup-"

// leftOut reports whether a file is no state, or is made again: second copies, files that are being written, damaged ones, archives of releases, folders of programs, and the list of the
// processes that run now, which another host has not.
func leftOut(path string) bool {
	name := filepath.Base(path)
	return path == "children" || path == "copies" || path == "taken-from" || path == sandbox.StateFolder || path == sandbox.RuntimeFolder ||
		strings.HasSuffix(name, ".archive") ||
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
		if strings.HasPrefix(name, "times/") { // there are two for each program, and each is good without the others
			s.files = append(s.files, file{name: "state/" + name, late: path, close: func() error { return nil }})
			return nil
		}
		f, err := open("state/"+name, path)
		if err == nil {
			s.files = append(s.files, f)
		} else if errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		return err
	})
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// AddOutside adds a file of the state that lies elsewhere, as users want it. held is what the disk has not taken yet, nil for nothing.
func (s *Snapshot) AddOutside(name, path string, held []byte) error {
	f, err := inMemory("state/"+name, held), error(nil)
	if held == nil {
		f, err = open("state/"+name, path)
	}
	if err == nil {
		s.files = append(s.files, f)
	} else if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return err
}

// AddConfig adds configuration files. One that the daemon may not read any more is left out.
func (s *Snapshot) AddConfig(paths []string) {
	for _, path := range paths {
		if f, err := open("config"+path, path); err == nil {
			s.files = append(s.files, f)
		}
	}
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
	size := int64(0)
	if err == nil {
		size = info.Size()
		if strings.Contains(name, ".jsonl") || strings.Contains(name, "/history/") {
			size, err = wholeLines(from, size)
		}
	}
	if err != nil {
		from.Close()
		return file{}, err
	}
	return file{name: name, size: size, content: from, close: from.Close}, nil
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
