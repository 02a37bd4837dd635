package deploy

import (
	"context"
	"io"
	"math"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/archive"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/config"
)

// maxPlannedFiles limits each of the three lists of files in a plan.
const maxPlannedFiles = 1000

// compareFiles returns how an upload differs from the archive of the version in use. It lists nothing for a new app.
func (a *apps) compareFiles(ctx context.Context, app appArchive, used rollout.Version) (ops.FileChanges, error) {
	if used.Number == 0 || app.sum == used.Sum {
		return ops.FileChanges{}, nil
	}
	kept, err := a.fetchTemporaryCopy(ctx, app.Name, used)
	if err != nil {
		return ops.FileChanges{}, err
	}
	defer kept.file.Close()
	older, err := archive.Open(ctx, kept.file, math.MaxInt64/2) // The size was checked at the upload.
	if err != nil {
		return ops.FileChanges{}, err
	}
	difference, err := app.contents.Compare(ctx, older, maxPlannedFiles)
	return ops.FileChanges(difference), err
}

// changesCode reports whether anything but the app file differs. That includes the modes and folders which the stored
// CodeSum of a version does not cover.
func changesCode(changes ops.FileChanges) bool {
	return changes.Total > 1 || changes.Total == 1 && !slices.Contains(changes.Changed, config.AppFile)
}

// fetchTemporaryCopy gets an intact archive of a version from any node. The caller must close its file.
func (r *versionStore) fetchTemporaryCopy(ctx context.Context, name string, v rollout.Version) (u *upload, err error) {
	err = r.fetcher.fetch(ctx, r.subject(name), v.Sum, "", func(from io.Reader) (err error) {
		u, err = r.writeUpload(func(to io.Writer) error {
			_, err := io.Copy(to, io.LimitReader(from, v.Size))
			return err
		})
		if err == nil && u.sum != v.Sum {
			u.file.Close()
			return errWrongSum
		}
		return err
	})
	return u, err
}
