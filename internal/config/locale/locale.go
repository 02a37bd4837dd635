package locale

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
)

// Coerce sets LC_CTYPE to a UTF-8 locale if the daemon has no usable locale, as Python does for Supervisor (PEP
// 538). Child processes inherit the variable, so they write UTF-8 even under an init system that sets no
// locale.
func Coerce() {
	if os.Getenv("PYTHONCOERCECLOCALE") == "0" || os.Getenv("LC_ALL") != "" {
		return
	}
	name := cmp.Or(os.Getenv("LC_CTYPE"), os.Getenv("LANG"))
	if name == "" {
		name = systemLocales().defaultLocale()
	}
	if name != "C" && name != "POSIX" && Installed(name) {
		return
	}
	for _, name := range []string{"C.UTF-8", "C.utf8", "UTF-8"} {
		if Installed(name) {
			os.Setenv("LC_CTYPE", name)
			return
		}
	}
}

// Installed reports whether the C library of this system knows a locale.
func Installed(name string) bool { return systemLocales().has(name) }

func systemLocales() locales { return locales{root: "/", path: os.Getenv("LOCPATH")} }

// locales looks up the locales that are installed for the system's C library.
type locales struct {
	root string
	// path is the value of LOCPATH: directories that are searched before the default directory.
	path string
}

// isMusl reports whether the C library is musl, which accepts any name as a UTF-8 locale.
func (l locales) isMusl() bool {
	found, _ := filepath.Glob(filepath.Join(l.root, "lib/ld-musl-*"))
	return len(found) > 0
}

// defaultLocale returns the locale that applies when no locale variable is set.
func (l locales) defaultLocale() string {
	if l.isMusl() {
		return "C.UTF-8"
	}
	return "C"
}

func (l locales) has(name string) bool {
	if strings.Contains(name, "/") {
		return false
	}
	names := []string{name, normalizeLocale(name)}
	defaultDir := filepath.Join(l.root, "usr/lib/locale")
	if l.path == "" && isInArchive(filepath.Join(defaultDir, "locale-archive"), names[1]) {
		return true
	}
	for _, folder := range append(filepath.SplitList(l.path), defaultDir) {
		for _, name := range names {
			if _, err := os.Stat(filepath.Join(folder, name, "LC_CTYPE")); err == nil {
				return true
			}
		}
	}
	return l.isMusl()
}

// normalizeLocale normalizes the character set in a locale name as glibc does for file names. For example,
// en_US.UTF-8 becomes en_US.utf8, and de_DE.8859-1@euro becomes de_DE.iso88591@euro.
func normalizeLocale(name string) string {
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

// isInArchive reports whether glibc's locale archive contains the name. It searches the archive's string table.
func isInArchive(path, name string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	// The header has eight 32-bit words: magic number, serial number, and then offset, used size and total size
	// of the hash table and of the string table.
	header := make([]byte, 8*4)
	if _, err := file.ReadAt(header, 0); err != nil {
		return false
	}
	offset := binary.NativeEndian.Uint32(header[20:])
	size := binary.NativeEndian.Uint32(header[24:])
	names := make([]byte, min(size, 1<<20))
	if _, err := file.ReadAt(names, int64(offset)); err != nil {
		return false
	}
	return bytes.Contains(append([]byte{0}, names...), []byte("\x00"+name+"\x00"))
}
