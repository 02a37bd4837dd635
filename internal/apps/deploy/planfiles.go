package deploy

import (
	"context"
	"io"
	"math"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
)

// maxPlannedFiles limits each of the three lists of files in a plan.
const maxPlannedFiles = 1000

// compareFiles compares an upload with the archive of the version in use. It warns of the changes that shared paths
// hide, and sets the fileChanges of a plan. It reads that archive only if necessary.
func (a *apps) compareFiles(ctx context.Context, draft *appDraft, app appArchive, isPlan bool) error {
	last := rolloutFor(draft.status.rollouts, draft.Subject)
	used := last.Complete()
	filled := draft.findFilledShared(app.contents)
	mayHideChanges := len(filled) > 0 && app.codeSum != used.App.CodeSum
	if used.Number == 0 || app.sum == used.Sum || !isPlan && !mayHideChanges {
		return nil
	}
	kept, err := a.fetchTemporaryCopy(ctx, app.Name, used)
	if err != nil {
		return err
	}
	defer kept.file.Close()
	older, err := archive.Open(ctx, kept.file, math.MaxInt64/2) // The size was checked at the upload.
	if err == nil && mayHideChanges {
		err = draft.warnOfHiddenChanges(ctx, app.contents, older, filled)
	}
	if err != nil || !isPlan {
		return err
	}
	difference, err := app.contents.Compare(ctx, older, maxPlannedFiles)
	draft.fileChanges = ops.FileChanges(difference)
	return err
}

// changesCode reports whether anything but the app file differs. That includes the modes and folders which the stored
// CodeSum of a version does not cover.
func changesCode(changes ops.FileChanges) bool {
	return changes.Total > 1 || changes.Total == 1 && !slices.Contains(changes.Changed, config.AppFile)
}

// fetchTemporaryCopy gets an intact archive of a version from any node. The caller must close its file.
func (s *versionStore) fetchTemporaryCopy(ctx context.Context, name string, v rollout.Version) (u *upload, err error) {
	err = s.fetcher.fetch(ctx, s.subject(name), v.Sum, "", func(from io.Reader) (err error) {
		u, err = s.writeUpload(func(to io.Writer) error {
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
