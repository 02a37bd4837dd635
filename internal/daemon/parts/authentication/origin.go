package authentication

import (
	"os"

	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// maxDepth is the maximum number of ancestors that programOf examines.
const maxDepth = 20

// programOf returns the name of the supervised process that has the given pid or is an ancestor of it. It
// returns "" if this daemon supervises no such process.
func (a *Part) programOf(pid int) string {
	for range maxDepth {
		_, parent, ok := leftover.Lookup(pid)
		if !ok || pid <= 1 {
			return ""
		}
		if parent == os.Getpid() {
			break
		}
		pid = parent
	}
	return a.deps.supervisor.NameOf(pid)
}
