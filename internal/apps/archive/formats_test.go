package archive

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ulikunitz/xz"
)

func fileWith(t *testing.T, data []byte) *os.File {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	return file
}

func xzOf(data []byte) []byte {
	var b bytes.Buffer
	w, _ := xz.NewWriter(&b)
	w.Write(data)
	w.Close()
	return b.Bytes()
}

// withHugeDictionary makes the first block of an xz file ask for 4 GiB.
func withHugeDictionary(data []byte) []byte {
	header := data[12:24]
	header[4] = 40
	binary.LittleEndian.PutUint32(header[8:], crc32.ChecksumIEEE(header[:8]))
	return data
}

func TestFormats(t *testing.T) {
	bzipped, err := os.ReadFile("testdata/a.tar.bz2")
	if err != nil {
		t.Fatal(err)
	}
	const attributes = "=\x00\x05\x16\x07\x00\x02"
	for _, tc := range []struct {
		name    string
		archive []byte
		want    string
	}{
		{"xz", xzOf(tarOf("a=1")), "a:750:1"},
		{"two xz streams", append(xzOf(tarOf("a=1")[:600]), xzOf(tarOf("a=1")[600:])...), "a:750:1"},
		{"bzip2", bzipped, "a:750:1"},
		{"tar of macOS", tarOf("._shop"+attributes, "shop/", "shop/._a"+attributes, "shop/a=1"), "a:750:1"},
		{"another file named like those of macOS", tarOf("._a=mine"), "._a:750:mine"},
		{"code page 437", zipOf("gr\x94\xe1e"), "größe:644:x"},
		{"UTF-8", zipOf("größe"), "größe:644:x"},
		{"a link to the top", tarOf("a=1", "d/up->.."), "a:750:1 d:755: d/up->.."},
		{"one block at the end", tarOf("a=1")[:3*blockSize], "a:750:1"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if err := Check(t.Context(), fileWith(t, tc.archive), 100); err != nil {
				t.Errorf("Check: got %v, want no error", err)
			}
			if got, err := unpack(t.Context(), t, tc.archive); got != tc.want || err != nil {
				t.Errorf("got %q, %v; want %q", got, err, tc.want)
			}
		})
	}
}

func TestCheckRefuses(t *testing.T) {
	for _, tc := range []struct {
		name    string
		archive []byte
		want    error
	}{
		{"an absolute link", tarOf("a=1", "python->/usr/bin/python3"), errEscapes},
		{"a link out of the top folder", tarOf("shop/.env->../.env"), errEscapes},
		{"a path that leaves", zipOf("../odd"), errEscapes},
		{"too much", tarOf("a="+strings.Repeat("x", 60), "b="+strings.Repeat("x", 60)), ErrTooLarge},
		{"an empty folder", tarOf("./"), errEmpty},
		{"cut between two files", tarOf("a=1", "b=2")[:2*blockSize], errNoEndMarker},
		{"cut after zeros", gzipped(tarOf("a=\x00", "b=2")[:2*blockSize]), errNoEndMarker},
		{"a huge dictionary", withHugeDictionary(xzOf(tarOf("a=1"))), errLargeDictionary},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if err := Check(t.Context(), fileWith(t, tc.archive), 100); !errors.Is(err, tc.want) {
				t.Errorf("got %v, want %v", err, tc.want)
			}
		})
	}
}

func TestStoredTarWithoutEndStillUnpacks(t *testing.T) {
	if got, err := unpack(t.Context(), t, tarOf("a=1")[:2*blockSize]); got != "a:750:1" || err != nil {
		t.Errorf("got %q, %v; want the file a", got, err)
	}
}

func TestPrivateTopFolderBecomesReadable(t *testing.T) {
	for mode, want := range map[string]os.FileMode{"0000700": 0o755, "0000750": 0o750} {
		t.Run(mode, func(t *testing.T) {
			data := tarOf("shop/", "shop/a=1")
			copy(data[100:], mode)
			copy(data[148:], "        ")
			sum := 0
			for _, b := range data[:blockSize] {
				sum += int(b)
			}
			copy(data[148:], fmt.Sprintf("%06o\x00", sum))
			parent, err := os.OpenRoot(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			defer parent.Close()
			options := Options{MaxBytes: 9, UID: -1, GID: -1}
			if err := Unpack(t.Context(), fileWith(t, data), parent, "1", options); err != nil {
				t.Fatal(err)
			}
			if info, err := parent.Stat("1"); err != nil || info.Mode().Perm() != want {
				t.Errorf("got %v, %v; want mode %v", info, err, want)
			}
		})
	}
}

func TestSingleFile(t *testing.T) {
	program, jar := []byte("#!/bin/sh"), zipOf("a")
	for _, tc := range []struct {
		name    string
		content []byte
		want    string // want is a prefix of the file listing or of the error, or "archive".
	}{
		{"web", program, "web:755:#!/bin/sh"},
		{"web-1.2", program, "web-1.2:755:#!/bin/sh"},
		{"web.gz", gzipped(program), "web:755:#!/bin/sh"},
		{"web.xz", xzOf(program), "web:755:#!/bin/sh"},
		{"shop.tar.gz", gzipped(tarOf("a=1")), "archive"},
		{"shop.gz", gzipped(tarOf("a=1")), "archive"},
		{"folder.war", gzipped(tarOf("a=1")), "archive"},
		{"shop", jar, "archive"},
		{"page.TGZ", program, "the file is damaged, or is not in the format .tgz"},
		{"web.tar.gz", gzipped(program), "the file is damaged, or is not in the format .tar.gz"},
		{"zip.tar", jar, "the file is damaged, or is not in the format .tar"},
		{"page.zip", program, "the file is damaged, or is not in the format .zip"},
		{"page.jar", program, "the file is damaged, or is not in the format .jar"},
		{"cut.jar", jar[:len(jar)-9], "the file is damaged, or is not in the format .jar"},
		{"page.gz", program, "the file is damaged, or is not in the format .gz"},
		{"cut.xz", xzOf(program)[:24], "the file is damaged"},
		{"shop.tar.lz4", program, ".tar.lz4 is not supported"},
		{"empty", nil, "it is empty"},
		{".gz", gzipped(program), `"" is not a valid file name`},
		{"large.gz", gzipped(bytes.Repeat(program, 99)), ErrTooLarge.Error()},
	} {
		t.Run(tc.name, func(t *testing.T) {
			file, got := fileWith(t, tc.content), "archive"
			isSingle, err := IsSingleFile(t.Context(), file, tc.name)
			var wrapped bytes.Buffer
			if isSingle {
				err = Wrap(t.Context(), &wrapped, file, tc.name, 100)
			}
			if isSingle && err == nil {
				got, err = unpack(t.Context(), t, wrapped.Bytes())
			}
			if err != nil {
				got = err.Error()
			}
			if !strings.HasPrefix(got, tc.want) {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestJarIsNotUnpacked(t *testing.T) {
	for name, content := range map[string][]byte{
		"app.jar":      zipOf("a"),
		"app.WAR":      zipOf("a"),
		"launcher.jar": append([]byte("#!/bin/sh\n"), zipOf("a")...),
	} {
		if isSingle, err := IsSingleFile(t.Context(), fileWith(t, content), name); !isSingle || err != nil {
			t.Errorf("%s: got %v, %v; want a single file", name, isSingle, err)
		}
	}
}
