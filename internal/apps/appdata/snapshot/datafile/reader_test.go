package datafile

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"testing"
)

// pack returns an archive with the folder "shared" and the entries. Its header lists surplus more entries than it has.
func pack(t testing.TB, surplus int64, entries ...Entry) []byte {
	var out bytes.Buffer
	w, err := NewWriter(&out, Header{Folders: []string{"shared"}, Entries: 1 + int64(len(entries)) + surplus})
	for _, e := range append([]Entry{{Path: "shared", Kind: Dir}}, entries...) {
		err = errors.Join(err, w.Add(e))
	}
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func compress(data []byte) io.Reader {
	var out bytes.Buffer
	w, _ := gzip.NewWriterLevel(&out, gzip.NoCompression)
	w.Write(data)
	w.Close()
	return &out
}

func decompress(archive []byte) []byte {
	r, _ := gzip.NewReader(bytes.NewReader(archive))
	data, _ := io.ReadAll(r)
	return data
}

func TestInvalidEntriesAreRefused(t *testing.T) {
	file, link := Entry{Path: "shared/a", Kind: File}, Entry{Path: "shared/a", Kind: Symlink, Target: ".."}
	for name, archive := range map[string][]byte{
		"parent":            pack(t, 0, Entry{Path: "shared/..", Kind: Dir}),
		"absolute":          pack(t, 0, Entry{Path: "/x", Kind: File}),
		"through a link":    pack(t, 0, link, Entry{Path: "shared/a/x", Kind: File}),
		"over a link":       pack(t, 0, link, file),
		"link at the top":   pack(t, 0, Entry{Path: "state", Kind: Symlink, Target: ".."}),
		"hard link outside": pack(t, 0, Entry{Path: "shared/a", Kind: HardLink, Target: "shared/../../x"}),
		"device":            pack(t, 0, Entry{Path: "shared/a", Kind: tar.TypeChar}),
		"unlisted folder":   pack(t, 0, Entry{Path: "state", Kind: Dir}),
		"too few":           pack(t, 1, file),
		"too many":          pack(t, -1, file),
	} {
		if _, err := Verify(bytes.NewReader(archive)); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: got %v, want %v", name, err, ErrDamaged)
		}
	}
}

func TestDamageIsNoticedAtEachByte(t *testing.T) {
	archive := pack(t, 0, Entry{Path: "shared/a", Kind: File})
	if _, err := Verify(bytes.NewReader(archive)); err != nil {
		t.Fatal(err)
	}
	for i := range archive {
		if _, err := Verify(bytes.NewReader(archive[:i])); err == nil {
			t.Errorf("the first %d of %d bytes were accepted", i, len(archive))
		}
		changed := slices.Clone(archive)
		changed[i] ^= 1
		_, err := Verify(bytes.NewReader(changed))
		if err == nil && !bytes.Equal(decompress(changed), decompress(archive)) {
			t.Errorf("a change of byte %d was accepted", i)
		}
	}
}

func TestForeignArchivesAreRefused(t *testing.T) {
	plain := decompress(pack(t, 0))
	for name, archive := range map[string]io.Reader{
		"not compressed": bytes.NewReader(plain),
		"no header":      compress(plain[1024:]),
		"newer format":   compress(bytes.Replace(plain, []byte(`"format":1`), []byte(`"format":2`), 1)),
	} {
		if _, err := Verify(archive); !errors.Is(err, ErrForeign) {
			t.Errorf("%s: got %v, want %v", name, err, ErrForeign)
		}
	}
}

func FuzzReader(f *testing.F) {
	link := Entry{Path: "shared/ä", Kind: Symlink, Target: "ö"}
	f.Add(decompress(pack(f, 0, link, Entry{Path: "shared/ö", Kind: File})))
	f.Fuzz(func(t *testing.T, plain []byte) {
		r, err := NewReader(compress(plain))
		for err == nil {
			var e Entry
			e, err = r.Next()
			if err == nil && !filepath.IsLocal(e.Path) {
				t.Errorf("the path %q was accepted", e.Path)
			}
		}
		if err != io.EOF && !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrForeign) {
			t.Errorf("got the unclassified error %v", err)
		}
	})
}
