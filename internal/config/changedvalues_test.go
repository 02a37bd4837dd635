package config

import (
	"slices"
	"testing"
)

func TestChangedValues(t *testing.T) {
	for _, tc := range []struct {
		name, old, new string
		want           []string
	}{
		{"a default", "", "startsecs=5", []string{"startsecs: 1 -> 5"}},
		{"a new value", "", "directory=/tmp", []string{"directory: (none) -> /tmp"}},
		{"a password", "pre_start=x", "pre_start=x --password hunter2", []string{"pre_start: x -> x --password ***"}},
		{"a password in a check", "alive_check=x", "alive_check=x --password hunter2",
			[]string{"alive_check: x -> x --password ***"}},
		{"variables", "environment=A=1,B=1,SAME=1", "environment=B=2,C=1,SAME=1",
			[]string{"environment A: *** -> (none)", "environment B: *** -> ***", "environment C: (none) -> ***"}},
		{"an octal number", "", "umask=077", nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			const head = "[supervisord]\n[program:a]\ncommand=x\n"
			old, _ := mustLoad(t, head+tc.old+"\n").Group("a")
			new, _ := mustLoad(t, head+tc.new+"\n").Group("a")
			if got := ChangedValues(old, new, "a"); !slices.Equal(got, tc.want) {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}
