package backup

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	"github.com/supvisors/supvisors/internal/state/backupfile"
)

// write makes the files of a folder.
func write(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700),
			os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

// read returns the files of a folder.
func read(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		data, err := os.ReadFile(filepath.Join(dir, name))
		files[name] = string(data)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// archive returns the backup of a folder.
func archive(t *testing.T, dir string, held map[string][]byte) []byte {
	t.Helper()
	s, err := Take(dir, held)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var b bytes.Buffer
	if err := s.Write(&b, Manifest{Version: "1", Node: "n1", Time: time.Now()}); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

var state = map[string]string{
	"node.key":                "secret\n",
	"keys.json":               "{}\n",
	"history/process-1.jsonl": "{}\n{}\n",
	"times/a.times":           "\x00",
	"trust/a.pub":             "key",
}

// TestRoundTrip checks that a restore reproduces the saved state and preserves the state that it replaces.
func TestRoundTrip(t *testing.T) {
	from := t.TempDir()
	write(t, from, state)
	write(t, from, map[string]string{
		"children":                "x",
		"copies/node.key":         "x",
		"a.json.tmp":              "x",
		"a.json.damaged-1":        "x",
		"history/process-1.jsonl": "{}\n{}\n{\"cut",
	})
	held := map[string][]byte{"keys.json": []byte("newer\n")}
	packed := archive(t, from, held)
	want := maps.Clone(state)
	want["keys.json"] = "newer\n"

	dir := filepath.Join(t.TempDir(), "new", "state")
	for _, before := range []map[string]string{nil, {"old": "x"}} {
		write(t, dir, before)
		m, kept, err := Restore(bytes.NewReader(packed), Target{Dir: dir, UID: os.Getuid()})
		if err != nil || m.Node != "n1" || (kept != "") != (before != nil) {
			t.Fatalf("%+v, kept %q, %v", m, kept, err)
		}
		if got := read(t, dir); !maps.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o700 {
			t.Errorf("%v, %v", info.Mode(), err)
		}
		if kept != "" && read(t, kept)["old"] != "x" {
			t.Errorf("%s has %q", kept, read(t, kept))
		}
		if before == nil {
			os.RemoveAll(dir)
		}
	}
}

// TestVolume checks that the contents are replaced if the folder itself cannot be, as with a mount point.
func TestVolume(t *testing.T) {
	dir, fresh := t.TempDir(), ""
	write(t, dir, map[string]string{
		"old":                      "x",
		"history/1":                "x",
		tempPrefix + "1/new":       "y",
		tempPrefix + "1/history/2": "y",
	})
	fresh = filepath.Join(dir, tempPrefix+"1")
	kept, err := exchangeContents(dir, fresh, "now")
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Base(kept)
	if got := read(t, dir); !maps.Equal(got, map[string]string{
		"new":               "y",
		"history/2":         "y",
		name + "/old":       "x",
		name + "/history/1": "x",
	}) {
		t.Errorf("%q", got)
	}
}

// pack builds an archive from arbitrary files.
func pack(t *testing.T, files ...[2]string) []byte {
	t.Helper()
	var b bytes.Buffer
	packed := gzip.NewWriter(&b)
	w := tar.NewWriter(packed)
	for _, f := range files {
		header := &tar.Header{Name: f[0], Mode: 0o600, Size: int64(len(f[1]))}
		if strings.HasPrefix(f[1], "->") {
			header.Typeflag, header.Linkname, header.Size, f[1] = tar.TypeSymlink, f[1][2:], 0, ""
		}
		if err := w.WriteHeader(header); err != nil {
			t.Fatal(err)
		}
		io.WriteString(w, f[1])
	}
	if err := errors.Join(w.Close(), packed.Close()); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// unpack returns the decompressed data, or nil if it is damaged.
func unpack(data []byte) []byte {
	packed, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil
	}
	content, err := io.ReadAll(packed)
	if err != nil {
		return nil
	}
	return content
}

// TestRefused checks that an invalid archive leaves the folder unchanged and creates no files next to it.
func TestRefused(t *testing.T) {
	from := t.TempDir()
	write(t, from, state)
	good := archive(t, from, nil)
	about := [2]string{backupfile.ManifestName, `{"format": 1}`}
	tests := map[string]struct {
		data []byte
		want string
	}{
		"empty":           {nil, "not created by supervisorctl backup"},
		"text":            {[]byte("no archive"), "not created by supervisorctl backup"},
		"another archive": {pack(t, [2]string{"etc/passwd", "x"}), "not created by supervisorctl backup"},
		"a later format": {pack(t, [2]string{backupfile.ManifestName, `{"format": 2, "version": "9.0"}`}),
			"later release (9.0)"},
		"a path upwards":     {pack(t, about, [2]string{"../evil", "x"}), "does not belong in a state folder"},
		"hidden in the name": {pack(t, about, [2]string{"state/../../evil", "x"}), "does not belong in a state folder"},
		"beside the state":   {pack(t, about, [2]string{"state/../evil", "x"}), "leads out"},
		"an absolute path":   {pack(t, about, [2]string{"/evil", "x"}), "does not belong in a state folder"},
		"a link": {pack(t, about, [2]string{"state/a", "->/etc"}, [2]string{"state/a/evil", "x"}),
			"does not belong in a state folder"},
		"no checksums":    {pack(t, about, [2]string{"state/a", "x"}), "damaged or truncated"},
		"wrong checksums": {pack(t, about, [2]string{"state/a", "x"}, [2]string{backupfile.SumsName, "x"}), "damaged or truncated"},
		"more behind it":  {append(bytes.Clone(good), "more"...), "damaged or truncated"},
	}
	for n := 1; n < len(good); n += 7 {
		damaged := bytes.Clone(good)
		damaged[n] ^= 0x10
		tests["cut at "+string(rune('a'+n%26))+strings.Repeat("i", n/26)] = struct {
			data []byte
			want string
		}{good[:n], ""}
		// Some bits of a gzip stream do not affect the content.
		if !bytes.Equal(unpack(damaged), unpack(good)) {
			tests["damaged at "+string(rune('a'+n%26))+strings.Repeat("i", n/26)] = struct {
				data []byte
				want string
			}{damaged, ""}
		}
	}
	parent := t.TempDir()
	dir := filepath.Join(parent, "state")
	write(t, dir, map[string]string{"old": "x"})
	for name, tt := range tests {
		_, _, err := Restore(iotest.HalfReader(bytes.NewReader(tt.data)), Target{Dir: dir, UID: os.Getuid()})
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want %q", name, err, tt.want)
		}
		if got := read(t, parent); !maps.Equal(got, map[string]string{"state/old": "x"}) {
			t.Fatalf("%s: %q", name, got)
		}
	}
}

// TestFailedRestoreLeavesNoFolder checks that a restore removes the state folder that it has created if it fails.
func TestFailedRestoreLeavesNoFolder(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	if _, _, err := Restore(strings.NewReader("no archive"), Target{Dir: dir, UID: os.Getuid()}); err == nil {
		t.Fatal("Restore accepted a text")
	}
	if _, err := os.Stat(dir); !os.IsNotExist(err) {
		t.Errorf("Stat(%s) = %v, want that it does not exist", dir, err)
	}
}

// TestInUse checks that a restore is refused while a daemon has locked the folder.
func TestInUse(t *testing.T) {
	dir := t.TempDir()
	d, err := os.Open(dir)
	if err == nil {
		defer d.Close()
		err = syscall.Flock(int(d.Fd()), syscall.LOCK_EX)
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := Restore(nil, Target{Dir: dir, UID: os.Getuid()}); !errors.Is(err, errDaemonRunning) {
		t.Error(err)
	}
}

func TestRestoreLeavesDataOfProgramsInPlace(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	write(t, dir, state)
	saved := archive(t, dir, nil)
	write(t, dir, map[string]string{"lib/shop/db": "orders"})
	if _, _, err := Restore(bytes.NewReader(saved), Target{Dir: dir, UID: os.Getuid()}); err != nil {
		t.Fatal(err)
	}
	if got := read(t, dir); got["lib/shop/db"] != "orders" {
		t.Errorf("the restored folder lacks the program's data: %v", got)
	}
}

func TestCopiesOfAppsStayOutOfBackupsAndSurviveRestores(t *testing.T) {
	const copied, displaced = "data/shop/copy-1/index", "set-aside/shop/data-1/data/copy-1/index"
	dir, other := filepath.Join(t.TempDir(), "state"), filepath.Join(t.TempDir(), "state")
	write(t, dir, map[string]string{"data.json": "{}", copied: "orders", displaced: "orders"})
	saved := archive(t, dir, nil)
	for target, want := range map[string]string{dir: "orders", other: ""} {
		if _, _, err := Restore(bytes.NewReader(saved), Target{Dir: target, UID: os.Getuid()}); err != nil {
			t.Fatal(err)
		}
		if got := read(t, target); got[copied] != want || got[displaced] != "" || got["data.json"] == "" {
			t.Errorf("%s has %v, want the marks and the copy %q", target, got, want)
		}
	}
}
