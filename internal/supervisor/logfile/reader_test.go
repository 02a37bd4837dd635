package logfile

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A Reader that pauses every few lines yields each line once, and decompresses a file only once.
func TestReader(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	var want []string
	for number, name := range []string{path + ".2.gz", path + ".1", path} {
		var text bytes.Buffer
		for i := range 20_000 {
			line := fmt.Sprintf("%d-%d %s", number, i, strings.Repeat("x", i%100))
			if i == 15_000 {
				line = strings.Repeat("y", MaxLine-1)
			}
			want = append(want, line)
			text.WriteString(line + "\n")
		}
		if strings.HasSuffix(name, ".gz") {
			var packed bytes.Buffer
			z := gzip.NewWriter(&packed)
			z.Write(text.Bytes())
			z.Close()
			text = packed
		}
		if err := os.WriteFile(name, text.Bytes(), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r := openHistory(t, path).Reader(Position{})
	var streams int
	var last any
	for i := 0; i < len(want); {
		begun := i
		for l, err := range r.Lines() {
			if err != nil {
				t.Fatal(err)
			}
			if i == len(want) || i-begun == 150 {
				break
			}
			if string(l.Text) != want[i] {
				t.Fatalf("line %d: %.50q, want %.50q", i, l.Text, want[i])
			}
			i++
		}
		if i == begun {
			t.Fatalf("it ends after %d lines", i)
		}
		if p := r.gzip; p != nil {
			if p.file != nil || cap(p.window) > 2*MaxLine+4*blockSize {
				t.Fatalf("holds %d bytes and %v", cap(p.window), p.file)
			}
			if any(p.stream) != last {
				streams, last = streams+1, p.stream
			}
			if p.fileOffset == 0 {
				t.Fatal("begins anew")
			}
		}
	}
	for l := range r.Lines() {
		t.Errorf("%.50q comes again", l.Text)
	}
	if streams != 1 {
		t.Errorf("the compressed file was read %d times", streams)
	}
}
