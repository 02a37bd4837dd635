package deploy

import (
	"context"
	"io"
	"math"
	"os"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/archive"
)

// An archive from curl or another tool has no chunks in common with one that package archive has packed, even if the
// files are the same. The base of such a delta is therefore a temporary, repacked copy of the kept archive. If two
// builds compress a file differently, the delta includes that file.

// repackTimeout limits the time that the repacking of a base may add to a transfer.
const repackTimeout = 30 * time.Second

func isPackedFile(file io.ReaderAt) bool {
	return archive.IsPacked(io.NewSectionReader(file, 0, math.MaxInt64))
}

// repackBase returns a repacked copy of a kept archive in an unlinked file, which the caller must close. The copy may
// take a quarter of the free space, because the new version needs room too.
func (s *versionStore) repackBase(ctx context.Context, kept *os.File) (*os.File, error) {
	ctx, cancel := context.WithTimeout(ctx, repackTimeout)
	defer cancel()
	folder := s.local.State.Path("")
	file, err := createUnlinked(folder)
	if err != nil {
		return nil, err
	}
	to := &boundedWriter{ctx: ctx, to: file, bytesLeft: int64(leastFreeBytes([]string{folder}) / 4)}
	if err := archive.Repack(ctx, to, kept); err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}

// boundedWriter fails when its context has ended, or if a write exceeds bytesLeft.
type boundedWriter struct {
	ctx       context.Context
	to        io.Writer
	bytesLeft int64
}

// Write implements io.Writer.
func (w *boundedWriter) Write(p []byte) (int, error) {
	if err := w.ctx.Err(); err != nil {
		return 0, err
	}
	w.bytesLeft -= int64(len(p))
	if w.bytesLeft < 0 {
		return 0, archive.ErrTooLarge
	}
	return w.to.Write(p)
}

// repackedBaseLifetime is how long a repacked copy waits for the upload that follows the request for its signature.
const repackedBaseLifetime = time.Minute

// repackedBases caches repacked copies by their IDs, so that the base of an upload is repacked only once. It is safe
// for concurrent use.
type repackedBases struct{ files sync.Map }

// keep takes over a file, and closes it unless take is called within repackedBaseLifetime.
func (b *repackedBases) keep(id string, file *os.File) {
	if _, isKept := b.files.LoadOrStore(id, file); isKept {
		file.Close()
		return
	}
	time.AfterFunc(repackedBaseLifetime, func() {
		if b.files.CompareAndDelete(id, file) {
			file.Close()
		}
	})
}

// take returns a kept file, which the caller must close, or nil.
func (b *repackedBases) take(id string) *os.File {
	value, _ := b.files.LoadAndDelete(id)
	file, _ := value.(*os.File)
	return file
}
