package deploy

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/disk"
)

// storeArchive fetches the archive of a release into the state folder, and returns the open file. An existing archive
// is replaced only when the new one is complete, because it may be the only copy.
func (s *versionStore) storeArchive(
	ctx context.Context, name string, v rollout.Version, source, relay string,
) (*os.File, error) {
	path := s.archivePath(name, v.Number)
	if err := errors.Join(s.local.State.Claim(), os.MkdirAll(filepath.Dir(path), 0o700)); err != nil {
		return nil, err
	}
	file, err := os.CreateTemp(filepath.Dir(path), partialArchives)
	if err != nil {
		return nil, err
	}
	d := newDownload(s.peers.contentClient(), contentID{subject: s.subject(name), sum: v.Sum}, v.Size, file)
	if base := s.openNearestArchive(name, v.Number); base != nil {
		defer base.Close()
		defer d.dropBase()
		d.baseFile = base
		if !isPackedFile(base) {
			d.repackBase = func(ctx context.Context) (*os.File, error) { return s.repackBase(ctx, base) }
		}
	}
	t := transfer{contentID: d.id, source: source, relay: relay, store: d.storeWhole, fetchFrom: d.fetchFrom}
	err = d.repeatWhileGrowing(func() error { return s.fetcher.runTransfer(ctx, t) })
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

// openNearestArchive opens the kept archive that probably has the most in common with a version. It returns nil if there
// is none.
func (s *versionStore) openNearestArchive(name string, number int) *os.File {
	distance := func(other int) int { return max(other-number, number-other) }
	numbers := s.ownedNumbers(name, rollout.Inventory{})
	slices.SortFunc(numbers, func(a, b int) int { return distance(a) - distance(b) })
	for _, other := range numbers {
		if file, err := os.Open(s.archivePath(name, other)); err == nil {
			return file
		}
	}
	return nil
}

// partialArchives is the pattern for the names of archives that are still being fetched.
const partialArchives = "fetch-*.tmp"

// removePartialArchives removes the incomplete downloads of a daemon that was killed. It must not be called
// while a task runs.
func (s *versionStore) removePartialArchives(name string) {
	entries, _ := os.ReadDir(s.path(name, "")) // There may be no folder yet.
	for _, entry := range entries {
		if isPartial, _ := filepath.Match(partialArchives, entry.Name()); isPartial {
			_ = os.Remove(s.path(name, entry.Name())) // If this fails, the next start of the daemon tries again.
		}
	}
}

func (s *versionStore) hasArchive(name string, v rollout.Version) bool {
	info, err := os.Stat(s.archivePath(name, v.Number))
	return err == nil && info.Size() == v.Size
}
