package ctl

import (
	"context"
	"slices"
	"strings"
	"time"
)

// completionTimeout is how long a completion may wait for the server.
const completionTimeout = 2 * time.Second

// complete proposes words for the one that ends at pos; head and tail are the line around it.
func (c *control) complete(line string, pos int) (head string, words []string, tail string) {
	runes := []rune(line)
	before, tail := string(runes[:pos]), string(runes[pos:])
	head = before[:strings.LastIndexAny(before, " \t")+1]
	return head, c.proposals(strings.Fields(head), before[len(head):]), tail
}

// proposals returns the words that may follow the words before and start with prefix.
func (c *control) proposals(before []string, prefix string) []string {
	ctx, cancel := context.WithTimeout(context.Background(), completionTimeout)
	defer cancel()
	var all []string
	if len(before) == 0 {
		all = c.actions(ctx)
	} else if cmd := c.commands.find(before[0]); cmd != nil && strings.HasPrefix(prefix, "-") {
		for _, f := range cmd.allFlags() {
			all = append(all, f.spellings()...)
		}
	} else if cmd != nil {
		switch cmd.arguments {
		case argAction:
			all = c.actions(ctx)
		case argGroup:
			all = groupNames(c.knownProcesses(ctx))
		case argProcess:
			all = processNames(c.knownProcesses(ctx), strings.Contains(prefix, ":"))
		case argNode:
			nodes, _ := c.records(ctx, "supvisors.get_all_instances_info") // a server that does not answer has none
			for _, node := range nodes {
				all = append(all, node.text("nick_identifier"))
			}
		}
	}
	var words []string
	for _, word := range all {
		if strings.HasPrefix(word, prefix) {
			words = append(words, word+" ")
		}
	}
	return words
}

// actions returns the commands that the server understands.
func (c *control) actions(ctx context.Context) []string {
	names := slices.Concat([]string{"help"}, c.commands.of(supervisor), c.commands.of(ours))
	if c.hasSupvisors(ctx) {
		names = append(names, c.commands.of(supvisors)...)
	}
	return names
}

// knownProcesses returns the processes of the server, asked once between two commands. A server that does not answer has none.
func (c *control) knownProcesses(ctx context.Context) []record {
	if c.known == nil {
		c.known, _ = c.allProcesses(ctx)
	}
	return c.known
}

func groupNames(infos []record) []string {
	var names []string
	for _, info := range infos {
		names = append(names, info.text("group"))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// processNames returns the names of processes, and "group:*" where a process has not the name of its group. With long set, every
// process is named with its group.
func processNames(infos []record, long bool) []string {
	var names []string
	for _, info := range infos {
		group := info.text("group")
		name := info.text("name")
		if !long && group == name {
			names = append(names, name)
			continue
		}
		names = append(names, group+":"+name)
		if !slices.Contains(names, group+":*") {
			names = append(names, group+":*")
		}
	}
	return names
}
