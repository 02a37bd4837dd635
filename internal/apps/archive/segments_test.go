package archive

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/archive/delta"
)

// writeLibraries fills a new folder with text files. The first has several DEFLATE blocks.
func writeLibraries(t *testing.T, count int) string {
	dir, random := t.TempDir(), rand.New(rand.NewPCG(1, 2))
	for i := range count {
		var text []byte
		for range 200 + 20_000/(i*i+1) {
			text = fmt.Appendf(text, "call(%d)\n", random.IntN(100_000))
		}
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint("lib", i)), text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func packToBytes(t *testing.T, dir string) []byte {
	t.Helper()
	var packed bytes.Buffer
	folder, err := ScanFolder(t.Context(), dir, nil)
	if err == nil {
		err = folder.Pack(&packed)
	}
	if err != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

// measureDelta returns the size of the signature and the delta that turn one archive into another.
func measureDelta(t *testing.T, from, to []byte) int {
	t.Helper()
	base, err := delta.ReadBase(t.Context(), bytes.NewReader(from))
	if err != nil {
		t.Fatal(err)
	}
	signature, err := delta.ReadSignature(bytes.NewReader(base.Signature()))
	if err != nil {
		t.Fatal(err)
	}
	var sent bytes.Buffer
	w := delta.NewWriter(&sent, signature)
	_, err = w.Write(to)
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return len(base.Signature()) + sent.Len()
}

func TestPackedVersionsShareUnchangedFiles(t *testing.T) {
	const files = 200
	dir := writeLibraries(t, files)
	before := packToBytes(t, dir)
	t.Chdir(dir)
	touchAll := func() (err error) {
		for i := range files {
			err = errors.Join(err, os.Chtimes(fmt.Sprint("lib", i), time.Time{}, time.Unix(1e9, 0)))
		}
		return err
	}
	for _, step := range []struct {
		name       string
		change     func() error
		maxPerFile int
	}{
		{name: "new file", change: func() error { return os.WriteFile("app", []byte("new"), 0o644) }, maxPerFile: 16},
		{name: "changed file", change: func() error { return os.WriteFile("lib50", []byte("x"), 0o644) }, maxPerFile: 16},
		{name: "removed file", change: func() error { return os.Remove("app") }, maxPerFile: 16},
		{name: "fresh checkout", change: touchAll, maxPerFile: 130},
		{name: "renamed file", change: func() error { return os.Rename("lib0", "moved") }, maxPerFile: 16},
	} {
		if err := step.change(); err != nil {
			t.Fatal(err)
		}
		after := packToBytes(t, dir)
		if got := measureDelta(t, before, after) / files; got > step.maxPerFile {
			t.Errorf("%s: %d bytes travel for each file, want at most %d", step.name, got, step.maxPerFile)
		}
		before = after
	}
}

func TestIsPacked(t *testing.T) {
	packed := packToBytes(t, writeLibraries(t, 3))
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	var plain, whole, flushed bytes.Buffer
	plain.ReadFrom(r)
	w := gzip.NewWriter(&whole) // Package gzip writes the same header as Pack.
	w.Write(plain.Bytes())
	w.Close()
	w.Reset(&flushed)
	w.Write(plain.Bytes()[:3*blockSize])
	w.Flush()
	for name, data := range map[string][]byte{
		"packed": packed, "plain": plain.Bytes(), "whole": whole.Bytes(), "flushed later": flushed.Bytes(), "empty": nil,
	} {
		if got := IsPacked(bytes.NewReader(data)); got != (name == "packed") {
			t.Errorf("%s: IsPacked() = %v", name, got)
		}
	}
}

func TestTarReadsPackedFolder(t *testing.T) {
	for _, tool := range []string{"tar", "gzip"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("needs " + tool)
		}
	}
	dir := writeLibraries(t, 3)
	want, _ := os.ReadFile(filepath.Join(dir, "lib1"))
	cmd := exec.Command("tar", "-xzOf", "-", "lib1")
	cmd.Stdin = bytes.NewReader(packToBytes(t, dir))
	if got, err := cmd.Output(); err != nil || !bytes.Equal(got, want) {
		t.Errorf("tar gives %d bytes and the error %v, want the %d bytes of the file", len(got), err, len(want))
	}
}

func TestRepackDoesNotRoundTimesUp(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "app.tar"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	modified := time.Unix(1e9, 9e8)
	w := tar.NewWriter(file)
	err = w.WriteHeader(&tar.Header{Name: "app.py", ModTime: modified, Format: tar.FormatPAX})
	var repacked bytes.Buffer
	if err := errors.Join(err, w.Close(), Repack(t.Context(), &repacked, file)); err != nil {
		t.Fatal(err)
	}
	plain, err := gzip.NewReader(&repacked)
	if err != nil {
		t.Fatal(err)
	}
	if h, err := tar.NewReader(plain).Next(); err != nil || h.ModTime.Unix() != modified.Unix() {
		t.Errorf("got the header %+v and the error %v, want the second of %v", h, err, modified)
	}
}
