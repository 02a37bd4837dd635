// Package platforms is a short suite of what depends on the processor and the kernel. The script "run" in this folder
// runs it on each platform. It needs only a shell with the usual utilities, so that it fits into an initramfs.
package platforms

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/fakeprog"
)

// timeout bounds each wait. An emulated machine on a busy host is very slow.
const timeout = 90 * time.Second

func TestMain(m *testing.M) {
	fakeprog.Dispatch(map[string]fakeprog.Role{"refuse": execWithFilter, "count": countQuickly})
	os.Exit(m.Run())
}

// execWithFilter plays "refuse ANSWER NUMBERS PROGRAM ARGUMENT...". It executes a program in which the system calls
// with these numbers, which spaces separate, get the answer EPERM, ENOSYS or SIGSYS.
func execWithFilter(args []string) {
	action, ok := map[string]uint32{
		"EPERM":  unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM),
		"ENOSYS": unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS),
		"SIGSYS": unix.SECCOMP_RET_KILL_PROCESS,
	}[args[0]]
	var calls []uint32
	for text := range strings.FieldsSeq(args[1]) {
		n, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			panic(err)
		}
		calls = append(calls, uint32(n))
	}
	if !ok || len(calls) == 0 {
		panic(fmt.Sprintf("invalid filter %q", args[:2]))
	}
	if err := fakeprog.RefuseSystemCalls(calls, action); err != nil {
		panic(err)
	}
	panic(syscall.Exec(args[2], args[2:], os.Environ()))
}

// newHost returns a host with its own copy of the built daemon. Its configuration is daemontest.BaseConfig and conf.
func newHost(t *testing.T, conf string) *daemontest.Host {
	t.Helper()
	h := daemontest.NewHost(t)
	buildtest.Programs(t, h.Dir, "supvisors")
	h.Binary, h.Timeout = h.Path("supvisors"), timeout
	h.Write("conf", daemontest.BaseConfig+conf)
	return h
}

// clusterOfOne is the section that makes a daemon the only node of a cluster.
const clusterOfOne = "[rpcinterface:supvisors]\nsupvisors_list=127.0.0.1:@PORT@\nsynchro_options=LIST\n"

type processInfo struct {
	State    string `xmlrpc:"statename"`
	PID      int    `xmlrpc:"pid"`
	SpawnErr string `xmlrpc:"spawnerr"`
}

// awaitState waits until a process is in a state, and returns what the daemon then says about it.
func awaitState(h *daemontest.Host, name, state string) (info processInfo) {
	h.T.Helper()
	h.Until(name+" is "+state, func() bool {
		return h.Call(&info, "supervisor.getProcessInfo", name) == nil && info.State == state
	})
	return info
}

// awaitLine waits until a file of the host ends with a newline, and returns its text without that.
func awaitLine(h *daemontest.Host, name string) string {
	h.T.Helper()
	h.Until(name+" has a line", func() bool { return strings.HasSuffix(h.Read(name), "\n") })
	return strings.TrimSuffix(h.Read(name), "\n")
}
