package appdir

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/config"
)

// database returns the content of a file that passes for a SQLite database.
func database(rows string) string { return fmt.Sprintf("%-100s%-412s", survey.SQLiteHeader+rows, rows) }

// shippedFiles is the content of each version's archive in a lab.
var shippedFiles = fileTree{"app.py": "code", "public/site.css": "style", "media/.gitkeep": "", "geo": database("towns")}

// A lab installs versions of an app in a real folder.
type lab struct {
	testing.TB
	dir     Dir
	archive []byte
	// clock gives each write a later time, which the file system's own clock would not do within one tick.
	clock time.Time
}

func newLab(t testing.TB) *lab {
	l := &lab{TB: t, clock: time.Unix(1e9, 1)}
	section := config.Release{Name: "shop", Path: t.TempDir(), UID: -1, GID: -1, MaxBytes: 1 << 20}
	dir, err := Open(section, Records(t.TempDir()))
	l.check(err)
	t.Cleanup(func() { dir.Close() })
	l.dir = dir
	l.dir.App = new(config.App)
	// Syncfs would wait for the files of all other tests.
	l.dir.skipsSync = true
	l.check(dir.CreateLayout(true))
	l.pack(shippedFiles)
	return l
}

// pack sets the archive of the versions that are built later.
func (l *lab) pack(files fileTree) {
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	for name, text := range files {
		l.check(w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(text))}))
		_, err := io.WriteString(w, text)
		l.check(err)
	}
	l.check(w.Close())
	l.archive = packed.Bytes()
}

func (l *lab) check(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

// write writes a file as the app would, through links.
func (l *lab) write(name, text string) error {
	file := filepath.Join(l.dir.Path, name)
	l.clock = l.clock.Add(time.Millisecond)
	return errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o644),
		os.Chtimes(file, l.clock, l.clock))
}

// build makes the folder of a version, whose prepare command writes dist/bundle.js.
func (l *lab) build(s Switch) error {
	records, ctx := s.Dir.Records, l.Context()
	l.check(errors.Join(records.MarkIncomplete(s.To), os.WriteFile(records.ArchivePath(s.To), l.archive, 0o600)))
	file, err := os.Open(records.ArchivePath(s.To))
	l.check(err)
	defer file.Close()
	err = errors.Join(s.Dir.Unpack(ctx, file, s.To), s.Stage(ctx), l.write(s.next()+"/dist/bundle.js", "built"))
	if err != nil {
		return err
	}
	return errors.Join(s.Dir.Seal(ctx, s.To), records.ClearIncomplete(s.To))
}

func runDirectly(change func() error) error { return change() }
