package logfile

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// readAll collects all lines and all errors of an iterator.
func readAll(lines iter.Seq2[Line, error]) (texts []string, failures []error) {
	for l, err := range lines {
		if err != nil {
			failures = append(failures, err)
			continue
		}
		texts = append(texts, string(l.Text))
	}
	return texts, failures
}

// A damaged file loses only its own lines after the damage.
func TestDamaged(t *testing.T) {
	var text strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&text, "line %d\n", i*i)
	}
	lines := text.String()
	var marked bytes.Buffer
	w := gzip.NewWriter(&marked)
	w.Extra = File{ID: 7, size: int64(len(lines))}.encodeOrigin()
	if _, err := w.Write([]byte(lines)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{
		"zeros":          make([]byte, 300),
		"text":           []byte("no gzip at all"),
		"cut":            pack(t, lines)[:500],
		"cut marked":     marked.Bytes()[:500],
		"cut and filled": slices.Concat(pack(t, lines)[:500], make([]byte, 300)),
	} {
		t.Run(name, func(t *testing.T) {
			path := historyOf(t, "three\n", "two\n", "gz:", "one\n")
			if err := os.WriteFile(path+".2.gz", data, 0o600); err != nil {
				t.Fatal(err)
			}
			h := openHistory(t, path)
			texts, failures := readAll(h.Lines(Span{}))
			back, failuresBack := readAll(h.LinesBack(Span{}))
			if name == "cut" {
				if err := os.WriteFile(path+".2", nil, 0o600); err != nil {
					t.Fatal(err)
				}
				if _, failures := readAll(openHistory(t, path).Lines(Span{})); len(failures) > 0 {
					t.Errorf("while gzip writes it: %v", failures)
				}
				if err := os.Remove(path + ".2"); err != nil {
					t.Fatal(err)
				}
			}
			rested, failuresRested := readAll(func(yield func(Line, error) bool) {
				for r, more := h.Reader(Position{}), true; more; {
					more = false
					for l, err := range r.Lines() {
						if more = err == nil && more; more { // Pause the reader after each line.
							break
						}
						if more = true; !yield(l, err) {
							return
						}
					}
				}
			})
			slices.Reverse(back)
			if !slices.Equal(texts, back) || !slices.Equal(texts, rested) {
				t.Errorf("%d lines, %d backwards, %d with rests", len(texts), len(back), len(rested))
			}
			if len(texts) < 3 || texts[0] != "one" || !slices.Equal(texts[len(texts)-2:], []string{"two", "three"}) ||
				strings.HasPrefix(name, "cut") == (len(texts) == 3) {
				t.Errorf("%d lines: %.200q", len(texts), texts)
			}
			for _, failures := range [][]error{failures, failuresBack, failuresRested} {
				if len(failures) != 1 || !strings.Contains(failures[0].Error(), path+".2.gz: ") {
					t.Errorf("%v", failures)
				}
			}
		})
	}
}

// FuzzPacked reads arbitrary data as a .gz file. Both directions must yield the same lines, and other files
// must lose none.
func FuzzPacked(f *testing.F) {
	whole := pack(f, "one\ntwo\r\n\nthree")
	f.Add(whole)
	f.Add(slices.Concat(whole, whole))
	f.Add(slices.Concat(whole, make([]byte, 9)))
	f.Add(whole[:len(whole)-9])
	f.Add(make([]byte, 30))
	f.Fuzz(func(t *testing.T, data []byte) {
		path := filepath.Join(t.TempDir(), "log")
		if err := errors.Join(os.WriteFile(path+".1.gz", data, 0o600),
			os.WriteFile(path, []byte("new\n"), 0o600)); err != nil {
			t.Fatal(err)
		}
		h := openHistory(t, path)
		texts, failures := readAll(h.Lines(Span{}))
		back, failuresBack := readAll(h.LinesBack(Span{}))
		slices.Reverse(back)
		if !slices.Equal(texts, back) || len(failures) != len(failuresBack) {
			t.Fatalf("%q, %v; backwards %q, %v", texts, failures, back, failuresBack)
		}
		// Only an intact file that ends without a newline continues in the next one.
		if len(texts) == 0 || !strings.HasSuffix(texts[len(texts)-1], "new") ||
			len(failures) > 0 && texts[len(texts)-1] != "new" {
			t.Fatalf("%q", texts)
		}
	})
}
