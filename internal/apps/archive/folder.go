package archive

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
)

// Folder lists the files of a folder that is to be packed.
type Folder struct {
	Size
	path    string
	entries []entry
	// hasModes is false if the file system has no Unix permissions.
	hasModes bool
	// conversions is nil unless UndoConversions was called.
	conversions map[string]Conversion
}

// ScanFolder lists a folder without reading its files, and refuses what Check would refuse in its archive. It leaves
// out .git, and the entries for which isExcluded returns true. isExcluded gets relative paths with slashes, and may be
// nil. Symbolic links inside the folder are not followed.
func ScanFolder(ctx context.Context, path string, isExcluded func(name string, isDir bool) bool) (*Folder, error) {
	f := &Folder{path: path, hasModes: runtime.GOOS != "windows"}
	top := path + "/" // The slash makes WalkDir follow the folder if it is a symbolic link.
	err := filepath.WalkDir(top, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name, err := filepath.Rel(top, path)
		if err != nil {
			return err
		}
		name = filepath.ToSlash(name)
		// In a Git submodule or worktree, .git is a file instead of a folder.
		if path != top && (d.Name() == ".git" || isExcluded != nil && isExcluded(name, d.IsDir())) {
			if d.IsDir() {
				return filepath.SkipDir
			}
			return nil
		}
		if err := f.add(path, name); err != nil {
			return err
		}
		return ctx.Err()
	})
	if err != nil {
		return nil, err
	}
	return f, nil
}

// add lists the file at path under the given name.
func (f *Folder) add(path, name string) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	e := entry{name: name, mode: info.Mode(), modified: info.ModTime(), size: info.Size()}
	if e.mode&fs.ModeSymlink != 0 {
		target, err := os.Readlink(path)
		if err != nil {
			return err
		}
		e.target = filepath.ToSlash(target)
		if filepath.IsAbs(target) || escapesRoot(name, e.target) {
			return linkError(name, e.target)
		}
	}
	if err := e.validate(); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if len(f.entries) == MaxEntries {
		return errTooMany
	}
	f.entries = append(f.entries, e)
	f.count(e)
	return nil
}

// Pack writes the listed files and the extra files as a gzipped tar archive.
func (f *Folder) Pack(to io.Writer, extra ...File) error {
	w := newWriter(to)
	for _, e := range f.entries {
		if err := f.packEntry(w, e); err != nil {
			return err
		}
	}
	return w.finish(extra...)
}

func (f *Folder) packEntry(w *writer, e entry) error {
	conversion := f.conversions[e.name]
	if e.mode.IsRegular() {
		file, err := os.Open(filepath.Join(f.path, e.name))
		if err != nil {
			return err
		}
		defer file.Close()
		// The file may have changed since the scan, for example while the client waited for another roll-out.
		info, err := file.Stat()
		if err != nil {
			return err
		}
		e.size = info.Size()
		e.modified = info.ModTime()
		e.content = file
		if conversion.HasCRLF {
			e.content, e.size, err = convertToLF(file, e.size)
			if err != nil {
				return err
			}
		}
	}
	if !f.hasModes {
		e = withGuessedMode(e)
	}
	if conversion.IsExecutable && e.mode.IsRegular() && e.mode&0o100 == 0 {
		e.mode |= (e.mode & 0o444) >> 2 // All who may read the file may execute it.
	}
	return w.add(e)
}

// withGuessedMode gives folders, scripts and ELF binaries the mode 0755, and other files 0644.
func withGuessedMode(e entry) entry {
	e.mode = e.mode.Type() | 0o755
	if !e.mode.IsRegular() {
		return e
	}
	const script, elf = "#!", "\x7fELF"
	content := bufio.NewReader(e.content)
	e.content = content
	head, _ := content.Peek(len(elf)) // A short file is fine, and the next read repeats an I/O error.
	if !bytes.HasPrefix(head, []byte(script)) && string(head) != elf {
		e.mode = 0o644
	}
	return e
}
