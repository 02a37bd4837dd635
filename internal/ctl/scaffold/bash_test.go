package scaffold

import (
	"fmt"
	"os/exec"
	"testing"
)

func TestProcfileLinesBehaveAsInBash(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("needs bash")
	}
	run := func(shell, line string) string {
		out, err := exec.Command(shell, "-c", line).Output()
		return fmt.Sprintf("%q, %v", out, err)
	}
	for _, line := range []string{
		`false &>/dev/null`, `if [[ a ]]; then false; fi`, `source /dev/null && echo a`, `set -o pipefail; false | cat`,
		`if [ a == a ]; then false; fi`, `echo {a,b} "c ; d" # it's 100%`, `echo "'" $'\x41' "'"`, `A=abc; echo ${A:1}`,
		`cat <<<a`, `echo -e a`, `echo $UID`, `pushd / >/dev/null`, `A=a; A+=b; echo $A`, `((1)) && echo a`, `ls >&/dev/null`,
	} {
		for _, first := range []string{"release: ", "release: true\npostdeploy: "} {
			_, v := createAndLoad(t, writeProject(t, "shop", files{"Procfile": first + line + "\nweb: " + line}))
			if got, want := run("/bin/sh", v.App.PrepareOnce), run("bash", line); got != want {
				t.Errorf("%s gives %s, want %s", v.App.PrepareOnce, got, want)
			}
		}
	}
}

func TestOnlyLinesForBashAreWrapped(t *testing.T) {
	checkProjects(t, map[string]projectTest{"web and worker": {
		uploaded: files{
			"Procfile":   "web: cd a && ./serve '{a,b}' ${PORT:-1} 2>&1\nworker: cd tools && ./work &>log",
			".gitignore": "work", "tools/work": "",
		},
		has: []string{"command=cd a && ./serve", "command=bash -c 'cd tools && ./work &>log'\n"},
	}})
}
