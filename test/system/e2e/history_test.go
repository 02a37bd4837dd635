package e2e

import (
	"os/user"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// TestWhoDidIt: who changes the configuration, or ends the daemon, has caused what becomes of the processes.
func TestWhoDidIt(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	two := strings.Replace(idle, ":idle]", ":two]", 1) + "process_name=%(process_num)d\n"
	h.Write("conf", basics+idle+two+"numprocs=2\n")
	d := h.Start()
	awaitRunning(h, "two:1")
	h.Write("conf", basics+idle+two+"numprocs=1\n"+strings.Replace(idle, ":idle]", ":new]", 1))
	if err := h.Call(nil, "supervisor.reloadConfig"); err != nil {
		t.Fatal(err)
	}
	for method, group := range map[string]string{"ops.updateGroup": "two", "supervisor.addProcessGroup": "new"} {
		if err := h.Call(nil, method, group); err != nil {
			t.Fatal(err)
		}
	}
	if err := h.Call(nil, "supervisor.shutdown"); err != nil {
		t.Fatal(err)
	}
	d.Wait()
	d = h.Start()
	defer d.Stop()
	records := historyOf(h)
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []history.Record{{Kind: history.Config, Name: "two:1"}, {Kind: history.Config, Name: "new:*"}, {Kind: history.Process, Name: "idle", State: "STOPPED"},
		{Kind: history.Daemon}} {
		if !slices.ContainsFunc(records, func(r history.Record) bool {
			return r.Kind == want.Kind && r.Name == want.Name && r.State == want.State && r.User == me.Username && r.Address == "unix" && r.API == "xmlrpc" &&
				strings.HasSuffix(r.Text, "by "+me.Username+" from unix")
		}) {
			t.Errorf("nobody is said to have caused %+v in %+v", want, records)
		}
	}
}
