package deploy

import (
	"context"
	"errors"
	"fmt"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// unpack fetches the archive into the state folder, and makes the folder of the release.
func (s *versionStore) unpack(ctx context.Context, dir appdir.Dir, t rollout.Task) error {
	v := t.Version
	if v.Size > dir.MaxBytes {
		return tooLarge(v.File, dir.MaxBytes)
	}
	file, err := s.storeAndRelay(ctx, t)
	if err != nil {
		return fmt.Errorf("%s: %w", v.File, err)
	}
	defer file.Close()
	err = dir.Unpack(ctx, file, v.Number)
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
