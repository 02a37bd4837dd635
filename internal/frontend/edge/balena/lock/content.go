package lock

import (
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/procstat"
)

// maxContent limits how much of a lock file is read, in bytes.
const maxContent = 256

// owner identifies the daemon that created a lock file. The daemon writes it into the file.
type owner struct {
	pid int
	// boot is the kernel's boot ID, which changes with each reboot.
	boot string
}

// String returns the content of a lock file of the owner.
func (o owner) String() string { return fmt.Sprintf("supvisors %d %s\n", o.pid, o.boot) }

// parseOwner parses the content of a lock file. It returns false if no daemon wrote the content.
func parseOwner(content string) (owner, bool) {
	words := strings.Split(strings.TrimSuffix(content, "\n"), " ")
	if len(words) != 3 || words[0] != "supvisors" || words[2] == "" || strings.ContainsAny(words[2], "\n\r\t") {
		return owner{}, false
	}
	pid, err := strconv.Atoi(words[1])
	if err != nil || pid <= 0 || strconv.Itoa(pid) != words[1] {
		return owner{}, false
	}
	return owner{pid: pid, boot: words[2]}, true
}

// isDead reports whether the daemon o has exited. It is called only for locks that self does not hold, so a
// lock with the pid of self was left by an earlier daemon.
func (o owner) isDead(self owner) bool {
	if o.boot != self.boot || o.pid == self.pid {
		return true
	}
	return unix.Kill(o.pid, 0) == unix.ESRCH
}

// bootID returns the id that the kernel gave this boot of the host.
func bootID() (string, error) {
	id, err := procstat.BootID()
	if err != nil {
		return "", fmt.Errorf("find the id of this boot: %w", err)
	}
	return id, nil
}
