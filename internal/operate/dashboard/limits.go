package dashboard

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// Limit is a resource limit that a chart shows. Value is in MB, or for cpu_max in percent of one core.
type Limit struct {
	Option string  `json:"option"`
	Value  float64 `json:"value"`
}

// memoryLimits returns the memory limits that are set in r.
func memoryLimits(r *process.Resources) []Limit {
	const megabyte = 1 << 20
	return slices.DeleteFunc([]Limit{
		{Option: "memory_max", Value: float64(r.Cgroup.MemoryMax) / megabyte},
		{Option: "memory_high", Value: float64(r.Cgroup.MemoryHigh) / megabyte},
		{Option: "memory_restart", Value: float64(r.MemoryRestart) / megabyte},
	}, func(l Limit) bool { return l.Value <= 0 })
}

// chartLimits returns the limits of memory and processor load that are set in r.
func chartLimits(r *process.Resources) []Limit {
	limits := memoryLimits(r)
	if r.Cgroup.CPUMax > 0 {
		limits = append(limits, Limit{Option: "cpu_max", Value: float64(r.Cgroup.CPUMax)})
	}
	return limits
}

// describeLimits describes the resource limits of a local process and its current usage. It returns nil if the
// process has no limits.
func (d *Dashboard) describeLimits(ctx context.Context, ns process.Namespec) []string {
	p, err := d.cfg.Supervisor.Process(ns)
	if err != nil {
		return nil
	}
	var all []string
	r := &p.Spec.Resources
	for _, limit := range memoryLimits(r) {
		all = append(all, fmt.Sprintf("%s %.1f MB", limit.Option, limit.Value))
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
		text += fmt.Sprintf(" It uses %.1f MB of memory and %.0f%% of a processor.", takes[0].Memory/(1<<20),
			takes[0].CPU)
	}
	return []string{text}
}
