package archive

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// tarOf packs entries: "folder/", "name->target" for a link, "name=>target" for a hard link, or "name=content".
func tarOf(entries ...string) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, e := range entries {
		h, content := &tar.Header{Name: e, Typeflag: tar.TypeDir, Mode: 0o2555}, ""
		if name, target, ok := strings.Cut(e, "->"); ok {
			h = &tar.Header{Name: name, Typeflag: tar.TypeSymlink, Linkname: target}
		} else if name, target, ok := strings.Cut(e, "=>"); ok {
			h = &tar.Header{Name: name, Typeflag: tar.TypeLink, Linkname: target}
		} else if name, text, ok := strings.Cut(e, "="); ok {
			h, content = &tar.Header{Name: name, Size: int64(len(text)), Mode: 0o750}, text
		}
		w.WriteHeader(h)
		w.Write([]byte(content))
	}
	w.Close()
	return b.Bytes()
}

func gzipped(data []byte) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	w.Write(data)
	w.Close()
	return b.Bytes()
}

// zipOf packs files as Windows does: without modes.
func zipOf(names ...string) []byte {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for _, name := range names {
		f, _ := w.Create(name)
		f.Write([]byte("x"))
	}
	w.Close()
	return b.Bytes()
}

// unpack extracts an archive, and returns a listing of all files inside and next to the parent folder.
func unpack(ctx context.Context, t *testing.T, data []byte) (string, error) {
	dir, path := t.TempDir(), filepath.Join(t.TempDir(), "archive")
	if err := errors.Join(os.WriteFile(path, data, 0o600), os.Mkdir(dir+"/parent", 0o755)); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(path)
	parent, err2 := os.OpenRoot(dir + "/parent")
	if err = errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	defer parent.Close()
	failed := Unpack(ctx, file, parent, "1", Options{MaxBytes: 100, UID: -1, GID: -1})
	var found []string
	err = filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil || path == dir || path == dir+"/parent" || path == dir+"/parent/1" {
			return err
		}
		name := strings.TrimPrefix(path, dir+"/parent/1/")
		if target, err := os.Readlink(path); err == nil {
			found = append(found, name+"->"+target)
		} else {
			content, _ := os.ReadFile(path)
			found = append(found, fmt.Sprintf("%s:%o:%s", name, info.Mode()&(fs.ModePerm|fs.ModeSetgid), content))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(found, " "), failed
}

func TestUnpack(t *testing.T) {
	encoder, _ := zstd.NewWriter(nil)
	for name, c := range map[string]struct {
		archive []byte
		want    string
	}{
		"a folder at the top":   {gzipped(tarOf("./shop/", "./shop/bin/run=a")), "bin:755: bin/run:750:a"},
		"two things at the top": {encoder.EncodeAll(tarOf("bin/", "a=1"), nil), "a:750:1 bin:755:"},
		"made of the folder .":  {tarOf("./", "./bin/run=a"), "bin:755: bin/run:750:a"},
		"links that stay inside": {tarOf("a=1", "b=>a", "d/c->../a", "later->made/by/prepare"),
			"a:750:1 b:750:1 d:755: d/c->../a later->made/by/prepare"},
		"a link to a folder is replaced": {tarOf("a/", "b/", "l->a", "l/x=1", "l->b", "l/y=2"),
			"a:755: a/x:750:1 b:755: b/y:750:2 l->b"},
		"a name twice":             {tarOf("a->b", "a=2"), "a:750:2"},
		"a name that is not UTF-8": {tarOf("gr\xf6\xdfe/a->b", "b=1"), "b:750:1 gr\xf6\xdfe:755: gr\xf6\xdfe/a->b"},
		"from Windows":             {zipOf(`shop\bin\run`), "bin:755: bin/run:644:x"},
		"from the Finder":          {zipOf("shop/a", "__MACOSX/shop/._a"), "a:644:x"},
	} {
		if got, err := unpack(t.Context(), t, c.archive); got != c.want || err != nil {
			t.Errorf("%s: %q, %v; want %q", name, got, err, c.want)
		}
	}
}

func TestRefused(t *testing.T) {
	wrongSum := gzipped(tarOf("a=1"))
	wrongSum[len(wrongSum)-6]++
	for name, c := range map[string]struct {
		archive []byte
		want    string
	}{
		"a path that leaves":            {zipOf("a", "../odd"), `"../odd": the path leads out`},
		"a file written through a link": {tarOf("up->../..", "up/odd=1"), `"up/odd": `},
		"a link that leaves by another": {tarOf("a=1", "d/here->..", "odd->d/here/.."),
			`"odd" -> "d/here/..": the path leads out`},
		"a link to beside the top folder":  {tarOf("shop/odd->../other"), `"odd" -> "../other": the path leads out`},
		"a link that leaves once it fills": {tarOf("a=1", "odd->missing/../../x"), "the path leads out"},
		"a hard link to a link":            {tarOf("d/up->..", "odd=>d/up"), `"odd" -> "..": the path leads out`},
		"too much together": {tarOf("a="+strings.Repeat("x", 60), "b="+strings.Repeat("x", 60)),
			ErrTooLarge.Error()},
		"a wrong checksum": {wrongSum, "the file is damaged"},
		"nothing":          {nil, "it has no files"},
		"xz":               {[]byte("\xfd7zXZ\x00"), "the file is damaged"},
	} {
		if got, err := unpack(t.Context(), t, c.archive); got != "" || err == nil ||
			!strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %q, %v; want nothing and %s", name, got, err, c.want)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if got, err := unpack(ctx, t, tarOf("a=1")); got != "" || !errors.Is(err, context.Canceled) {
		t.Errorf("called off: %q, %v", got, err)
	}
}

// FuzzUnpack checks that Unpack writes only inside the new folder, and leaves nothing behind after an error.
func FuzzUnpack(f *testing.F) {
	f.Add(tarOf("d/", "d/a=1", "b->d", "b/c=>d/a"))
	f.Add(zipOf("a/b", "c"))
	f.Fuzz(func(t *testing.T, data []byte) {
		got, err := unpack(t.Context(), t, data)
		if err != nil && got != "" || strings.HasPrefix(got, "/") || strings.Contains(got, " "+os.TempDir()+"/Fuzz") {
			t.Errorf("%q is left, after %v", got, err)
		}
	})
}

func TestDepth(t *testing.T) {
	folders := func(n int) string { return strings.Repeat("d/", n) }
	for _, tc := range []struct {
		name    string
		entries []string
		want    error
	}{
		{"at the limit", []string{"l->d", folders(MaxDepth-1) + "f=1"}, nil},
		{"a long name", []string{"l->d", folders(3000) + "f=1"}, errTooDeep},
		{"a long target", []string{"f=1", "l->" + folders(1000)}, errTooDeep},
		{"through a link", []string{folders(70), "l->" + folders(70), "l/" + folders(70) + "f=1"}, errTooDeep},
	} {
		t.Run(tc.name, func(t *testing.T) {
			left, err := unpack(t.Context(), t, tarOf(tc.entries...))
			if !errors.Is(err, tc.want) || err != nil && left != "" {
				t.Errorf("got error %v and %d bytes of names, want error %v", err, len(left), tc.want)
			}
		})
	}
}
