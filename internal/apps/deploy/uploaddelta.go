package deploy

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/archive/delta"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/rpc"
)

// This file lets a client upload only the delta to a kept version. The node rebuilds the archive while it receives the
// delta, so all later checks see a whole archive.

// maxSignatureReaders is the number of archives that a node reads at once for the signatures that clients request.
const maxSignatureReaders = 2

var errUnusableBase = rpc.NewFault(rpc.NoFile, "this node cannot rebuild the version from that base: send the whole archive")

// serveSignature responds with the signature of the newest version that this node keeps.
func (p *Part) serveSignature(w http.ResponseWriter, r *http.Request, store *versionStore, name string) {
	ctx := r.Context()
	if err := p.authorizeSignature(ctx, store.kind, name); err != nil {
		writeUploadFault(w, rpc.AsFault(err))
		return
	}
	isPacked, err := strconv.ParseBool(cmp.Or(r.URL.Query().Get(ops.PackedParameter), "false"))
	if err != nil {
		writeUploadFault(w, rpc.NewFault(rpc.IncorrectParameters, ops.PackedParameter+" must be true or false"))
		return
	}
	// Reading a large archive takes long. An error means that the connection has no deadline to clear.
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{})
	select {
	case p.signatureReaders <- struct{}{}:
	case <-ctx.Done():
		return
	}
	id, signature := store.readNewestSignature(ctx, name, isPacked)
	<-p.signatureReaders
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set(ops.BaseHeader, id)
	last := rolloutFor(store.rollouts.snapshot().Rollouts, store.subject(name))
	w.Header().Set(ops.IgnoredHeader, cmp.Or(last.Complete().App.IgnoredSum, ops.NoBase))
	_ = rpc.Write(w, signature) // An error means that the client has disconnected.
}

// authorizeSignature requires the right to deploy, because a signature confirms guesses about the content of files.
func (p *Part) authorizeSignature(ctx context.Context, kind, name string) error {
	if kind == rollout.App {
		return authorizeApp(ctx, name)
	}
	if fault := rpc.Permit(ctx, rpc.Act); fault != nil {
		return fault
	}
	terms, err := p.collectStatusFor(ctx, name).releaseTerms(name)
	if err != nil {
		return err
	}
	return terms.authorize(ctx, name)
}

// listUploadBases returns the versions to which a client's delta may refer, newest first. Unlike openAnyContent, it
// never finds an archive of another app or release, whose files the client could then copy.
func (s *versionStore) listUploadBases(name string) []rollout.Version {
	h := s.rollouts.snapshot().Inventories[s.subject(name)]
	versions := append([]rollout.Version{h.InUse()}, h.Retained...)
	slices.SortFunc(versions, func(a, b rollout.Version) int { return b.Number - a.Number })
	return slices.DeleteFunc(versions, func(v rollout.Version) bool { return v.Number == 0 })
}

// repackedBaseID names the repacked copy of a version's archive. The archive itself is named by its sum.
func repackedBaseID(v rollout.Version) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte("repacked "+v.Sum)))
}

// openUploadBase reads the kept archive or the repacked copy that has the given ID. The caller must close the file.
func (s *versionStore) openUploadBase(ctx context.Context, name, id string) (*delta.Base, *os.File, error) {
	for _, v := range s.listUploadBases(name) {
		if id != v.Sum && id != repackedBaseID(v) {
			continue
		}
		file, err := os.Open(s.archivePath(name, v.Number))
		if err != nil {
			continue // Another version may have the same archive.
		}
		if id != v.Sum {
			kept := file
			file = s.repacked.take(id)
			if file == nil {
				file, err = s.repackBase(ctx, kept)
			}
			kept.Close()
			if err != nil {
				break
			}
		}
		if base, err := delta.ReadBase(ctx, file); err == nil {
			return base, file, nil
		}
		file.Close()
	}
	return nil, nil, errUnusableBase
}

// readNewestSignature returns the ID and the signature of the base that suits an upload.
func (s *versionStore) readNewestSignature(ctx context.Context, name string, isUploadPacked bool) (string, []byte) {
	for _, v := range s.listUploadBases(name) {
		ids := []string{v.Sum}
		if isUploadPacked && !s.hasPackedArchive(name, v) {
			ids = []string{repackedBaseID(v), v.Sum}
		}
		for _, id := range ids {
			base, file, err := s.openUploadBase(ctx, name, id)
			switch {
			case err != nil:
				continue
			case id == v.Sum:
				file.Close()
			default:
				s.repacked.keep(id, file)
			}
			return id, base.Signature()
		}
	}
	return ops.NoBase, nil
}

func (s *versionStore) hasPackedArchive(name string, v rollout.Version) bool {
	file, err := os.Open(s.archivePath(name, v.Number))
	if err != nil {
		return false
	}
	defer file.Close()
	return isPackedFile(file)
}

// rebuildUpload writes the file that the delta in body describes.
func (s *versionStore) rebuildUpload(
	ctx context.Context, to io.Writer, name, baseID string, body *uploadBody, limit int64,
) error {
	base, file, err := s.openUploadBase(ctx, name, baseID)
	if err != nil {
		return err
	}
	defer file.Close()
	err = base.Rebuild(ctx, io.MultiWriter(to, &body.rebuilt), body, limit)
	if errors.Is(err, delta.ErrMismatch) {
		return errUnusableBase
	}
	return err
}
