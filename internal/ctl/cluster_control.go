package ctl

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/rpc"
)

// callMethod runs a command that has no run function: it calls the command's RPC method and prints the result.
func (c *control) callMethod(ctx context.Context, in *invocation) error {
	if in.strategies != nil {
		return c.callAndPrint(ctx, "", in.resultPrefix, in.method, in.strategy)
	}
	done, args := in.resultPrefix, []any{}
	for _, name := range in.names[:in.minArgs] {
		done = name + " " + done
		args = append(args, name)
	}
	return c.callAndPrint(ctx, "", done, in.method, args...)
}

// restartSequence is the command restart_sequence. Like Supvisors, the daemon responds with a fault if it starts
// nothing. The text of that fault gives no reason, so the command adds one. The method succeeds however the sequences
// end, but the command fails if a required program is still down.
func restartSequence(ctx context.Context, c *control, in *invocation) error {
	var result any
	err := c.call(ctx, in.method, &result)
	if fault, ok := asFault(err); ok && fault.Code == rpc.AbnormalTermination {
		c.failWithHint(exitGeneric, "ERROR ("+fault.Text+")", in.name, "there is nothing that the cluster can start; "+
			"this command starts only applications that have failed or were never started")
		return nil
	}
	if err != nil {
		return c.reportFault("", err)
	}
	if err := c.printCallResult(in.resultPrefix, result); err != nil || result != true {
		return err
	}
	var sequences ops.SequenceResult
	err = c.call(ctx, ops.SequenceResultMethod, &sequences, ops.AllSequences)
	if err != nil && !isFault(err, rpc.UnknownMethod) {
		return c.reportFault("", err)
	}
	c.reportRequiredFailures(sequences.Failures)
	return nil
}

func endSync(ctx context.Context, c *control, in *invocation) error {
	return c.callAndPrint(ctx, "", "End of Synchronization phase requested: ", "supvisors.end_sync",
		strings.Join(in.names, ""))
}

func forgetInstance(ctx context.Context, c *control, in *invocation) error {
	name := in.names[0]
	return c.callAndPrint(ctx, name, name+" forgotten: ", "supvisors.forget_instance", name)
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

func setLogLevel(ctx context.Context, c *control, in *invocation) error {
	return c.callAndPrint(ctx, "", "Logger level changed: ", "supvisors.change_log_level", logLevels[in.names[0]])
}

func validateNumprocs(in *invocation) *usageError {
	if n, err := ini.Int(in.names[1]); err != nil || n <= 0 {
		return originalError(exitInvalidArgs, "ERROR: numprocs must be a strictly positive integer").withHelp()
	}
	return nil
}

// setNumprocs changes the number of processes of a program. With lazy_update_numprocs, surplus processes keep
// running until they exit by themselves.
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
	return c.callAndPrint(ctx, "", name+" numprocs updated: ", "supvisors.update_numprocs", args...)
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

// switchStats enables or disables the collection of host statistics, process statistics, or both.
func switchStats(ctx context.Context, c *control, in *invocation) error {
	on := in.name == "enable_stats"
	kinds := strings.Fields(strings.ToLower(strings.Join(in.names, " ")))
	host := wantsAll(kinds) || slices.Contains(kinds, "host")
	processes := wantsAll(kinds) || slices.Contains(kinds, "process")
	if host {
		if err := c.callAndPrint(ctx, "", "Host statistics "+in.resultPrefix, "supvisors.enable_host_statistics",
			on); err != nil {
			return err
		}
	}
	if processes {
		return c.callAndPrint(ctx, "", "Process statistics "+in.resultPrefix, "supvisors.enable_process_statistics", on)
	}
	return nil
}

func validateStatsPeriod(in *invocation) *usageError {
	if period, err := strconv.ParseFloat(in.names[0], 64); err != nil || !(period > 0) {
		return originalError(exitInvalidArgs, "ERROR: stats_period requires a strictly positive period").withHelp()
	}
	return nil
}

func setStatsPeriod(ctx context.Context, c *control, in *invocation) error {
	period, err := strconv.ParseFloat(in.names[0], 64)
	if err != nil {
		return err
	}
	return c.callAndPrint(ctx, "", "Statistics period updated: ", "supvisors.update_collecting_period", period)
}
