package bench

import (
	"cmp"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// builtDaemon is the daemon as make build leaves it, unless $SUPERVISORD has the absolute path of another build.
var builtDaemon = cmp.Or(os.Getenv("SUPERVISORD"), "../../bin/supvisors")

// newHost returns a host that runs the daemon in the file binary.
func newHost(t testing.TB, binary string) *daemontest.Host {
	t.Helper()
	path, err := filepath.Abs(binary)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(path); err != nil {
		t.Fatal("make build first: ", err)
	}
	h := daemontest.NewHost(t)
	h.Binary = path
	h.Timeout = 3 * time.Minute // Some daemons have to stop 10,000 programs.
	return h
}

// startSilently starts a daemon that does not copy its log to its standard output.
func startSilently(h *daemontest.Host, conf string) *daemontest.Daemon {
	h.T.Helper()
	h.Write("conf", conf)
	return h.StartNoWait("-s")
}
