package config

import (
	"strings"
	"testing"
)

func TestStdin(t *testing.T) {
	const listener = "[eventlistener:l]\ncommand=x\nevents=TICK_5\n"
	for section, wantNull := range map[string]bool{
		program:                       false,
		program + "stdin=NULL\n":      true,
		program + "schedule=@daily\n": true,
		program + "schedule=@daily\nstdin=pipe\n": false,
		listener + "schedule=@daily\n":            false,
	} {
		if got := only(t, mustLoad(t, daemon+section)).HasNullStdin(); got != wantNull {
			t.Errorf("%q: HasNullStdin() = %v, want %v", section, got, wantNull)
		}
	}

	wrong, _ := problems(t, daemon+program+"stdin=tty\n")
	same(t, "unknown value", wrong, []string{`4: [program:p] stdin: "tty" is not one of pipe, null`})
	wrong, _ = problems(t, daemon+listener+"stdin=null\n")
	if len(wrong) != 1 || !strings.Contains(wrong[0], "stdin: an event listener reads its events") {
		t.Errorf("problems of a listener with stdin=null: %q", wrong)
	}
	_, warnings := problems(t, daemon+"[fcgi-program:f]\ncommand=x\nsocket=unix:///tmp/f.sock\nstdin=null\n")
	if len(warnings) != 1 || !strings.Contains(warnings[0], "stdin: it is ignored") {
		t.Errorf("warnings of a FastCGI program with stdin=null: %q", warnings)
	}
}

// Writing the default into a section must not make update restart the program.
func TestDefaultStdinIsNoChange(t *testing.T) {
	for section, option := range map[string]string{
		program:                       "stdin=pipe\n",
		program + "schedule=@daily\n": "stdin=null\n",
	} {
		changes := Diff(mustLoad(t, daemon+section), mustLoad(t, daemon+section+option))
		if len(changes.Changed) > 0 {
			t.Errorf("%q changes %q", option, section)
		}
	}
}
