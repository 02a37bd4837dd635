package fence

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/address"
	"github.com/supvisors/supvisors/internal/supervisor/cgroup"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// Marker returns the name of the marker that the processes of the lease inherit; see leftover.Mark.
func (f Folder) Marker() string { return fmt.Sprintf("%.12x", sha256.Sum256([]byte(f))) }

// guards returns the Guard of each registered process, by pid.
func (f Folder) guards() map[int]Guard {
	all := map[int]Guard{}
	f.forEachGuard(func(pid int, g Guard, _, _ bool) { all[pid] = g })
	return all
}

// Kill kills all registered processes and their descendants, and removes their addresses.
func (f Folder) Kill() error { return f.killAndRemoveAddresses(f.guards()) }

// KillProcesses is like Kill, but leaves the addresses alone.
func (f Folder) KillProcesses() {
	guards := f.guards()
	killFamilies(guards)
	f.killOrphans(guards)
}

func (f Folder) killAndRemoveAddresses(guards map[int]Guard) error {
	killFamilies(guards)
	var err error
	for _, g := range guards {
		for _, a := range g.Addresses {
			err = errors.Join(err, address.Remove(a))
		}
	}
	f.killOrphans(guards) // This search is the slowest, so it comes last.
	return err
}

// killFamilies kills the guarded processes, the members of their process groups and cgroups, and all descendants.
func killFamilies(guards map[int]Guard) {
	if len(guards) == 0 {
		return
	}
	groups, members := map[int]bool{}, map[int]bool{}
	for pid, g := range guards {
		// A pid is not reused while its process group has members. If it has been reused, the original group is
		// empty.
		if p, _, exists := leftover.Lookup(pid); !exists || p.Started == g.Started {
			groups[pid] = true
			// Stop the group at once, because the search below is slow on a busy host. An empty group gives a
			// harmless error.
			_ = unix.Kill(-pid, unix.SIGSTOP)
		}
		for _, member := range g.cgroupMembers() {
			members[member] = true
			_ = unix.Kill(member, unix.SIGSTOP)
		}
	}
	leftover.KillTrees(func(p leftover.Process, group int) bool {
		return groups[group] || members[p.PID] || guards[p.PID].Started == p.Started && groups[p.PID]
	})
	for pid, g := range guards {
		if groups[pid] {
			// Kill the group directly as well, because KillTrees finds nothing if /proc is unreadable.
			_ = unix.Kill(-pid, unix.SIGKILL)
		}
		if g.Cgroup != "" {
			_ = cgroup.Kill(g.Cgroup) // The cgroup may be gone, or Linux is older than 5.14.
		}
	}
}

func (g Guard) cgroupMembers() []int {
	if g.Cgroup == "" {
		return nil
	}
	return cgroup.Processes(g.Cgroup)
}

// killOrphans kills the descendants that have lost their parent and left the process group.
func (f Folder) killOrphans(guards map[int]Guard) {
	if len(guards) > 0 {
		isMarked := f.markedBy(guards)
		leftover.KillTrees(func(p leftover.Process, _ int) bool { return isMarked(p.PID) })
	}
}

// markedBy returns a function that recognizes descendants of the guarded processes by their marker or by the
// lease's environment variables. A post_stop command has those variables too, but is allowed to outlast the
// lease.
func (f Folder) markedBy(guards map[int]Guard) func(pid int) bool {
	var tokens []string
	for _, g := range guards {
		tokens = append(tokens, "SUPVISORS_FENCING_TOKEN="+strconv.FormatInt(g.Token, 10))
	}
	marker := f.Marker()
	leaseVariable := "SUPVISORS_LEASE_FILE=" + f.LeaseFile()
	isToken := func(variable string) bool { return slices.Contains(tokens, variable) }
	isOfPostStop := func(variable string) bool { return strings.HasPrefix(variable, "SUPERVISOR_EXIT_STATUS=") }
	return func(pid int) bool {
		if leftover.Marker(pid) == marker {
			return true
		}
		env := leftover.Environment(pid)
		return slices.Contains(env, leaseVariable) && slices.ContainsFunc(env, isToken) &&
			!slices.ContainsFunc(env, isOfPostStop)
	}
}
