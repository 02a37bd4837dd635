package archive

import (
	"bufio"
	"bytes"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Conversion says how a regular file of a checkout differs from the file that Git would store.
type Conversion struct {
	// HasCRLF is true if Git would replace each CRLF with LF.
	HasCRLF bool
	// IsLink is true if the file stands for a symbolic link, and contains its target.
	IsLink bool
	// IsExecutable is true if Git keeps the executable bit, whatever the mode on disk is.
	IsExecutable bool
}

// UndoConversions makes Pack write files as Git would store them. The keys are relative paths with slashes. Like
// ScanFolder, UndoConversions refuses a link that leaves the folder. Size still counts the files as they are on disk.
func (f *Folder) UndoConversions(conversions map[string]Conversion) error {
	f.conversions = conversions
	for i, e := range f.entries {
		if !e.mode.IsRegular() || !conversions[e.name].IsLink {
			continue
		}
		target, err := readLinkFile(filepath.Join(f.path, e.name))
		switch {
		case err != nil:
			return err
		case target == "":
		case escapesRoot(e.name, target):
			return linkError(e.name, target)
		default:
			f.entries[i] = entry{name: e.name, mode: fs.ModeSymlink | fs.ModePerm, modified: e.modified, target: target}
		}
	}
	return nil
}

// readLinkFile returns the target in a file that stands for a link. It returns "" if the user has replaced the target
// with other content, such as a copy of the linked file.
func readLinkFile(path string) (string, error) {
	const pathMax = 4096
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, pathMax))
	target := strings.TrimRight(string(text), "\r\n")
	if err != nil || len(text) == pathMax || strings.ContainsAny(target, "\x00\n") {
		return "", err
	}
	if len(target) < len(text) { // Git writes no line end, but an editor does.
		if _, err := os.Lstat(filepath.Join(filepath.Dir(path), target)); err != nil {
			return "", nil
		}
	}
	return filepath.ToSlash(target), nil
}

// convertToLF returns the first diskSize bytes of a file with LF in place of CRLF. The file is read twice, because a
// tar header needs the size before the content.
func convertToLF(file io.ReaderAt, diskSize int64) (content io.Reader, size int64, err error) {
	open := func() io.Reader { return lfReader{from: bufio.NewReader(io.NewSectionReader(file, 0, diskSize))} }
	size, err = io.Copy(io.Discard, open())
	return open(), size, err
}

// lfReader replaces each CRLF with LF.
type lfReader struct{ from *bufio.Reader }

func (r lfReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	n = copy(p, bytes.ReplaceAll(p[:n], []byte("\r\n"), []byte("\n")))
	if err == nil && n > 0 && p[n-1] == '\r' {
		var next []byte
		next, err = r.from.Peek(1)
		if string(next) == "\n" {
			p[n-1], err = r.from.ReadByte()
		}
	}
	return n, err
}
