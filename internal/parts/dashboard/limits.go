package dashboard

import (
	"context"
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// describeLimits describes the resource limits of a local process and its current usage. It returns nil if the
// process has no limits.
func (d *Dashboard) describeLimits(ctx context.Context, ns process.Namespec) []string {
	p, err := d.cfg.Supervisor.Process(ns)
	if err != nil {
		return nil
	}
	var all []string
	r := &p.Spec.Resources
	for _, memory := range []struct {
		option string
		most   int64
	}{
		{option: "memory_max", most: r.Cgroup.MemoryMax},
		{option: "memory_high", most: r.Cgroup.MemoryHigh},
		{option: "memory_restart", most: r.MemoryRestart},
	} {
		if memory.most > 0 {
			all = append(all, fmt.Sprintf("%s %.1f MB", memory.option, float64(memory.most)/(1<<20)))
		}
	}
	if r.Cgroup.CPUMax > 0 {
		all = append(all, fmt.Sprintf("cpu_max %d%%", r.Cgroup.CPUMax))
	}
	if r.Cgroup.PidsMax > 0 {
		all = append(all, fmt.Sprintf("pids_max %d", r.Cgroup.PidsMax))
	}
	if all == nil {
		return nil
	}
	text := "Its limits are " + strings.Join(all, ", ") + "."
	var takes []struct {
		CPU    float64 `xmlrpc:"cpu"`
		Memory float64 `xmlrpc:"memory"`
	}
	value, err := d.call(ctx, d.current().Self.Identifier, "ops.status",
		rpc.Map{{Name: "names", Value: []any{ns.String()}}})
	// If the current usage is unavailable, the limits are still reported.
	if err == nil && p.Info.PID > 0 && rpc.Assign(&takes, value) == nil && len(takes) == 1 {
		text += fmt.Sprintf(" It takes %.1f MB of memory and %.0f%% of a processor.", takes[0].Memory/(1<<20),
			takes[0].CPU)
	}
	return []string{text}
}
