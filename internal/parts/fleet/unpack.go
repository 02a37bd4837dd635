package fleet

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/disk"
	"github.com/supvisors/supvisors/internal/parts/fleet/archive"
)

// unpack fetches the archive into the state folder, and makes the folder of the release.
func (r *releases) unpack(ctx context.Context, dir releaseDir, t rollout.Task) error {
	v, path := t.Version, r.archivePath(dir.Release.Name, t.Version.Number)
	if v.Size > dir.MaxBytes {
		return tooLarge(v.File, dir.MaxBytes)
	}
	if err := errors.Join(r.base.State.Claim(), os.MkdirAll(filepath.Dir(path), 0o700)); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	err = r.fetch(ctx, t.Rollout.Subject, v.Sum, t.Rollout.Source, func(from io.Reader) error {
		sum := sha256.New()
		_, err := io.Copy(io.MultiWriter(io.NewOffsetWriter(file, 0), sum), io.LimitReader(from, v.Size))
		if err == nil && hex.EncodeToString(sum.Sum(nil)) != v.Sum {
			err = errWrongSum
		}
		return err
	})
	if err == nil {
		err = errors.Join(file.Sync(), disk.SyncDir(filepath.Dir(path)))
	}
	var folders *os.Root
	if err == nil {
		folders, err = dir.folders()
	}
	if err == nil {
		defer folders.Close()
		err = archive.Unpack(ctx, file, folders, strconv.Itoa(v.Number), archive.Options{MaxBytes: dir.MaxBytes, UID: dir.UID, GID: dir.GID})
	}
	if errors.Is(err, archive.ErrTooLarge) {
		return tooLarge(v.File+", unpacked,", dir.MaxBytes)
	} else if err != nil {
		return fmt.Errorf("%s: %w", v.File, err)
	}
	return nil
}

func tooLarge(what string, limit int64) error {
	return fmt.Errorf("%s has more than the %d bytes of maxbytes: make it smaller, or raise maxbytes", what, limit)
}
