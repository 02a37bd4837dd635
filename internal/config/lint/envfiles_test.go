package lint

import (
	"strings"
	"testing"
)

func TestCheckEnvFiles(t *testing.T) {
	for _, test := range []struct{ name, option, text, level, want string }{
		{name: "plain", option: "env_files", text: "A=hunter2\nB='${A}'\n"},
		{name: "unreadable", option: "env_files", text: "A=1\nhunter2\n", level: "WARN", want: ":2: the line is not"},
		{name: "alias", option: "envFiles", text: "A='hunter2\n", level: "WARN", want: ":1: the value has no closing"},
		{name: "reference", option: "env_files", text: "A=${hunter2}\n", level: "INFO",
			want: ":1: the daemon does not"},
		{name: "UTF-16", option: "env_files", text: "\xff\xfeA\x00=\x00"},
		{name: "no mark", option: "env_files", text: "A\x00=\x00", level: "WARN", want: ":1: the line has a zero byte"},
		{name: "code page", option: "env_files", text: "#\xe9\nA=1 #\xe9\nB=hunter2\xe9", level: "WARN",
			want: ":3: the line is not UTF-8"},
	} {
		t.Run(test.name, func(t *testing.T) {
			m := machine(map[string]string{"/srv/env": test.text})
			got := found(t, m, "[program:a]\ncommand=cat\n"+test.option+"=/srv/env\n")
			if test.want == "" {
				if len(got) > 0 {
					t.Errorf("findings = %q, want none", got)
				}
				return
			}
			if len(got) != 1 || !strings.HasPrefix(got[0], test.level) ||
				!strings.Contains(got[0], "/srv/env"+test.want) {
				t.Fatalf("findings = %q, want a %s with %q", got, test.level, test.want)
			}
			if strings.Contains(got[0], "hunter2") {
				t.Errorf("the finding quotes the file: %s", got[0])
			}
		})
	}
}
