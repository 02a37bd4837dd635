package appdir

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"io"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
)

// The size of a SQLite database is a multiple of minSQLitePage. Its first sqliteHeaderSize bytes hold no rows.
const minSQLitePage, sqliteHeaderSize = 512, 100

// changeCounterOffset is the position in the header of the number that SQLite raises with each transaction.
const changeCounterOffset = 24

// indexSuffix names the companion that holds no data. SQLite writes it even for readers, and can rebuild it.
const indexSuffix = "-shm"

// companionSuffixes name the files that SQLite keeps beside a database. Without them, the database loses transactions
// or is corrupt. SQLite resolves a link to the database before it looks for them, so they need no links of their own.
var companionSuffixes = []string{"-wal", indexSuffix, "-journal"}

// mayBeDatabase reports whether a file has the size of a database. It spares the caller from opening most files.
func (e entry) mayBeDatabase() bool {
	return e.isFile() && e.stat.Size > 0 && e.stat.Size%minSQLitePage == 0
}

func (e entry) isDatabase() bool { return e.beginsWith(survey.SQLiteHeader) }

func (e entry) beginsWith(header string) bool {
	if !e.isFile() || e.stat.Size < int64(len(header)) {
		return false
	}
	fd, err := e.open()
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	found := make([]byte, len(header))
	_, err = unix.Pread(fd, found, 0)
	return err == nil && string(found) == header
}

func (e entry) open() (fd int, err error) {
	return unix.Openat(e.parent, e.base, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
}

// databaseContent identifies the content of a database without its header.
type databaseContent struct {
	Size int64 `json:"size"`
	// Sum is a SHA-256 in hexadecimal, or "" if the file could not be read.
	Sum string `json:"sum"`
}

// maxHashedBytes limits the time for one database. In a larger one, a change of the header counts as a write.
const maxHashedBytes = 4 << 30

func (e entry) readContent() databaseContent {
	content := databaseContent{Size: e.stat.Size}
	if content.Size > maxHashedBytes {
		return content
	}
	fd, err := e.open()
	if err != nil {
		return content
	}
	file := os.NewFile(uintptr(fd), e.name)
	defer file.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, io.NewSectionReader(file, sqliteHeaderSize, content.Size)); err == nil {
		content.Sum = hex.EncodeToString(sum.Sum(nil))
	}
	return content
}

// isDatabase reports whether name is a readable database.
func (d Dir) isDatabase(name string) bool {
	parent, err := d.root.OpenFile(path.Dir(name), os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return false
	}
	defer parent.Close()
	e, err := lookUp(int(parent.Fd()), name)
	return err == nil && e.isDatabase()
}

// isBehind reports whether a database is smaller than another one, or has had fewer transactions. It also returns true
// if one of them cannot be read.
func (d Dir) isBehind(name, other string) bool {
	size, changes, err := d.readProgress(name)
	otherSize, otherChanges, otherErr := d.readProgress(other)
	return err != nil || otherErr != nil || size < otherSize || changes < otherChanges
}

// readProgress returns the size of a database, and the file change counter from its header.
func (d Dir) readProgress(name string) (size int64, changes uint32, err error) {
	file, err := d.root.OpenFile(name, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return 0, 0, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return 0, 0, err
	}
	var counter [4]byte
	_, err = file.ReadAt(counter[:], changeCounterOffset)
	return info.Size(), binary.BigEndian.Uint32(counter[:]), err
}

// isCompanion reports whether a file belongs to a database beside it.
func (e entry) isCompanion() bool {
	return slices.ContainsFunc(companionSuffixes, func(suffix string) bool {
		base, hasSuffix := strings.CutSuffix(e.base, suffix)
		database := entry{parent: e.parent, base: base}
		return hasSuffix && database.readStat() == nil && database.mayBeDatabase() && database.isDatabase()
	})
}

// companions returns the files that belong to the database e.
func (e entry) companions() (found []entry) {
	for _, suffix := range companionSuffixes {
		companion := entry{parent: e.parent, base: e.base + suffix, name: e.name + suffix}
		if companion.readStat() == nil && companion.isFile() {
			found = append(found, companion)
		}
	}
	return found
}

// maxNamed limits the number of databases and folders that a search names.
const maxNamed = 20

// Contents sums up the files below a folder.
type Contents struct {
	Bytes int64
	// Databases names up to maxNamed SQLite databases, relative to the folder.
	Databases []string
}

// Measure sums up a folder. A missing folder is empty.
func (d Dir) Measure(ctx context.Context, folder string) (c Contents, err error) {
	err = d.inFolder(folder, func(top entry) error {
		return top.forEachFile(ctx, func(file entry) {
			c.Bytes += file.stat.Size
			if len(c.Databases) < maxNamed && file.mayBeDatabase() && file.isDatabase() {
				c.Databases = append(c.Databases, file.name)
			}
		})
	})
	return c, err
}
