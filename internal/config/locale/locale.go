// Package locale gives the daemon the locale that Python would give to Supervisor.
package locale

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
)

// Coerce sets LC_CTYPE for a daemon without a locale, and so for its children, when and as Python does it for Supervisor (PEP 538): a
// program under a bare init writes UTF-8 all the same.
func Coerce() {
	if os.Getenv("PYTHONCOERCECLOCALE") == "0" || os.Getenv("LC_ALL") != "" {
		return
	}
	files := locales{root: "/", path: os.Getenv("LOCPATH")}
	name := cmp.Or(os.Getenv("LC_CTYPE"), os.Getenv("LANG"))
	if name == "" {
		name = files.standard()
	}
	if name != "C" && name != "POSIX" && files.has(name) {
		return
	}
	for _, name := range []string{"C.UTF-8", "C.utf8", "UTF-8"} {
		if files.has(name) {
			os.Setenv("LC_CTYPE", name)
			return
		}
	}
}

// Installed reports whether the C library of this system knows a locale.
func Installed(name string) bool { return locales{root: "/"}.has(name) }

// locales are those that the C library of this system knows.
type locales struct {
	root string
	path string // LOCPATH, folders before the usual one
}

// musl reports whether the C library is musl, which takes every name for a locale in UTF-8.
func (l locales) musl() bool {
	found, _ := filepath.Glob(filepath.Join(l.root, "lib/ld-musl-*"))
	return len(found) > 0
}

// standard is the locale without any variable.
func (l locales) standard() string {
	if l.musl() {
		return "C.UTF-8"
	}
	return "C"
}

func (l locales) has(name string) bool {
	if strings.Contains(name, "/") {
		return false
	}
	names := []string{name, normalLocale(name)}
	usual := filepath.Join(l.root, "usr/lib/locale")
	if l.path == "" && archived(filepath.Join(usual, "locale-archive"), names[1]) {
		return true
	}
	for _, folder := range append(filepath.SplitList(l.path), usual) {
		for _, name := range names {
			if _, err := os.Stat(filepath.Join(folder, name, "LC_CTYPE")); err == nil {
				return true
			}
		}
	}
	return l.musl()
}

// normalLocale writes the character set of a locale as the files have it: en_US.UTF-8 is en_US.utf8, de_DE.8859-1@euro de_DE.iso88591@euro.
func normalLocale(name string) string {
	language, set, found := strings.Cut(name, ".")
	if !found {
		return name
	}
	set, modifier, modified := strings.Cut(set, "@")
	digits := true
	set = strings.Map(func(r rune) rune {
		switch {
		case r >= '0' && r <= '9':
			return r
		case r >= 'A' && r <= 'Z':
			r += 'a' - 'A'
		case r < 'a' || r > 'z':
			return -1
		}
		digits = false
		return r
	}, set)
	if digits {
		set = "iso" + set
	}
	if modified {
		set += "@" + modifier
	}
	return language + "." + set
}

// archived reports whether glibc's archive of locales has a name. Its names lie together; the header tells where.
func archived(path, name string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	header := make([]byte, 8*4) // magic, serial; offset, use and size of the table; offset, use and size of the names
	if _, err := file.ReadAt(header, 0); err != nil {
		return false
	}
	begin := binary.NativeEndian.Uint32(header[20:])
	size := binary.NativeEndian.Uint32(header[24:])
	names := make([]byte, min(size, 1<<20))
	if _, err := file.ReadAt(names, int64(begin)); err != nil {
		return false
	}
	return bytes.Contains(append([]byte{0}, names...), []byte("\x00"+name+"\x00"))
}
