package cgroup

import (
	"path/filepath"
	"slices"
	"strconv"

	"github.com/supvisors/supvisors/internal/process"
)

// backgroundWeight is a tenth of the default weight, which corresponds to nice 10.
const backgroundWeight = "10"

// MakeBackground is like Make for a cgroup that gets a small share of a busy processor or disk.
//
// MakeBackground enables no cgroup controller, because doing so would change the shares of all programs, and has the
// risk that Subgroup describes. Without a controller, the kernel schedules the processes by their own priorities.
func (g *Groups) MakeBackground(name string) (string, error) {
	dir, err := g.Make(name, process.Cgroup{})
	if err != nil {
		return "", err
	}
	for _, file := range []string{"cpu.weight", "io.weight", "io.bfq.weight"} {
		_ = g.write(filepath.Join(dir, file), backgroundWeight) // Only an enabled controller has its file.
	}
	return dir, nil
}

// CountOOMKills returns how many processes the kernel has killed in a cgroup because memory ran out. If dir is "" or
// has no memory controller, it counts on the whole host. It returns 0 if the kernel does not count.
func (g *Groups) CountOOMKills(dir string) int {
	var fields []string
	if dir != "" {
		fields = readFields(dir, "memory.events")
	}
	if len(fields) == 0 {
		fields = readFields(g.root, "proc/vmstat")
	}
	i := slices.Index(fields, "oom_kill")
	if i < 0 || i == len(fields)-1 {
		return 0
	}
	count, _ := strconv.Atoi(fields[i+1])
	return count
}
