package shell

import (
	"errors"
	"os/exec"
	"strconv"
	"strings"
	"testing"
)

func TestArgsInRealShell(t *testing.T) {
	const show = `sh -c 'echo $$ $A'`
	for _, c := range []struct {
		line  string
		extra []string
		want  string // PID stands for the process that the test has started.
	}{
		{line: show, want: "PID"},
		{line: "exec " + show, want: "PID"},
		{line: `B=1 A="ä; $(echo b | cat)" ` + show + " 2>&1 # comment", want: "PID ä; b"},
		{line: "cd / && export A=1\n" + show + ";", want: "PID 1"},
		{line: "[[ -z a ]] 2>/dev/null || " + show, want: "PID"}, // On some systems, the shell is bash.
		{line: "env echo a && env echo b", want: "a\nb"},
		{line: "env false || env echo b", want: "b"},
		{line: "env echo a | tr a b", want: "b"},
		{line: "trap 'echo b' EXIT; env echo a", want: "a\nb"},
		{line: "f() { echo a; }; f", want: "a"},
		{line: "! env false"},
		{line: "exit 0"},
		{line: "A=1"},
		{line: "env printf '<%s>' 2>&1 # c", extra: []string{"a  b", ";", "$(id)", "*"}, want: "<a  b><;><$(id)><*>"},
		{line: `echo "$@" | tr a b`, extra: []string{"$a"}, want: "$b"},
	} {
		args, err := Args(c.line, c.extra)
		if err != nil {
			t.Fatalf("%s: %v", c.line, err)
		}
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Env = []string{"PATH=/usr/bin:/bin"}
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%q: %v: %s", args, err, out)
		}
		want := strings.ReplaceAll(c.want, "PID", strconv.Itoa(cmd.Process.Pid))
		if got := strings.TrimSpace(string(out)); got != want {
			t.Errorf("%q printed %q, want %q", args, got, want)
		}
	}
}

func TestExtraArgumentsNeverBecomeCommands(t *testing.T) {
	for _, line := range []string{"A=1", "true &&", "eval echo", "while true; do date; done", "# comment"} {
		if args, err := Args(line, []string{"id"}); !errors.Is(err, ErrNoPlaceForArguments) {
			t.Errorf("Args(%q) = %q, %v, want a refusal", line, args, err)
		}
	}
}

func FuzzArgs(f *testing.F) {
	f.Add("A=1 a `b \\`c\\`` && d <<E\n$1\nE")
	f.Add(strings.Repeat("(", 1<<20))
	f.Fuzz(func(t *testing.T, line string) {
		if args, err := Args(line, []string{"x"}); err == nil && (len(args) != 5 || args[4] != "x") {
			t.Errorf("Args(%q) = %q, want the extra argument apart from the script", line, args)
		}
	})
}
