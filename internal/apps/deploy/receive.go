package deploy

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"

	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/apps/archive/delta"
)

// upload is an archive received from a client. Its file is already unlinked, so nothing remains if the daemon
// is killed.
type upload struct {
	file *os.File
	size int64
	sum  string

	// fileSum is the SHA-256 of the user's file if that was wrapped or repacked, and otherwise "".
	fileSum string
}

var errUnnamedFile = errors.New(
	"it is damaged, or not an archive; a single file needs a name: deploy it by its path, or add file=NAME to the URL")

// receive stores a client's upload in the state folder. It rejects an archive that the nodes could not unpack,
// so that no release number is wasted on it. Its errors are faults.
func (s *versionStore) receive(
	ctx context.Context, name string, q uploadQuery, body *uploadBody, limit int64,
) (*upload, error) {
	sent, err := s.receiveFile(ctx, name, q, body, limit)
	if err != nil {
		return nil, err
	}
	u, err := s.makeArchive(ctx, sent, q.file, limit)
	if u != sent {
		sent.file.Close()
	}
	if errors.Is(err, archive.ErrTooLarge) {
		return nil, failedFault("%v", tooLarge(q.file+", unpacked,", limit))
	}
	if err != nil {
		return nil, failedFault("%s: %v", q.file, err)
	}
	return u, nil
}

// receiveFile stores a file of up to limit bytes, which a client sends whole or as a delta, in the state folder. Its
// errors are faults.
func (s *versionStore) receiveFile(
	ctx context.Context, name string, q uploadQuery, body *uploadBody, limit int64,
) (*upload, error) {
	sent, err := s.writeUpload(func(w io.Writer) error {
		if q.base != "" {
			return s.rebuildUpload(ctx, w, name, q.base, body, limit)
		}
		size, err := io.Copy(w, io.LimitReader(body, limit+1))
		if size > limit {
			return archive.ErrTooLarge
		}
		return err
	})
	switch {
	case errors.Is(err, errUnusableBase):
		return nil, err
	case errors.Is(err, archive.ErrTooLarge), errors.Is(err, delta.ErrTooLarge):
		return nil, failedFault("%v", tooLarge(q.file, limit))
	case err != nil:
		return nil, failedFault("%s did not arrive: %v", q.file, err)
	}
	sent.fileSum = q.repackedFrom
	return sent, nil
}

// makeArchive returns sent if that is a valid archive, and wraps a single file in a new tar archive. The nodes
// thus receive only archives.
func (s *versionStore) makeArchive(ctx context.Context, sent *upload, name string, limit int64) (*upload, error) {
	isSingle, err := archive.IsSingleFile(ctx, sent.file, name)
	switch {
	case err != nil:
		return nil, err
	case !isSingle:
		if err := archive.Check(ctx, sent.file, limit); err != nil {
			return nil, err
		}
		return sent, nil
	case name == unnamedFile:
		return nil, errUnnamedFile
	}
	wrapped, err := s.writeUpload(func(w io.Writer) error { return archive.Wrap(ctx, w, sent.file, name, limit) })
	if err != nil {
		return nil, err
	}
	if wrapped.size > limit {
		wrapped.file.Close()
		return nil, archive.ErrTooLarge
	}
	wrapped.fileSum = sent.sum
	return wrapped, nil
}

// writeUpload returns a new upload with the content that write produces.
func (s *versionStore) writeUpload(write func(io.Writer) error) (*upload, error) {
	if err := s.local.State.Claim(); err != nil {
		return nil, err
	}
	to, err := newSpool(s.local.State.Path(""))
	if err != nil {
		return nil, err
	}
	sum := sha256.New()
	if err := write(io.MultiWriter(to, sum)); err != nil {
		to.file.Close()
		return nil, err
	}
	return &upload{file: to.file, size: to.size, sum: hex.EncodeToString(sum.Sum(nil))}, nil
}
