package archive

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"time"
)

// Size is the number of regular files in a folder or an archive, and their total length when they are unpacked.
type Size struct {
	Files int
	Bytes int64
}

func (s *Size) count(e entry) {
	if e.mode.IsRegular() {
		s.Files++
		s.Bytes += e.size
	}
}

// Inspection is the result of Inspect.
type Inspection struct {
	Size
	// Path is the path that the wanted file has in the archive, or would have.
	Path string
	// Content is the beginning of that file. It is nil if the archive has no such regular file.
	Content  []byte
	Mode     fs.FileMode
	Modified time.Time
	// LFSPointers has the paths of the files that are pointers of Git LFS.
	LFSPointers []string
}

// Inspect measures an archive, and reads at most maxBytes of the file that Unpack would put at the top of the new
// folder under the given name.
func Inspect(ctx context.Context, archive *os.File, name string, maxBytes int64) (Inspection, error) {
	var finder topFinder
	result := Inspection{Path: name}
	// Only the last entry shows whether the archive has a top-level folder, so there are two candidates.
	candidates := map[string]File{}
	entries := 0
	err := readEntries(ctx, archive, func(e entry) (err error) {
		if err := e.validate(); err != nil {
			return fmt.Errorf("%s: %w", quote(e.name), err)
		}
		entries++
		if entries > MaxEntries {
			return errTooMany
		}
		result.count(e)
		finder.observe(e)
		at := path.Clean(e.name)
		hasWantedName := at == name || at == path.Join(finder.top, name)
		if e.mode.IsRegular() && !e.isHardLink && hasWantedName {
			file := File{Mode: e.mode, Modified: e.modified}
			file.Content, err = io.ReadAll(io.LimitReader(e.content, maxBytes))
			candidates[at] = file
		} else if e.mayBeLFSPointer() {
			result.LFSPointers, err = appendIfLFSPointer(result.LFSPointers, at, e.content)
		}
		return err
	})
	if !finder.hasNoTop {
		result.Path = path.Join(finder.top, name)
	}
	file := candidates[result.Path]
	result.Content, result.Mode, result.Modified = file.Content, file.Mode, file.Modified
	return result, err
}

// Repack copies an archive that has passed Inspect or Check as a gzipped tar archive that suits package delta.
func Repack(ctx context.Context, to io.Writer, archive *os.File) error {
	w := newWriter(to)
	if err := readEntries(ctx, archive, w.add); err != nil {
		return err
	}
	return w.finish()
}

// ReplaceFile copies an archive that has passed Inspect as a gzipped tar archive, in which one file is replaced or
// added.
func ReplaceFile(ctx context.Context, to io.Writer, archive *os.File, file File) error {
	w := newWriter(to)
	err := readEntries(ctx, archive, func(e entry) error {
		if path.Clean(e.name) == file.Name {
			return nil
		}
		return w.add(e)
	})
	if err != nil {
		return err
	}
	return w.finish(file)
}
