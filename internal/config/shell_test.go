package config

import "testing"

func TestOperatorCannotGiveShellToOtherUser(t *testing.T) {
	for options, want := range map[string]bool{"": true, "user=root": false, "user=root\nshell=false": true} {
		version := func(shell string) AppManifest {
			return AppManifest{AppFile: []byte("[app:shop]\nuser=www\n" + shell + "\n[program:web]\ncommand=web\n" + options)}
		}
		if err := CheckOperatorChange(version(""), version("shell=true")); (err == nil) != want {
			t.Errorf("program with %q: got %v, want allowed=%v", options, err, want)
		}
	}
}
