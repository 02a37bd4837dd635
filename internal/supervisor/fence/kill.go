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

// guards returns the guard of each process that was entered, by its pid.
func (f Folder) guards() map[int]Guard {
	all := map[int]Guard{}
	f.guarded(func(pid int, g Guard, _, _ bool) { all[pid] = g })
	return all
}

// Kill kills all processes that were entered, with their descendants, and removes their addresses.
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
		// A group keeps its number while it has members, so another process with that pid proves it empty.
		if p, _, exists := leftover.Look(pid); !exists || p.Started == g.Started {
			groups[pid] = true
			_ = unix.Kill(-pid, unix.SIGSTOP) // The search takes time on a busy host. The group may be empty.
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
			_ = unix.Kill(-pid, unix.SIGKILL) // The search finds nothing if it cannot read /proc.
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

// markedBy returns a function that recognizes a descendant of the guarded processes by the marker or by the variables
// of the lease. post_stop has those variables too, and may outlast the lease.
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
