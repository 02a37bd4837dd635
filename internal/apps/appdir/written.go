package appdir

import (
	"context"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
)

// A written file is a regular file that the app has created or changed, and that is not disposable. Files that come from
// the upload or from prepare count only after the app changes them. A database and its journals count as one file.

// companion is the kind of a file that shares the fate of the database beside it.
const companion survey.Kind = "companion"

// A classifier recognizes the written files of one place. Warnings, refusals and removals all rely on it.
type classifier struct {
	disposal
	// databases takes the place of disposal for databases.
	databases disposal
	// isPrepared reports whether a file is as the upload or prepare has left it. isPreparedDatabase does so for a database
	// and its companions.
	isPrepared, isPreparedDatabase func(entry) bool
}

// newClassifier returns the classifier for a version's folder, whose files are now in location. It applies the
// disposable option of d.App or of a release's section, or else that of the version itself.
func (d Dir) newClassifier(ctx context.Context, folder, location string) (c classifier, err error) {
	var option []string
	if b := d.Records.readBaseline(folder); b != nil {
		option = b.Disposable
		if b.IsOfRelease {
			option = d.Disposable
		}
		c.isPreparedDatabase = b.hasDatabase
		c.isPrepared = b.isPrepared
	} else {
		c.isPrepared = d.predatesUse(folder)
		shipped := d.indexLater(ctx, folder, func(string) bool { return true })
		c.isPreparedDatabase = func(e entry) bool {
			isOfPackage := strings.Contains(e.name, packagesFolder) && c.isPrepared(e)
			return isOfPackage || shipped().MatchesFile(d.root, location, e.name)
		}
	}
	if d.App != nil {
		option = d.App.Disposable
	}
	return c.withDisposable(option)
}

// predatesUse stands in for the baseline of a version that an older release has installed. That release has written the
// version's configuration among the records after prepare had ended, so newer files are the app's. Without that record,
// the function returns true for all files.
func (d Dir) predatesUse(folder string) func(entry) bool {
	record, err := os.Stat(d.Records.path(path.Base(folder)))
	generated := d.findGenerated()
	return func(e entry) bool {
		// A file from the archive may have a modification time in the future.
		changed := min(e.stat.Mtim.Nano(), e.stat.Ctim.Nano())
		return err != nil || changed <= record.ModTime().UnixNano() || slices.Contains(generated, e.name)
	}
}

// classify returns the kind of an entry that is not a folder, and the companions of a database. Links, sockets and the
// like are disposable.
func (c classifier) classify(e entry, isParentDisposable bool) (survey.Kind, []entry) {
	switch {
	case !e.isFile():
		return survey.Disposable, nil
	case e.isCompanion():
		return companion, nil
	case e.mayBeDatabase() && e.isDatabase():
		companions := e.companions()
		return c.classifyDatabase(e, companions), companions
	case c.isPrepared(e):
		return survey.Prepared, nil
	case c.covers(e, isParentDisposable):
		return survey.Disposable, nil
	case isOfPostgres(e.name):
		return survey.WrittenPostgres, nil
	}
	return survey.WrittenFile, nil
}

func (c classifier) classifyDatabase(e entry, companions []entry) survey.Kind {
	switch {
	case c.databases.coversPath(e.name, false):
		return survey.Disposable
	case isUnchangedDatabase(e, companions, c.isPreparedDatabase):
		return survey.Prepared
	}
	return survey.WrittenSQLite
}

// isUnchangedDatabase reports whether isUnchanged is true for a database, and for each companion that can hold rows.
func isUnchangedDatabase(e entry, companions []entry, isUnchanged func(entry) bool) bool {
	hasNewRows := func(e entry) bool {
		return e.stat.Size > 0 && !strings.HasSuffix(e.base, indexSuffix) && !isUnchanged(e)
	}
	return isUnchanged(e) && !slices.ContainsFunc(companions, hasNewRows)
}

// isOfPostgres reports whether a file marks the folder of a PostgreSQL cluster, or lies in one of the parts that
// PostgreSQL reaches through links.
func isOfPostgres(name string) bool {
	return slices.ContainsFunc(strings.Split(name, "/"), func(part string) bool {
		return part == "PG_VERSION" || part == "pg_wal" || part == "pg_tblspc"
	})
}

// findCovering returns the item of a shared option that is name or one of its parents, or "".
func findCovering(items []string, name string) string {
	for _, item := range items {
		if strings.HasPrefix(name+"/", strings.TrimSuffix(item, "/")+"/") {
			return item
		}
	}
	return ""
}
