package lint

import (
	"slices"
	"strings"
	"testing"
)

func TestMistypedLines(t *testing.T) {
	const (
		program     = "[program:p]\ncommand=cat\n"
		environment = "  environment=A=\"hunter2\"\n"
		misread     = "http://mon:2024/hunter2@peer.test/\n"
	)
	tests := []struct{ name, text, want string }{
		{name: "after command", text: program + environment, want: "environment continues the value of command"},
		{name: "CR as line end", text: "[program:p]\rcommand=cat\r" + environment, want: "environment continues"},
		{name: "after a path", text: program + "directory=/srv\n" + environment, want: "the value of directory"},
		{name: "after a number", text: program + "priority=1\n\n  user : bob\n", want: "user continues"},
		{name: "after environment", text: program + "environment=A=1\n  user=bob\n", want: "user continues"},
		{name: "in a user", text: "[user:u]\nrole=admin\n  password=hunter2\n", want: "password continues"},
		{name: "arguments", text: program + "  --user=bob\n  USER=bob\n  if=/dev/zero\n"},
		{name: "script", text: "[program:p]\ncommand=sh -c '\n  user=bob\n  cat'\n"},
		{name: "variables", text: program + "environment=\n  user=bob,\n  priority=1\n"},
		{name: "login of a check", text: program + "alive_check=" + misread, want: "read as the host: write %%2F"},
		{name: "login of a webhook", text: "[notify:n]\nurl=" + misread, want: "read as the host"},
		{name: "escaped login", text: program + "alive_check=http://mon:2024%%2Fx@peer.test/\n"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got := slices.DeleteFunc(found(t, machine(nil), test.text), func(line string) bool {
				return !strings.Contains(line, "remove the indentation") && !strings.Contains(line, "read as the host")
			})
			if test.want == "" {
				wantEach(t, got)
				return
			}
			wantEach(t, got, test.want)
			if strings.Contains(strings.Join(got, ""), "hunter2") {
				t.Errorf("got %q, want no secret", got)
			}
		})
	}
}
