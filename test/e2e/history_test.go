package e2e

import (
	"os/user"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/history"
)

// TestWhoDidIt: who changes the configuration, or ends the daemon, has caused what becomes of the processes.
func TestWhoDidIt(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	two := strings.Replace(idle, ":idle]", ":two]", 1) + "process_name=%(process_num)d\n"
	p.write("conf", basics+idle+two+"numprocs=2\n")
	d := p.start()
	p.runs("two:1")
	p.write("conf", basics+idle+two+"numprocs=1\n"+strings.Replace(idle, ":idle]", ":new]", 1))
	if err := p.call(nil, "supervisor.reloadConfig"); err != nil {
		t.Fatal(err)
	}
	for method, group := range map[string]string{"ops.updateGroup": "two", "supervisor.addProcessGroup": "new"} {
		if err := p.call(nil, method, group); err != nil {
			t.Fatal(err)
		}
	}
	if err := p.call(nil, "supervisor.shutdown"); err != nil {
		t.Fatal(err)
	}
	d.end()
	d = p.start()
	defer d.stop()
	records := p.history()
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []history.Record{{Kind: history.Config, Name: "two:1"}, {Kind: history.Config, Name: "new:*"}, {Kind: history.Process, Name: "idle", State: "STOPPED"},
		{Kind: history.Daemon}} {
		if !slices.ContainsFunc(records, func(r history.Record) bool {
			return r.Kind == want.Kind && r.Name == want.Name && r.State == want.State && r.User == me.Username && r.Address == "unix" && r.Door == "xmlrpc" &&
				strings.HasSuffix(r.Text, "by "+me.Username+" from unix")
		}) {
			t.Errorf("nobody is said to have caused %+v in %+v", want, records)
		}
	}
}
