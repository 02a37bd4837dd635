package ctl

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/process"
)

// showStatus implements "status -o", which prints processes as JSON or as a wide table.
func showStatus(ctx context.Context, c *control, in *invocation) error {
	options, ok, err := c.narrowToReachable(ctx, in.rpcOptions)
	if in.text("nodes") != "" && c.exitStatus != exitSuccess {
		c.exitStatus = exitStatusUnknown
	}
	if !ok {
		return err
	}
	all, err := c.callRecords(ctx, "ops.status", options)
	words := c.replicas.expand(in.names)
	if err == nil && len(c.replicas) > 0 && in.text("nodes") == "" {
		all, err = c.withReplicaStatuses(ctx, all, words)
	}
	if err != nil {
		return c.reportBadArgument(err)
	}
	list := c.filterProcesses(all, words)
	for _, p := range list {
		if process.State(p.number("state")).IsStopped() && c.exitStatus == exitSuccess {
			c.exitStatus = exitStatusNotRunning
		}
	}
	return c.showRecords(list, nil, processColumns(), processCells)
}

// printText prints a text as a line, or as a JSON string with "-o json".
func (c *control) printText(text string) error {
	if c.printsJSON {
		return c.printJSON(text)
	}
	c.printf("%s", text)
	return nil
}

// filterProcesses returns the processes in all that the words select. It prints an error for each word that
// matches nothing.
func (c *control) filterProcesses(all []record, words []string) []record {
	if len(words) == 0 || slices.Contains(words, "all") {
		return all
	}
	names := make([]string, len(all))
	for i, p := range all {
		names[i] = p.namespec()
	}
	wanted := selectNames(names, words)
	for _, word := range words {
		if !slices.Contains(names, word) && slices.Contains(wanted, word) && !c.replicas.has(word) {
			c.sawUnknownName = true
			c.failOnStderr(exitStatusUnknown, "%s: ERROR (no such process)", word)
		}
	}
	return slices.DeleteFunc(all, func(p record) bool { return !slices.Contains(wanted, p.namespec()) })
}

func processColumns() []column {
	return []column{
		{title: "NODE"},
		{title: "NAME"},
		{title: "STATE"},
		{title: "PID"},
		{title: "CPU"},
		{title: "MEMORY"},
		{title: "RESTARTS"},
		{title: "DESCRIPTION", width: ragged},
	}
}

func processCells(p record) []string {
	pid := "-"
	cpu := "-"
	memory := "-"
	description := p.text("description")
	if n := p.number("pid"); n > 0 {
		pid = strconv.Itoa(n)
		cpu = fmt.Sprintf("%.1f%%", p.float("cpu"))
		memory = formatSize(p.float("memory"))
		description = strings.TrimPrefix(description, fmt.Sprintf("pid %d, ", n))
	}
	if p.boolean("flapping") {
		description = "flapping, " + description
	} else if problem, _ := p.value("problem").(string); problem != "" &&
		p.text("statename") == process.Running.String() {
		description = strings.TrimPrefix(problem, "it is ") + ", " + description
	}
	return []string{console.Sanitize(p.text("node")), console.Sanitize(p.namespec()), p.text("statename"), pid, cpu,
		memory,
		p.text("restarts"), console.Sanitize(description)}
}

// formatSize formats a number of bytes with a binary unit, such as "1.5M".
func formatSize(bytes float64) string {
	units := "BKMGT"
	i := 0
	for ; bytes >= 1024 && i < len(units)-1; i++ {
		bytes /= 1024
	}
	if i == 0 || bytes >= 10 {
		return fmt.Sprintf("%.0f%c", bytes, units[i])
	}
	return fmt.Sprintf("%.1f%c", bytes, units[i])
}
