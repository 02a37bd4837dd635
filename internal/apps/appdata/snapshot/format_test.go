package snapshot

import (
	"bufio"
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// readGolden returns a file that the first release of the format has written. Never edit or remove one.
func readGolden(t testing.TB, name string) []byte {
	data, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// TestFormatsAreStable checks that an old archive, an old request and an old index all describe the same folder.
func TestFormatsAreStable(t *testing.T) {
	f := newFixture(t)
	want := strings.Split(strings.TrimSpace(string(readGolden(t, "v1.txt"))), "\n")
	f.wantTree(f.restore(readGolden(t, "v1.tar.gz")), want)

	_, r := f.connect("")
	_, err := r.Handle(t.Context(), readGolden(t, "v1.request"))
	f.must(err, os.WriteFile(filepath.Join(r.Dir, indexName), readGolden(t, "v1.index"), 0o600))
	f.wantTree(f.restoreCopy(r.Dir), want)
}

func FuzzReceiver(f *testing.F) {
	request := readGolden(f, "v1.request")
	f.Add(request)
	f.Add(bytes.ReplaceAll(request, []byte("shared"), []byte("../../")))
	f.Fuzz(func(t *testing.T, body []byte) {
		parent := t.TempDir()
		r := &Receiver{Dir: filepath.Join(parent, "store")}
		r.Handle(t.Context(), body)
		r.Close()
		if left, _ := os.ReadDir(parent); len(left) > 1 || len(left) == 1 != r.IsComplete() {
			t.Errorf("IsComplete is %v, and the folder has %v", r.IsComplete(), left)
		}
	})
}

func FuzzIndexEntry(f *testing.F) {
	f.Add(readGolden(f, "v1.index")[len(indexMagic):])
	f.Fuzz(func(t *testing.T, data []byte) {
		e, err := readEntry(bufio.NewReader(bytes.NewReader(data)))
		if err != nil {
			return
		}
		encoded := e.appendTo(nil)
		if again, err := decodeEntry(encoded); err != nil || !bytes.Equal(again.appendTo(nil), encoded) {
			t.Errorf("got %+v and %v, want %+v", again, err, e)
		}
	})
}
