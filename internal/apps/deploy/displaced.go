package deploy

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/state/history"
)

// displacedFolder is the state subfolder with the content of the versions that have lost at the end of a partition.
// Its files are named after their checksums, because the winner may need the number that such a version had.
const displacedFolder = "displaced"

// displacedStore keeps the content of the displaced versions of one set, release or app. A rollback to such a version
// fetches it from there, and installs it under its new number.
type displacedStore struct{ dir string }

func (l *localNode) displacedStore(subject rollout.Subject) displacedStore {
	folder := filepath.Base(subject.Kind() + "-" + subject.Name())
	return displacedStore{dir: l.State.Path(filepath.Join(displacedFolder, folder))}
}

func (s displacedStore) path(sum string) string {
	return filepath.Join(s.dir, filepath.Base(sum+appdir.ArchiveSuffix))
}

func (s displacedStore) has(sum string) bool {
	_, err := os.Stat(s.path(sum))
	return err == nil
}

// displacedSums returns the checksums of everything that a rollback to a displaced version needs.
func displacedSums(d rollout.Displaced) []string {
	sums := contentSums(d.Original)
	if d.Original.App.AdminSum != "" {
		sums = append(sums, d.Original.App.AdminSum)
	}
	return sums
}

// keep stores the displaced versions that this node has. It must succeed before a task replaces or removes files.
func (s displacedStore) keep(k subjectKind, r *rollout.Rollout) error {
	for _, d := range r.Displaced {
		for _, sum := range slices.DeleteFunc(displacedSums(d), s.has) {
			content, err := k.openContent(r.Subject.Name(), sum)
			if err == nil {
				err = s.add(sum, content)
				content.Close()
			}
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("cannot keep a copy of %s: %w", r.Subject.Title(d.Original), err)
			}
		}
	}
	return nil
}

// add stores content durably. A file gets a hard link if possible, which needs no space.
func (s displacedStore) add(sum string, content io.Reader) error {
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	err := errors.ErrUnsupported
	if file, isFile := content.(*os.File); isFile {
		err = os.Link(file.Name(), s.path(sum))
	}
	if err != nil {
		err = s.addCopy(sum, content)
	}
	return errors.Join(err, disk.SyncDir(s.dir), disk.SyncDir(filepath.Dir(s.dir)))
}

func (s displacedStore) addCopy(sum string, content io.Reader) error {
	file, err := os.CreateTemp(s.dir, partialArchives)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return os.Rename(file.Name(), s.path(sum))
}

// prune removes the files that none of the given versions needs.
func (s displacedStore) prune(kept []rollout.Displaced) (err error) {
	if len(kept) == 0 {
		return os.RemoveAll(s.dir)
	}
	isNeeded := map[string]bool{}
	for _, d := range kept {
		for _, sum := range displacedSums(d) {
			isNeeded[s.path(sum)] = true
		}
	}
	entries, _ := os.ReadDir(s.dir) // A node of the winning side may have no such folder.
	for _, entry := range entries {
		if path := filepath.Join(s.dir, entry.Name()); !isNeeded[path] {
			err = errors.Join(err, os.Remove(path))
		}
	}
	return err
}

// keptVersions returns the versions that a node retains, followed by the displaced ones under their new numbers. Those
// count as successors of the version in use, so that a second rollback returns to it.
func (c clusterStatus) keptVersions(node string, subject rollout.Subject) []rollout.Version {
	r := rolloutFor(c.rollouts, subject)
	kept := slices.DeleteFunc(slices.Clone(c.nodes[node].Inventories[subject].Retained), r.HasDisplaced)
	for _, d := range r.Displaced {
		v := d.Version()
		v.Replaces = r.Complete().Number
		if rollout.IsOfApp(r) {
			v.App.FirstNumber = cmp.Or(r.Complete().App.FirstNumber, v.Number)
		}
		kept = append(kept, v)
	}
	return kept
}

// displacedRecords returns a history record for each version that was displaced between two states of a subject.
func displacedRecords(before, now rollout.Rollout) (records []history.Record) {
	for _, d := range now.NewlyDisplaced() {
		if slices.ContainsFunc(before.Displaced, func(old rollout.Displaced) bool { return old.Version().Is(d.Version()) }) {
			continue
		}
		record := history.Record{Kind: history.Config, Text: base.OneLine(d.Describe(now.Subject))}
		if rollout.IsOfApp(now) {
			record.Name = now.Subject.Name()
		}
		records = append(records, record)
	}
	return records
}

// displacedProblems warns of each displaced version until a user has chosen a version again.
func (d *driver) displacedProblems() (found []doctor.Problem) {
	for _, r := range d.snapshot().Rollouts {
		command := "rollback " + r.Subject.Name()
		if r.Subject.Kind() == rollout.Set {
			command = "apply --set " + r.Subject.Name() + " --back"
		}
		for _, displaced := range r.NewlyDisplaced() {
			found = append(found, doctor.Problem{
				Severity: doctor.Warning,
				Check:    doctor.Behind,
				Problem:  base.OneLine(displaced.Describe(r.Subject)),
				Hint: fmt.Sprintf("to use it, run supervisorctl %s %d; the next successful roll-out ends this warning",
					command, displaced.Number),
				Instance: fmt.Sprintf("%s %s %d", doctor.DisplacedInstance, r.Subject, displaced.Number),
				Shared:   true,
			})
		}
	}
	return found
}

// clockProblems warns while a timestamp from the future can decide which command wins at the end of a partition.
func (d *driver) clockProblems() []doctor.Problem {
	if d.isStandalone() {
		return nil
	}
	return doctor.FutureStamp(time.UnixMicro(d.deps.Scheduler.CommandClock().Latest()), time.Now())
}
