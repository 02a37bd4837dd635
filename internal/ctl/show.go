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

// showStatus shows processes of all nodes, or of some, as data or as a wide table.
func showStatus(ctx context.Context, c *control, in *invocation) error {
	options, ok, err := c.toThose(ctx, in.members)
	if in.text("nodes") != "" && c.exit != exitSuccess {
		c.exit = exitStatusUnknown
	}
	if !ok {
		return err
	}
	all, err := c.records(ctx, "ops.status", options)
	if err != nil {
		return c.complain(err)
	}
	list := c.chosen(all, in.names)
	for _, p := range list {
		if process.State(p.number("state")).IsStopped() && c.exit == exitSuccess {
			c.exit = exitStatusNotRunning
		}
	}
	return c.showRecords(list, nil, processColumns(), processCells)
}

// tellText shows a text, as data if a program reads it.
func (c *control) tellText(text string) error {
	if c.data {
		return c.printJSON(text)
	}
	c.printf("%s", text)
	return nil
}

// chosen returns the processes that words stand for, on all nodes, and tells on standard error which words stand for none.
func (c *control) chosen(all []record, words []string) []record {
	if len(words) == 0 || slices.Contains(words, "all") {
		return all
	}
	names := make([]string, len(all))
	for i, p := range all {
		names[i] = p.namespec()
	}
	wanted := choose(names, words)
	for _, word := range words {
		if !slices.Contains(names, word) && slices.Contains(wanted, word) {
			c.unknownName = true
			c.refuse(exitStatusUnknown, "%s: ERROR (no such process)", word)
		}
	}
	return slices.DeleteFunc(all, func(p record) bool { return !slices.Contains(wanted, p.namespec()) })
}

func processColumns() []column {
	return []column{
		{title: "NODE", width: 0},
		{title: "NAME", width: 0},
		{title: "STATE", width: 0},
		{title: "PID", width: 0},
		{title: "CPU", width: 0},
		{title: "MEMORY", width: 0},
		{title: "RESTARTS", width: 0},
		{title: "DESCRIPTION", width: ragged},
	}
}

func processCells(p record) []string {
	pid := "-"
	cpu := "-"
	memory := "-"
	description := p.text("description")
	if n := p.number("pid"); n > 0 {
		pid, cpu, memory = strconv.Itoa(n), fmt.Sprintf("%.1f%%", p.seconds("cpu")), size(p.seconds("memory"))
		description = strings.TrimPrefix(description, fmt.Sprintf("pid %d, ", n))
	}
	if p.truth("flapping") {
		description = "flapping, " + description
	} else if problem, _ := p.value("problem").(string); problem != "" &&
		p.text("statename") == process.Running.String() {
		description = strings.TrimPrefix(problem, "it is ") + ", " + description
	}
	return []string{console.Sanitize(p.text("node")), console.Sanitize(p.namespec()), p.text("statename"), pid, cpu, memory,
		p.text("restarts"), console.Sanitize(description)}
}

// size shows bytes in the largest unit that leaves a number before the point.
func size(bytes float64) string {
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
