package daemon

import (
	"math"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
)

const (
	ownDescriptors     = 48 // of a daemon without programs
	processDescriptors = 5  // three pipes and two logs
	firstDescriptors   = 64 // Linux gives each process a table of this size
)

// makeRoomForDescriptors has the kernel grow the table of descriptors to what the programs need, in the background. Linux doubles the table when it is full.
// In a process with threads that takes about 10 ms each time, and no program can start meanwhile.
func makeRoomForDescriptors(groups []config.Group) {
	need := uint64(ownDescriptors)
	for _, g := range groups {
		need += processDescriptors * uint64(len(g.Specs))
	}
	var limit unix.Rlimit
	if need <= firstDescriptors || unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) != nil {
		return
	}
	go unix.Dup3(-1, int(min(need, limit.Cur, math.MaxInt32))-1, 0) // the table grows before the kernel finds that there is nothing to copy
}
