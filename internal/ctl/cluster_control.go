package ctl

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// callMethod calls the method of a row and prints its result.
func (c *control) callMethod(ctx context.Context, in *invocation) error {
	if in.strategies != nil {
		return c.request(ctx, "", in.done, in.method, in.strategy)
	}
	done, args := in.done, []any{}
	for _, name := range in.names[:in.least] {
		done = name + " " + done
		args = append(args, name)
	}
	return c.request(ctx, "", done, in.method, args...)
}

func endSync(ctx context.Context, c *control, in *invocation) error {
	return c.request(ctx, "", "End of Synchronization phase requested: ", "supvisors.end_sync",
		strings.Join(in.names, ""))
}

func forgetInstance(ctx context.Context, c *control, in *invocation) error {
	name := in.names[0]
	return c.request(ctx, name, name+" forgotten: ", "supvisors.forget_instance", name)
}

// logLevels are Supvisors' numbers for the levels of its logger.
var logLevels = map[string]int{
	"critical": 50,
	"error":    40,
	"warn":     30,
	"info":     20,
	"debug":    10,
	"trace":    5,
	"blather":  3,
}

func validateLogLevel(in *invocation) *usageError {
	if logLevels[in.names[0]] == 0 {
		return originalError(exitInvalidArgs, "ERROR: unknown level for Logger").withHelp()
	}
	return nil
}

func logLevel(ctx context.Context, c *control, in *invocation) error {
	return c.request(ctx, "", "Logger level changed: ", "supvisors.change_log_level", logLevels[in.names[0]])
}

func validateNumprocs(in *invocation) *usageError {
	if n, err := ini.Int(in.names[1]); err != nil || n <= 0 {
		return originalError(exitInvalidArgs, "ERROR: numprocs must be a strictly positive integer").withHelp()
	}
	return nil
}

// setNumprocs changes the number of processes. With lazy_update_numprocs, processes that are too many run until they end by themselves.
func setNumprocs(ctx context.Context, c *control, in *invocation) error {
	name := in.names[0]
	n, err := ini.Int(in.names[1])
	if err != nil {
		return err
	}
	args := []any{name, n}
	if in.name == "lazy_update_numprocs" {
		args = append(args, true, true)
	}
	return c.request(ctx, "", name+" numprocs updated: ", "supvisors.update_numprocs", args...)
}

func validateStatsKinds(in *invocation) *usageError {
	var lines []string
	for _, word := range in.names {
		if kind := strings.ToLower(word); kind != "host" && kind != "process" && kind != "all" {
			lines = append(lines, "ERROR: invalid statistics type "+kind)
		}
	}
	if lines == nil {
		return nil
	}
	return originalError(exitInvalidArgs, "%s", strings.Join(lines, "\n")).withHelp()
}

// switchStats switches the statistics that are named, or all, on or off.
func switchStats(ctx context.Context, c *control, in *invocation) error {
	on := in.name == "enable_stats"
	kinds := strings.Fields(strings.ToLower(strings.Join(in.names, " ")))
	host := wantsAll(kinds) || slices.Contains(kinds, "host")
	processes := wantsAll(kinds) || slices.Contains(kinds, "process")
	if host {
		if err := c.request(ctx, "", "Host statistics "+in.done, "supvisors.enable_host_statistics", on); err != nil {
			return err
		}
	}
	if processes {
		return c.request(ctx, "", "Process statistics "+in.done, "supvisors.enable_process_statistics", on)
	}
	return nil
}

func validateStatsPeriod(in *invocation) *usageError {
	if period, err := strconv.ParseFloat(in.names[0], 64); err != nil || !(period > 0) {
		return originalError(exitInvalidArgs, "ERROR: stats_period requires a strictly positive period").withHelp()
	}
	return nil
}

func statsPeriod(ctx context.Context, c *control, in *invocation) error {
	period, err := strconv.ParseFloat(in.names[0], 64)
	if err != nil {
		return err
	}
	return c.request(ctx, "", "Statistics period updated: ", "supvisors.update_collecting_period", period)
}
