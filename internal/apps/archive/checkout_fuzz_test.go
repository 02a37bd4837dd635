package archive

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
)

// FuzzCheckoutFile reads a file both as text with CRLF and as the stand-in for a link.
func FuzzCheckoutFile(f *testing.F) {
	for _, seed := range []string{"a\r\r\n\n\r", "../a", "a/b", "file\r\n", strings.Repeat("a", 4095) + "\r\n"} {
		f.Add([]byte(seed))
	}
	path := filepath.Join(f.TempDir(), "file")
	f.Fuzz(func(t *testing.T, data []byte) {
		want := bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n"))
		for _, split := range []func(io.Reader) io.Reader{iotest.OneByteReader, iotest.HalfReader} {
			content, size, err := convertToLF(bytes.NewReader(data), int64(len(data)))
			if err != nil {
				t.Fatal(err)
			}
			if got, err := io.ReadAll(split(content)); err != nil || !bytes.Equal(got, want) || size != int64(len(want)) {
				t.Errorf("got %q with size %d, %v; want %q", got, size, err, want)
			}
		}
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		target, err := readLinkFile(path)
		rest, isPrefix := strings.CutPrefix(filepath.ToSlash(string(data)), target)
		isWhole := isPrefix && strings.Trim(rest, "\r\n") == ""
		if err != nil || strings.ContainsAny(target, "\x00\n") || target != "" && !isWhole {
			t.Errorf("the target is %q, %v", target, err)
		}
	})
}
