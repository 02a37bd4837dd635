package deploy

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/supvisors/supvisors/internal/archive"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
)

// upload is an archive received from a client. Its file is already unlinked, so nothing remains if the daemon
// is killed.
type upload struct {
	file *os.File
	size int64
	sum  string

	// fileSum is the SHA-256 of the client's data if that was a single file and not an archive. Otherwise it is
	// "".
	fileSum string
}

var errUnnamedFile = errors.New("it is damaged, or no archive; a single file needs a name: " +
	"deploy it by its path, or add file=NAME to the URL")

// receive stores a client's upload in the state folder. It rejects an archive that the nodes could not unpack,
// so that no release number is wasted on it.
func (r *versionStore) receive(ctx context.Context, from io.Reader, name string, limit int64) (*upload, error) {
	sent, err := r.receiveFile(from, name, limit)
	if err != nil {
		return nil, err
	}
	u, err := r.makeArchive(ctx, sent, name, limit)
	if u != sent {
		sent.file.Close()
	}
	if errors.Is(err, archive.ErrTooLarge) {
		return nil, tooLarge(name+", unpacked,", limit)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return u, nil
}

// receiveFile stores up to limit bytes from a client in the state folder.
func (r *versionStore) receiveFile(from io.Reader, name string, limit int64) (*upload, error) {
	sent, err := r.writeUpload(func(w io.Writer) error {
		_, err := io.Copy(w, io.LimitReader(from, limit+1))
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("%s did not arrive: %w", name, err)
	}
	if sent.size > limit {
		sent.file.Close()
		return nil, tooLarge(name, limit)
	}
	return sent, nil
}

// makeArchive returns sent if that is a valid archive, and wraps a single file in a new tar archive. The nodes
// thus receive only archives, and an older daemon, which would unzip a jar file, ends up with the same files.
func (r *versionStore) makeArchive(ctx context.Context, sent *upload, name string, limit int64) (*upload, error) {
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
	wrapped, err := r.writeUpload(func(w io.Writer) error { return archive.Wrap(ctx, w, sent.file, name, limit) })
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
func (r *versionStore) writeUpload(write func(io.Writer) error) (*upload, error) {
	if err := r.deps.State.Claim(); err != nil {
		return nil, err
	}
	to, err := newSpool(r.deps.State.Path(""))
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

// submitUpload starts the roll-out of an upload, and offers it until all nodes have fetched it. It takes over the file.
func (r *versionStore) submitUpload(ctx context.Context, order beginRequest, u *upload) (rollout.Rollout, error) {
	r.offered.Store(u, nil)
	endOffer := func() {
		r.offered.Delete(u)
		u.file.Close()
	}
	to := &order.Order.To
	to.Sum = u.sum
	to.Size = u.size
	to.FileSum = u.fileSum
	started, err := r.submitToMaster(ctx, order)
	if err != nil {
		endOffer()
		return rollout.Rollout{}, err
	}
	r.holdUntilPrepared(started, endOffer)
	return started, nil
}
