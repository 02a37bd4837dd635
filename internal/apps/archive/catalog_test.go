package archive

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

func contentsOf(t *testing.T, entries ...string) *Contents {
	t.Helper()
	return contentsOfTar(t, tarOf(entries...))
}

func contentsOfTar(t *testing.T, data []byte) *Contents {
	t.Helper()
	file, err := os.Create(filepath.Join(t.TempDir(), "archive"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	file.Write(data)
	contents, err := Open(t.Context(), file, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	return contents
}

func TestArchiveIsReadOnce(t *testing.T) {
	var entries []string
	for i := range 2 * maxCachedAtLevel / maxCachedFile {
		entries = append(entries, fmt.Sprintf("v1/a/lib/%d=%s", i, strings.Repeat("x", maxCachedFile)))
	}
	program := "#!" + strings.Repeat("x", maxCachedFile)
	c := contentsOf(t, append(entries, "v1/conf=old", "v1/bin/web="+program, "v1/link->bin", "v1/conf=new")...)
	if got := len(c.catalog.cache); got >= len(entries) {
		t.Errorf("%d files are in memory, want fewer than %d", got, len(entries))
	}
	c.archive.Close()
	if files, err := c.ReadFiles(t.Context(), []string{"conf", "conf"}, 3); err != nil || string(files["conf"]) != "new" {
		t.Errorf("got %q, %v; want the last entry of conf", files, err)
	}
	got := map[string]string{}
	err := c.ReadHeads(t.Context(), []string{"bin/web", "link/web", "missing"}, 2, func(n string, m fs.FileMode, h []byte) {
		got[n] = m.String() + string(h)
	})
	if want := map[string]string{"bin/web": "-rwxr-x---#!", "link/web": "L---------"}; err != nil || !maps.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestReadUncachedFiles(t *testing.T) {
	const deep = "a/b/c/d/e"
	large := strings.Repeat("x", maxCachedFile+1)
	c := contentsOf(t, "large=small", "large="+large, deep+"=deep", "small=123", "hard=>small")
	files, err := c.ReadFiles(t.Context(), []string{"large", deep}, 1<<20)
	if err != nil || string(files["large"]) != large || string(files[deep]) != "deep" {
		t.Errorf("got %.20q, %v; want both files", files, err)
	}
	head := ""
	err = c.ReadHeads(t.Context(), []string{deep}, 2, func(_ string, _ fs.FileMode, h []byte) { head = string(h) })
	if err != nil || head != "de" {
		t.Errorf("got the head %q, %v; want de", head, err)
	}
	for name, want := range map[string]string{"small": "exceeds", "large": "exceeds", "hard": "is a link", "a": "no file"} {
		if _, err := c.ReadFiles(t.Context(), []string{name}, 2); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", name, err, want)
		}
	}
}

// TestSumIsStable pins the definition of the sum, which nodes store with each version.
func TestSumIsStable(t *testing.T) {
	file, link := digestOf("file true\n1"), digestOf("link a\n")
	text := fmt.Sprintf("%x %x\n%x %x\n%x %x\n", digestOf("c"), file, digestOf("b"), link, digestOf("a"), file)
	want := fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
	if got := contentsOf(t, "v/a=1", "v/b->a", "v/c=>v/a", "v/conf=x").Sum("conf"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestCompare(t *testing.T) {
	older := contentsOf(t, "v1/same=1", "v1/text=1", "v1/link->same", "v1/gone=1", "v1/empty/")
	newer := contentsOf(t, "c=1", "b=1", "a=1", "same=1", "text=2", "link->text")
	got, err := newer.Compare(t.Context(), older, 2)
	want := Difference{
		Added: []string{"b", "c"}, Changed: []string{"link", "text"}, Removed: []string{"empty/", "gone"}, Total: 7,
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}

func TestCompareModesAndFolders(t *testing.T) {
	type modes map[string]int64
	pack := func(entries modes) *Contents {
		var b bytes.Buffer
		w := tar.NewWriter(&b)
		for name, mode := range entries {
			w.WriteHeader(&tar.Header{Name: name, Mode: mode})
		}
		w.Close()
		return contentsOfTar(t, b.Bytes())
	}
	older := pack(modes{"a": 0o644, "lib/b": 0o644})
	for _, tt := range []struct {
		entries modes
		want    string
	}{
		{modes{"./": 0o700, "a": 0o664, "lib/": 0o775, "lib/b": 0o666}, "{[] [] [] 0}"},
		{modes{"v/": 0o755, "v/a": 0o644, "v/lib/": 0o555, "v/lib/b": 0o644}, "{[] [] [] 0}"},
		{modes{"a": 0o600, "lib/b": 0o644, "var/cache/": 0o755}, "{[var/cache/] [a] [] 2}"},
		{modes{"v/": 0o750, "v/a": 0o644, "v/lib/": 0o700, "v/lib/b": 0o644}, "{[] [./ lib/] [] 2}"},
		{modes{"a/": 0o755, "lib/": 0o755}, "{[a/] [] [a lib/b] 3}"},
	} {
		if got, err := pack(tt.entries).Compare(t.Context(), older, 9); err != nil || fmt.Sprint(got) != tt.want {
			t.Errorf("%v: got %v, %v; want %s", tt.entries, got, err, tt.want)
		}
	}
}
