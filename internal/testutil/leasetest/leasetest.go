package leasetest

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// AwaitWatchdog waits until exactly one watchdog guards a program's lease, and returns the watchdog's pid. program is
// the program's pid. former is the pid of a watchdog that must have been replaced, or 0.
func AwaitWatchdog(h *daemontest.Host, program, former int) int {
	h.T.Helper()
	folder := string(Folder(program))
	var found []int
	h.Until("one new watchdog runs", func() bool {
		found = slices.DeleteFunc(leftover.All(), func(pid int) bool {
			line, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cmdline")
			return !strings.HasSuffix(string(line), fence.WatchdogCommand+"\x00"+folder+"\x00")
		})
		return len(found) == 1 && found[0] != former
	})
	return found[0]
}

// AwaitRenewals waits until the lease of a program was renewed often enough for the tripwire to have been refreshed.
func AwaitRenewals(h *daemontest.Host, program int) {
	h.T.Helper()
	folder, seen := Folder(program), map[time.Duration]bool{}
	h.Until("the lease is renewed", func() bool {
		if _, until, err := folder.Lease(); err == nil {
			seen[until] = true
		}
		return len(seen) > 4
	})
}

// Folder returns the lease folder of the program with the given pid, or "" if the program has no lease.
func Folder(program int) fence.Folder {
	for _, variable := range leftover.Environment(program) {
		if file, found := strings.CutPrefix(variable, "SUPVISORS_LEASE_FILE="); found {
			return fence.Folder(filepath.Dir(file))
		}
	}
	return ""
}
