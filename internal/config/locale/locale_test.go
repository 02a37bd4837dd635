package locale

import (
	"encoding/binary"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestCoercedLocale checks that child processes get the same locale as under Python, in various environments.
func TestCoercedLocale(t *testing.T) {
	if os.Getenv("LOCALE_TEST") != "" {
		Coerce()
		os.Stdout.WriteString(os.Getenv("LC_CTYPE") + "\n")
		os.Exit(0)
	}
	// Resolve the real interpreter once, because python3 may be a slow wrapper script.
	python, err := exec.Command("python3", "-c", "import sys; print(sys.executable)").Output()
	if err != nil {
		t.Skip("needs python3: sudo apt-get install python3")
	}
	empty := t.TempDir()
	for _, env := range []string{
		"", "LANG=C", "LANG=POSIX", "LANG=C.UTF-8", "LANG=xx_XX.UTF-8", "LANG=", "LC_ALL=C", "LC_ALL=", "LC_CTYPE=C",
		"LC_CTYPE=C LANG=C.UTF-8", "LC_CTYPE=C.UTF-8 LANG=C", "LC_CTYPE= LANG=C.UTF-8", "PYTHONCOERCECLOCALE=0",
		"PYTHONCOERCECLOCALE=1",
		"LANG=C.UTF8", "LANG=c.utf-8", "LANG=../../usr", "LOCPATH=" + empty, "LANG=C.UTF-8 LOCPATH=" + empty,
	} {
		run := func(name string, args ...string) string {
			cmd := exec.Command(name, args...)
			cmd.Env = append(strings.Fields(env), "LOCALE_TEST=x")
			out, err := cmd.Output()
			if err != nil {
				t.Fatal(name, err)
			}
			return string(out)
		}
		want := run(strings.TrimSpace(string(python)), "-c", "import os; print(os.environ.get('LC_CTYPE', ''))")
		if got := run(os.Args[0], "-test.run=^TestCoercedLocale$"); got != want {
			t.Errorf("%s: LC_CTYPE %q, with Python %q", env, got, want)
		}
	}
}

// TestInstalledLocales checks the lookup in glibc's locale archive, and that musl accepts every name.
func TestInstalledLocales(t *testing.T) {
	root := t.TempDir()
	folder := filepath.Join(root, "usr/lib/locale")
	os.MkdirAll(folder, 0o755)
	names := "en_US.utf8\x00de_DE.iso88591@euro\x00"
	archive := binary.NativeEndian.AppendUint32(make([]byte, 20), 56)
	archive = binary.NativeEndian.AppendUint32(archive, uint32(len(names)))
	archive = append(append(archive, make([]byte, 56-len(archive))...), names...)
	if err := os.WriteFile(filepath.Join(folder, "locale-archive"), archive, 0o600); err != nil {
		t.Fatal(err)
	}
	l := locales{root: root}
	for name, want := range map[string]bool{
		"en_US.UTF-8":       true,
		"en_US.utf8":        true,
		"de_DE.8859-1@euro": true,
		"S.utf8":            false,
		"C.UTF-8":           false,
	} {
		if l.has(name) != want {
			t.Errorf("%s: %v", name, !want)
		}
	}
	if l.defaultLocale() != "C" {
		t.Error("glibc begins in", l.defaultLocale())
	}
	os.Mkdir(filepath.Join(root, "lib"), 0o755)
	os.WriteFile(filepath.Join(root, "lib/ld-musl-x86_64.so.1"), nil, 0o600)
	if !l.has("C.UTF-8") || l.defaultLocale() != "C.UTF-8" {
		t.Error("musl is not known")
	}
}
