package appdir

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/config"
)

// The folder of a version is new when prepare runs, so one baseline describes it. In the other places, the running app
// writes too. A survey before each command therefore notes the files that are written already. Afterwards, all other
// files count as the command's output until they change.
//
// Every node runs prepare, so a move loses none of its output. A one-off command runs on one node only, and may stay open
// for days while the app creates files. The files that appear during such a command are therefore recorded separately.

const (
	// ownPrefix begins the names of the daemon's own files among those of an app.
	ownPrefix = ".supvisors-"
	// preparedFile holds a preparedRecord. It lies in the app's path, so that it outlives an undeploy with the files that
	// it describes. An app that changes it affects only the guards of its own files.
	preparedFile = ownPrefix + "prepared"
	// maxPreparedBytes is enough for four million files.
	maxPreparedBytes = 64 << 20
)

// A preparedRecord has the prepared files of each place outside the versions, by their absolute paths. It lacks a place
// for which only an older release has run commands.
type preparedRecord map[survey.Place]*fileStates

// duringRun is the key in a preparedRecord for the files in HOME that have appeared or changed during a one-off command.
// A record that an older release has stored may list them as prepared.
const duringRun survey.Place = "run"

// readPrepared treats a damaged record like a missing one.
func (d Dir) readPrepared() preparedRecord {
	var record preparedRecord
	if d.readOwnFile(preparedFile, &record) != nil || record == nil {
		return preparedRecord{}
	}
	return record
}

// readOwnFile decodes a record that lies in the app's path.
func (d Dir) readOwnFile(name string, record any) error {
	file, err := d.root.OpenFile(name, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	// Unlike Read, ReadAt does not block if the app has replaced the file by a FIFO.
	return json.NewDecoder(io.NewSectionReader(file, 0, maxPreparedBytes)).Decode(record)
}

func (d Dir) writeOwnFile(name string, record any) error {
	next := name + ".tmp"
	_ = d.root.Remove(next) // The file exists only after a failure.
	file, err := d.root.OpenFile(next, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(json.NewEncoder(file).Encode(record), file.Sync(), file.Close()); err != nil {
		return err
	}
	return errors.Join(d.root.Rename(next, name), d.sync(unix.Fsync))
}

// origins knows which files outside the versions are prepared. Its functions read their sources at the first call.
type origins struct {
	dir    Dir
	record func() preparedRecord
	// baselines describes the kept versions, whose files may have moved to the shared folder as its first content.
	baselines func() []*baseline
	// seeds describes the shared paths in the archive of the version in use.
	seeds            func() archive.Index
	isOpenForWriting func(entry) bool
}

func (s Switch) readOrigins(ctx context.Context) *origins {
	d := s.Dir
	o := &origins{dir: d, record: sync.OnceValue(d.readPrepared)}
	o.baselines = sync.OnceValue(func() (all []*baseline) {
		for _, folder := range d.listFolders() {
			if b := d.Records.readBaseline(folder); b != nil {
				all = append(all, b)
			}
		}
		return all
	})
	o.seeds = d.indexLater(ctx, s.From.Folder, func(name string) bool { return findCovering(s.From.Shared, name) != "" })
	open := sync.OnceValue(func() func(string, *unix.Stat_t) bool { return snapshot.FindOpenForWriting(s.From.ListPIDs()) })
	o.isOpenForWriting = func(e entry) bool { return s.From.ListPIDs != nil && open()(e.base, &e.stat) }
	return o
}

// newClassifier returns the classifier for a site outside the versions.
func (o *origins) newClassifier(at *site) (classifier, error) {
	c := classifier{
		isPrepared:         func(e entry) bool { return o.isPrepared(at, e, false) },
		isPreparedDatabase: func(e entry) bool { return o.isPrepared(at, e, true) && !o.isOpenForWriting(e) },
	}
	option := cmp.Or(o.dir.App, &config.App{}).Disposable
	if at.place == survey.InHome {
		option = patternsForHome(option)
	}
	return c.withDisposable(option)
}

// isFromRun reports whether a written file was recorded after a one-off command, has not changed since, and is not open as
// a database.
func (o *origins) isFromRun(f file) bool {
	if f.site.place != survey.InHome || !f.kind.IsWritten() || o.record()[duringRun] == nil {
		return false
	}
	recorded := o.record()[duringRun]
	if f.kind != survey.WrittenSQLite {
		return recorded.has(f.site.locate(f.entry))
	}
	return isUnchangedDatabase(f.entry, f.companions, func(e entry) bool {
		return recorded.hasDatabase(f.site.locate(e)) && !o.isOpenForWriting(e)
	})
}

func (o *origins) isPrepared(at *site, e entry, isDatabase bool) bool {
	has := (*fileStates).has
	if isDatabase {
		has = (*fileStates).hasDatabase
	}
	switch recorded := o.record()[at.place]; {
	case recorded != nil && has(recorded, at.locate(e)):
		return true
	case at.isShared:
		return slices.ContainsFunc(o.baselines(), func(b *baseline) bool { return has(&b.fileStates, e) }) ||
			recorded == nil && o.seeds().MatchesFile(o.dir.root, sharedFolder, e.name)
	case recorded == nil && at.place == survey.InHome: // Older releases have guarded only these databases.
		return !isDatabase || strings.Contains(e.name, packagesFolder)
	}
	return false
}

// locate returns an entry of the site with its absolute path as its name.
func (at *site) locate(e entry) entry {
	if at.name != "." {
		e.name = strings.TrimPrefix(e.name, at.name)
	}
	e.name = path.Join(at.path, e.name)
	return e
}
