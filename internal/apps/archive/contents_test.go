package archive

import (
	"archive/tar"
	"archive/zip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
	"time"
)

func TestSumDependsOnlyOnContent(t *testing.T) {
	type writer interface {
		AddFS(fs.FS) error
		Close() error
	}
	asTar := func(w io.Writer) writer { return tar.NewWriter(w) }
	asZip := func(w io.Writer) writer { return zip.NewWriter(w) }
	sum := func(newWriter func(io.Writer) writer, files fstest.MapFS) string {
		file, err := os.Create(filepath.Join(t.TempDir(), "archive"))
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		w := newWriter(file)
		if err := errors.Join(w.AddFS(files), w.Close()); err != nil {
			t.Fatal(err)
		}
		contents, err := Open(t.Context(), file, 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		return contents.Sum("ignored")
	}
	code := &fstest.MapFile{Data: []byte("1"), Mode: 0o644}
	want := sum(asTar, fstest.MapFS{"web": code})
	for _, tt := range []struct {
		name    string
		files   fstest.MapFS
		isEqual bool
	}{
		{name: "top folder", files: fstest.MapFS{"v1/web": code, "v1/ignored": code}, isEqual: true},
		{name: "time", files: fstest.MapFS{"web": {Data: code.Data, Mode: 0o664, ModTime: time.Now()}}, isEqual: true},
		{name: "name", files: fstest.MapFS{"worker": code}},
		{name: "content", files: fstest.MapFS{"web": {Data: []byte("2"), Mode: 0o644}}},
		{name: "executable", files: fstest.MapFS{"web": {Data: code.Data, Mode: 0o755}}},
	} {
		if isEqual := sum(asZip, tt.files) == want; isEqual != tt.isEqual {
			t.Errorf("%s: the sums are equal: %v, want %v", tt.name, isEqual, tt.isEqual)
		}
	}
}
