package gitrepo

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// FuzzGitOutput puts the texts that a repository controls into the output of ls-files, config and status.
func FuzzGitOutput(f *testing.F) {
	f.Add("a b\tc", "text=auto eol=lf")
	f.Add("a=b", "two\nlines")
	f.Add("lfs", "text")
	f.Add("a", "  ctime: 1:2\n  mtime: 1:2\n  size: 3\tflags: 0\n")
	missing := filepath.Join(f.TempDir(), "missing")
	f.Fuzz(func(t *testing.T, name, value string) {
		if strings.Contains(name+value, "\x00") {
			return
		}
		index := parseIndex(splitRecords("120000 e69de29 0\t" + name + "\x00" + value)) // The last record is cut off.
		if !slices.Equal(index, []indexEntry{{name: name, mode: linkMode}}) {
			t.Errorf("the index is %q", index)
		}
		if needsLF("i/lf w/-text attr/"+value, true) || needsLF("i/lf w/crlf attr/"+value+" eol=crlf", true) {
			t.Error("a binary file, or one that must have CRLF, is converted")
		}
		if needsLF(value, false) && !needsLF(value, true) {
			t.Error("core.autocrlf prevents a conversion")
		}
		if !isCertainChange("? "+name) || isCertainChange("1 .M N... 100644 100644 100644 e69de29 e69de29 "+name) {
			t.Error("the name decides the kind of a change")
		}
		if filepath.IsLocal(name) && countUntouched(missing, name+"\x00"+value) != 0 {
			t.Error("a deleted file counts as untouched")
		}

		key := "filter." + strings.ReplaceAll(name, "\n", "") + ".clean"
		s := parseSettings(splitRecords(key + "\nearlier\x00" + key + "\n" + value + "\x00core.symlinks\x00"))
		if len(s) != 2 || s[key] != value || !s.isOn("core.symlinks") {
			t.Errorf("the settings are %q", s)
		}
		// Git ends the key of -c at the first equals sign.
		args, err := s.filterOverrides()
		if (err != nil) != strings.Contains(key, "=") || err == nil && !slices.Equal(args, []string{"-c", key + "="}) {
			t.Errorf("the filter is turned off with %q, %v", args, err)
		}
	})
}
