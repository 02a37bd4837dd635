package deploy

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/state/disk"
)

// storeArchive fetches the archive of a release into the state folder, and returns the open file. An existing archive
// is replaced only when the new one is complete, because it may be the only copy.
func (r *versionStore) storeArchive(ctx context.Context, name string, v rollout.Version, source string) (*os.File, error) {
	path := r.archivePath(name, v.Number)
	if err := errors.Join(r.deps.State.Claim(), os.MkdirAll(filepath.Dir(path), 0o700)); err != nil {
		return nil, err
	}
	file, err := os.CreateTemp(filepath.Dir(path), partialArchives)
	if err != nil {
		return nil, err
	}
	err = r.fetch(ctx, r.subject(name), v.Sum, source, func(from io.Reader) error {
		sum := sha256.New()
		_, err := io.Copy(io.MultiWriter(io.NewOffsetWriter(file, 0), sum), io.LimitReader(from, v.Size))
		if err == nil && hex.EncodeToString(sum.Sum(nil)) != v.Sum {
			return errWrongSum
		}
		return err
	})
	if err == nil {
		err = file.Sync()
	}
	if err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err == nil {
		err = disk.SyncDir(filepath.Dir(path))
	}
	if err != nil {
		file.Close()
		_ = os.Remove(file.Name()) // If this fails, the next start of the daemon removes the file.
		return nil, err
	}
	return file, nil
}

// partialArchives is the pattern for the names of archives that are still being fetched.
const partialArchives = "fetch-*.tmp"

// removePartialArchives removes the incomplete downloads of a daemon that was killed. It must not be called
// while a task runs.
func (r *versionStore) removePartialArchives(name string) {
	entries, _ := os.ReadDir(r.path(name, "")) // There may be no folder yet.
	for _, entry := range entries {
		if isPartial, _ := filepath.Match(partialArchives, entry.Name()); isPartial {
			_ = os.Remove(r.path(name, entry.Name())) // If this fails, the next start of the daemon tries again.
		}
	}
}

func (r *versionStore) hasArchive(name string, v rollout.Version) bool {
	info, err := os.Stat(r.archivePath(name, v.Number))
	return err == nil && info.Size() == v.Size
}
