package datadir

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
)

const (
	// postgresFile marks a folder of PostgreSQL.
	postgresFile = "PG_VERSION"
	// maxDatabases limits the databases that are watched.
	maxDatabases = 16
)

// Contents describes the data in enough detail to decide whether a new copy may replace the last one.
type Contents struct {
	HasFiles  bool       `json:"has_files,omitempty"`
	Databases []database `json:"databases,omitempty"`
}

type database struct {
	Path string `json:"path"`
	ID   fileID `json:"id"`
	Size int64  `json:"size"`
	// WasMissing is true once a check has found the file missing. The app may have recreated the file since then.
	WasMissing bool `json:"was_missing,omitempty"`
}

// isGone reports whether the database is lost. Because tar and some apps replace files, a replaced file counts as lost
// only if it has less than half the former size, or if WasMissing is set.
func (b database) isGone() bool {
	id, size, err := identify(unix.AT_FDCWD, b.Path)
	return errors.Is(err, unix.ENOENT) || err == nil && id != b.ID && (b.WasMissing || size < b.Size/2)
}

func (c Contents) noteMissing() Contents {
	c.Databases = slices.Clone(c.Databases)
	for i, b := range c.Databases {
		c.Databases[i].WasMissing = b.isGone()
	}
	return c
}

// ReadContents searches all data that can be read.
func (f Folders) ReadContents() (c Contents) {
	f.search(func(parent *os.File, name string) bool {
		c.HasFiles = true
		id, size, err := identify(fd(parent), name)
		if err == nil && (name == postgresFile || size > 0 && size%512 == 0 && isSQLite(parent, name)) {
			c.Databases = append(c.Databases, database{Path: filepath.Join(parent.Name(), name), ID: id, Size: size})
		}
		return len(c.Databases) == maxDatabases
	})
	return c
}

// search reports whether a file matches, or a folder cannot be read.
func (f Folders) search(matches func(parent *os.File, name string) bool) bool {
	return slices.ContainsFunc(slices.Sorted(maps.Values(f)), func(path string) bool {
		dir, err := openData(path, false)
		if err != nil {
			return ignoreMissing(err) != nil
		}
		defer dir.Close()
		isFound, err := searchFiles(dir, matches)
		return isFound || err != nil
	})
}

func isSQLite(parent *os.File, name string) bool {
	file, err := openAt(parent, name, unix.O_RDONLY)
	if err != nil {
		return false
	}
	defer file.Close()
	header := make([]byte, len(survey.SQLiteHeader))
	_, err = file.ReadAt(header, 0)
	return err == nil && string(header) == survey.SQLiteHeader
}

// SetCopied says what the last copy has. The zero value lets any data replace that copy.
func (r *Record) SetCopied(c Contents) {
	r.Inventory = r.liveInventory()
	r.Inventory.Copied = c
}

// DescribeShrinkage returns a phrase if the data has lost all files or all databases since the last copy, and else "".
// The app may have done that on purpose.
func (d *Dir) DescribeShrinkage() string {
	r := d.Record()
	copied := r.liveInventory().Copied
	if copied.HasFiles && r.Folders.isEmpty() {
		return "all its files"
	}
	if len(copied.Databases) == 0 || slices.ContainsFunc(copied.Databases, func(b database) bool { return !b.isGone() }) {
		return ""
	}
	now := r.Folders.ReadContents()
	for _, b := range now.Databases {
		if !slices.ContainsFunc(copied.Databases, func(old database) bool { return old.Path == b.Path }) {
			// The app has renamed or rotated its databases. An error only causes another search.
			_ = d.Update(func(r *Record) { r.SetCopied(now) })
			return ""
		}
	}
	return "the database " + copied.Databases[0].Path
}
