package snapshot

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot/datafile"
)

// A spool holds the contents of a snapshot's files in one sparse temporary file.
type spool struct {
	file *os.File
	end  int64
}

// update copies the files that may have changed since the previous index, and returns the new index.
func (s *spool) update(ctx context.Context, pass *scan, previous *index) (index, error) {
	known := previous.newCursor()
	return buildIndex(pass.source.Work, func(write func(entry) error) error {
		return pass.walk(ctx, func(f *liveFile) error {
			old, err := known.seek(f.Path, func(entry) error { return nil })
			if err != nil {
				return err
			}
			if f.isUnchangedSince(old) {
				return write(old)
			}
			if f.Kind == datafile.File {
				if err := s.copyFile(ctx, pass, f, old); err != nil {
					return err
				}
			}
			return write(f.entry)
		})
	})
}

// copyFile copies a file over its earlier copy if it fits there, and sets its offset and room. It writes only the parts
// that differ, because the kernel throttles a process that writes much, which would lengthen the pause.
func (s *spool) copyFile(ctx context.Context, pass *scan, f *liveFile, old entry) error {
	f.offset, f.room = old.offset, old.room
	growth := max(0, f.Size-old.Size)
	isNew := f.Size > f.room
	if isNew {
		f.offset, f.room, growth = s.end, f.Size, f.Size
		if f.Size > bufferSize {
			f.room *= 2 // The room for growth is a hole, which takes no space.
		}
		s.end += f.room
	}
	if err := pass.source.Reserve.check(pass.source.Work, growth); err != nil {
		return err
	}
	buffer := buffers.Get().(*[bufferSize]byte)
	defer buffers.Put(buffer)
	return pass.read(ctx, f, func(offset int64, data []byte) error {
		offset += f.offset
		earlier := buffer[:len(data)]
		n := 0
		if !isNew {
			var err error
			n, err = s.file.ReadAt(earlier, offset)
			if err != nil && err != io.EOF {
				return err
			}
		}
		clear(earlier[n:])
		for part := range slices.Chunk(data, 64<<10) {
			if !bytes.HasPrefix(earlier, part) {
				if _, err := s.file.WriteAt(part, offset); err != nil {
					return err
				}
			}
			earlier = earlier[len(part):]
			offset += int64(len(part))
		}
		return nil
	})
}

func (s *spool) read(ctx context.Context, e entry, visit visitor) error {
	if e.room < e.Size {
		return fmt.Errorf("the snapshot lacks the content of %s", e.Path)
	}
	return readParts(ctx, io.NewSectionReader(s.file, e.offset, e.Size), e.Size, visit)
}

func (s *spool) close() { s.file.Close() }
