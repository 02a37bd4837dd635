package ctl

import (
	"testing"

	"github.com/supvisors/supvisors/internal/lib/build"
)

// TestVersion checks that "version --client" needs no server, and that "version" prints the server's version.
func TestVersion(t *testing.T) {
	server := newFake(t, map[string]any{"supervisor.getVersion": "3.0", "supervisor.getSupervisorVersion": "4.3.0"})
	for _, c := range []struct {
		args []string
		want result
	}{
		{[]string{"-s", "unix:///none", "version", "--client"}, result{out: "supervisorctl " + build.String() + "\n"}},
		{[]string{"-s", server.url, "version"}, result{out: "4.3.0\n"}},
		{[]string{"-s", "unix:///none", "version"}, result{out: "unix:///none no such file\n", exit: 7}},
	} {
		if got := runWith(t, "", c.args...); got != c.want {
			t.Errorf("%v: %+v, want %+v", c.args, got, c.want)
		}
	}
}

func TestVersionNamesProductOnlyOnTerminal(t *testing.T) {
	replies := liveReplies()
	replies["supervisor.getSupervisorVersion"] = "4.3.0"
	replies["ops.host"] = map[string]any{"version": "0.9.1"}
	url := newFake(t, replies).url
	startTerminal(t, "xterm", "-s", url, "version").expect("supvisors 0.9.1")
	if got := runWith(t, "", "-s", url, "version"); got != (result{out: "4.3.0\n"}) {
		t.Errorf("in a pipe: got %+v", got)
	}
}
