package ctl

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// FuzzDeclaredPrograms checks that the names of a project's processes are bounded, and select their programs.
func FuzzDeclaredPrograms(f *testing.F) {
	f.Add("[group:g]\nprograms=a,b*\n[program:a]\nnumprocs=2\nprocess_name=a%(process_num)02d\n[eventlistener:c]\n")
	path := filepath.Join(f.TempDir(), "supervisord.conf")
	isPlain := func(name string) bool { return name != "" && strings.Trim(name, "abcdefg0123456789_-") == "" }
	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "include") { // The result must not depend on the files of the machine.
			return
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		programs, _ := readDeclaredPrograms(path)
		for _, p := range programs {
			if len(p.processes) > maxDeclaredProcesses {
				t.Fatalf("%s has %d processes", p.name, len(p.processes))
			}
			words := []string{p.group, p.group + ":*"}
			if len(p.processes) > 0 && isPlain(p.processes[0]) {
				words = append(words, p.group+":"+p.processes[0])
			}
			for _, word := range words {
				if !p.isSelectedBy([]string{word}) && isPlain(p.group) {
					t.Errorf("%q does not select %+v", word, p)
				}
			}
		}
	})
}
