package ctl

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// This file has the remarks of apply. They go to standard error, because scripts read its standard output.

// longRollout is the shortest estimated duration of a roll-out that apply announces.
const longRollout = 20 * time.Second

func (c *control) announceDuration(plan ops.SetPlan) {
	duration := time.Duration(plan.Seconds) * time.Second
	switch {
	case duration < longRollout:
	case len(plan.Nodes) == 1:
		c.notef("the roll-out takes about %v, because the node watches the programs that it starts (--soak)", duration)
	default:
		c.notef("the roll-out takes about %v, because each node in turn watches the programs that it starts (--soak); "+
			"--parallel N updates N nodes at a time after the first", duration)
	}
}

// noteSkippedFiles lists the entries of a folder that do not belong to its set. On a terminal, it also explains
// which files a set has, and that it does not copy scripts to the nodes.
func (c *control) noteSkippedFiles(names []string) {
	reason := ""
	if isTerminal(c.errOut) {
		reason = " (a set has only the visible files *.conf, *.ini, *.xml and *.tmpl. " +
			"It carries no code: install scripts on each node, or deploy them as an app)"
	}
	c.notef("left out: %s%s", strings.Join(names, ", "), reason)
}

// noteSubfolders explains that a set cannot have subfolders, if a skipped subfolder contains configuration files.
func (c *control) noteSubfolders(folder, setName string, leftOut []string) {
	command := "apply"
	if setName != "" {
		command += " --set " + setName
	}
	for _, name := range leftOut {
		subfolder := filepath.Join(folder, name)
		files, _ := config.Set{Dir: subfolder}.Files("") // Most entries are no folders.
		if len(files) > 0 && !strings.HasPrefix(name, ".") {
			c.notef("a set has no subfolders: if %s belongs to it, move that file into %s", files[0], folder)
			c.advisef("If that subfolder is the whole set, name it instead: %s %s", command,
				shellword.Quote(subfolder+"/"))
		}
	}
}

// reportRemovals names the processes that the roll-out of a plan has removed. Users may expect apply to add files to
// the set instead of replacing them, so reportRemovals also says how to restore the previous files.
func (c *control) reportRemovals(in *invocation, plan ops.SetPlan) {
	lines := describeRemovals(plan.Nodes)
	for _, line := range lines {
		c.notef("%s", line)
	}
	if len(lines) == 0 || in.isSet("back") {
		return
	}
	back := "apply --back"
	if set := in.text("set"); set != "" {
		back += " --set " + set
	}
	c.notef("a folder replaces all files of its set: supervisorctl %s restores the previous files, "+
		"and apply --set NAME gives a second folder a set of its own", back)
}

// describeRemovals returns lines such as "stopped and removed web, worker on n1, n2". Processes share a line if the same
// thing has happened to them on the same nodes.
func describeRemovals(plans []ops.NodePlan) (lines []string) {
	stoppedOn, removedOn := map[string][]string{}, map[string][]string{}
	for _, plan := range plans {
		for _, step := range plan.Steps {
			switch isSection := strings.HasPrefix(step.Name, "["); {
			case step.Action != "remove", isSection:
			case step.Running:
				stoppedOn[step.Name] = append(stoppedOn[step.Name], plan.Node)
			default:
				removedOn[step.Name] = append(removedOn[step.Name], plan.Node)
			}
		}
	}
	// A process that ran on one node needs no second line for its idle copies.
	maps.DeleteFunc(removedOn, func(name string, _ []string) bool { return stoppedOn[name] != nil })
	return append(listByNodes("stopped and removed", stoppedOn), listByNodes("removed", removedOn)...)
}

// listByNodes returns a line for each group of processes that have the same nodes.
func listByNodes(verb string, nodesOf map[string][]string) (lines []string) {
	namesOn := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(nodesOf)) {
		nodes := strings.Join(nodesOf[name], ", ")
		namesOn[nodes] = append(namesOn[nodes], name)
	}
	for _, nodes := range slices.Sorted(maps.Keys(namesOn)) {
		lines = append(lines, verb+" "+strings.Join(namesOn[nodes], ", ")+" on "+nodes)
	}
	return lines
}
