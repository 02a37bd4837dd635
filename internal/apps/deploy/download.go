package deploy

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"os"

	"github.com/supvisors/supvisors/internal/apps/archive/delta"
	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// minDeltaBytes is the size from which an archive is worth the additional request that a delta needs.
const minDeltaBytes = 8 << 10

var errNotOnNode = errors.New("it does not have the archive")

// download assembles an archive from a kept one and from what other nodes send. After an interruption, it continues at
// the same byte with any node.
type download struct {
	peers contentClient
	id    contentID
	size  int64
	// baseFile is the kept archive, or nil. base is nil until the first delta needs it.
	baseFile io.ReaderAt
	base     *delta.Base
	// repackBase makes a repacked copy of the kept archive. It is nil if that is not needed, or has been tried.
	repackBase func(context.Context) (*os.File, error)
	repacked   *os.File

	file     io.WriterAt
	received int64
	sum      hash.Hash // sum covers the received bytes.
	writeErr error
}

func newDownload(peers contentClient, id contentID, size int64, file io.WriterAt) *download {
	return &download{peers: peers, id: id, size: size, file: file, sum: sha256.New()}
}

// repeatWhileGrowing calls tryNodes again as long as each failed call gets further than the one before.
func (d *download) repeatWhileGrowing(tryNodes func() error) error {
	for {
		before := d.received
		if err := tryNodes(); !errors.Is(err, rollout.ErrNoSource) || d.received <= before {
			return err
		}
	}
}

// fetchFrom gets the missing parts from a node. It gets the whole archive if the parts do not give the right
// checksum.
func (d *download) fetchFrom(ctx context.Context, node string) error {
	if d.size >= minDeltaBytes && (d.baseFile != nil || d.received > 0) {
		if err := d.fetchDelta(ctx, node); !errors.Is(err, errWrongSum) {
			return err
		}
	}
	return d.peers.getWhole(ctx, node, d.id, d.storeWhole)
}

func (d *download) fetchDelta(ctx context.Context, node string) error {
	// The signature may be large, so it only goes to a node that can use it.
	switch answer, err := d.peers.getPresence(ctx, node, d.id); {
	case err != nil:
		return err
	case answer != contentPresent:
		return peerError{error: errNotOnNode}
	}
	d.adaptBase(ctx, node)
	d.readBase(ctx)
	hasResponse, err := d.rebuild(ctx, node, d.base)
	if !hasResponse && d.baseFile != nil { // A slow link may not carry the signature in time.
		_, err = d.rebuild(ctx, node, &delta.Base{})
	}
	switch {
	case d.writeErr != nil:
		return d.writeErr
	case isPeerError(err), err != nil && ctx.Err() != nil:
		return err
	}
	// The version's checksum decides, whatever Rebuild has found.
	if err := d.verify(); err != nil {
		d.dropBase()
		return err
	}
	return nil
}

// rebuild adds the rest of the archive from a base and a node's delta.
func (d *download) rebuild(ctx context.Context, node string, base *delta.Base) (hasResponse bool, err error) {
	err = d.peers.getDelta(ctx, node, d.id, d.received, base.Signature(), func(from io.Reader) error {
		hasResponse = true
		return base.Rebuild(ctx, d, from, d.size-d.received)
	})
	return hasResponse, err
}

// adaptBase replaces the kept archive by a repacked copy if the new archive is packed. If that fails, more bytes travel.
func (d *download) adaptBase(ctx context.Context, node string) {
	if d.repackBase == nil || !d.peers.isPacked(ctx, node, d.id) {
		return
	}
	if file, err := d.repackBase(ctx); err == nil {
		d.repacked = file
		d.baseFile, d.base = file, nil
	}
	d.repackBase = nil
}

// readBase sets base. An archive that cannot be read counts as empty.
func (d *download) readBase(ctx context.Context) {
	if d.base == nil && d.baseFile != nil {
		d.base, _ = delta.ReadBase(ctx, d.baseFile)
	}
	if d.base == nil {
		d.dropBase()
	}
}

// dropBase continues with an empty base, and frees the space of a repacked copy.
func (d *download) dropBase() {
	if d.repacked != nil {
		d.repacked.Close()
	}
	d.repackBase, d.repacked = nil, nil
	d.baseFile, d.base = nil, &delta.Base{}
}

// storeWhole reads the archive from its beginning.
func (d *download) storeWhole(from io.Reader) error {
	d.restart()
	if _, err := io.Copy(d, io.LimitReader(from, d.size)); err != nil {
		return err
	}
	return d.verify()
}

// verify discards the received bytes unless they are the archive.
func (d *download) verify() error {
	if hex.EncodeToString(d.sum.Sum(nil)) != d.id.sum {
		d.restart()
		return errWrongSum
	}
	return nil
}

func (d *download) restart() {
	d.received = 0
	d.sum.Reset()
}

// Write implements io.Writer.
func (d *download) Write(p []byte) (n int, err error) {
	n, d.writeErr = d.file.WriteAt(p, d.received)
	d.received += int64(n)
	d.sum.Write(p[:n])
	return n, d.writeErr
}
