package ctl

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
)

// completionTimeout is how long a completion may wait for the server.
const completionTimeout = 2 * time.Second

// complete returns the completions for the word that ends at the cursor position pos. head and tail are the
// parts of the line before and after that word.
func (c *control) complete(line string, pos int) (head string, words []string, tail string) {
	runes := []rune(line)
	before, tail := string(runes[:pos]), string(runes[pos:])
	head = before[:strings.LastIndexAny(before, " \t")+1]
	return head, c.listCompletions(strings.Fields(head), before[len(head):]), tail
}

// listCompletions returns the words that start with prefix and may follow the words in before.
func (c *control) listCompletions(before []string, prefix string) []string {
	ctx, cancel := context.WithTimeout(context.Background(), completionTimeout)
	defer cancel()
	var all []string
	if len(before) == 0 {
		all = c.availableCommands(ctx)
	} else if cmd, args := c.commands.resolve(before); cmd != nil && strings.HasPrefix(prefix, "-") {
		for _, f := range c.adaptToTarget(cmd).flagSyntax() {
			all = append(all, f.Spellings()...)
		}
	} else if choices := cmd.fixedChoices(args); len(choices) > 0 {
		all = choices
		if len(args) == 0 && cmd.completes == argApplication {
			all = slices.Concat(all, c.completeReplicas(ctx, argApplication, all))
		}
	} else if cmd != nil {
		switch kind := cmd.nextArgument(args); kind {
		case argAction:
			all = append(c.availableCommands(ctx), "all")
		case argGroup:
			all = groupNames(c.knownProcesses(ctx))
		case argProcess:
			all = processNames(c.knownProcesses(ctx), strings.Contains(prefix, ":"))
			all = append(all, c.completeReplicas(ctx, argProcess, all)...)
			all = append(all, c.completeManaged(ctx, cmd, all)...)
		case argApplication, argCount:
			all = c.completeReplicas(ctx, kind, nil)
			all = append(all, c.completeManaged(ctx, cmd, all)...)
		case argRelease:
			list, _ := fetch[ops.ReleaseStatus](ctx, c, "ops.releases") // After an error, completion offers nothing.
			for _, version := range list.Releases {
				all = append(all, version.Name)
			}
			all = slices.Compact(all)
		case argNode:
			// If the server does not respond, completion offers no nodes.
			nodes, _ := c.callRecords(ctx, "supvisors.get_all_instances_info")
			for _, node := range nodes {
				all = append(all, node.text("nick_identifier"))
			}
		}
	}
	var words []string
	for _, word := range all {
		switch {
		case !strings.HasPrefix(word, prefix):
		case strings.HasSuffix(word, "="): // A count follows in the same word.
			words = append(words, word)
		default:
			words = append(words, word+" ")
		}
	}
	return words
}

// nextArgument returns the kind of the word that follows args.
func (cmd *command) nextArgument(args []string) argumentKind {
	switch {
	case len(args) > 0 && args[len(args)-1] == "--"+nodesFlag.long:
		return argNode
	case cmd.beginsWithApp:
		if in, err := cmd.parse(args); err == nil && len(in.names) == 0 {
			return argApplication
		}
	}
	return cmd.completes
}

// fixedChoices returns the words that the command table allows after args: subcommands, or the values of a flag. cmd
// may be nil.
func (cmd *command) fixedChoices(args []string) []string {
	if cmd == nil {
		return nil
	}
	if len(args) == 0 {
		return cmd.verbs
	}
	for _, f := range cmd.flags {
		if slices.Contains(f.syntax().Spellings(), args[len(args)-1]) {
			return strings.Fields(f.choices)
		}
	}
	return nil
}

// completeReplicas returns the words of a kind that concern replicas on any node, except for the known ones.
func (c *control) completeReplicas(ctx context.Context, kind argumentKind, known []string) (words []string) {
	programs, _ := c.fetchReplicas(ctx, nil) // If the server does not respond, completion offers nothing.
	if kind == argProcess {
		words = programs.Names()
	}
	for _, p := range programs {
		switch {
		case kind == argProcess:
			words = append(words, p.Namespec(), p.Group+":*")
			if p.HasBareName {
				words = append(words, p.Group)
			}
		case kind == argApplication:
			words = append(words, p.Group)
		case !p.IsJob && !p.IsOnAllNodes:
			words = append(words, p.Namespec()+"=")
		}
	}
	slices.Sort(words)
	return slices.DeleteFunc(slices.Compact(words), func(word string) bool { return slices.Contains(known, word) })
}

// completeManaged returns the names of the managed applications if a command accepts them, except for the known ones.
// For a command that takes processes, it adds the managed processes of all nodes.
func (c *control) completeManaged(ctx context.Context, cmd *command, known []string) (words []string) {
	if !cmd.takesApplications() {
		return nil
	}
	for name, l := range c.fetchLocations(ctx) {
		words = append(words, l.Group)
		if cmd.completes == argProcess {
			words = append(words, name)
		}
	}
	slices.Sort(words)
	return slices.DeleteFunc(slices.Compact(words), func(word string) bool { return slices.Contains(known, word) })
}

// availableCommands returns the names of the commands that the server supports.
func (c *control) availableCommands(ctx context.Context) []string {
	names := slices.Concat([]string{"help"}, c.commands.namesOfFamily(familySupervisor),
		c.commands.namesOfFamily(familyNative))
	if c.hasSupvisors(ctx) {
		names = append(names, c.commands.namesOfFamily(familySupvisors)...)
	}
	return names
}

// knownProcesses returns the server's processes, and caches them until the next command. It returns nil if the
// server does not respond.
func (c *control) knownProcesses(ctx context.Context) []record {
	if c.cachedProcesses == nil {
		c.cachedProcesses, _ = c.allProcesses(ctx)
	}
	return c.cachedProcesses
}

func groupNames(infos []record) []string {
	var names []string
	for _, info := range infos {
		names = append(names, info.text("group"))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// processNames returns the process names for completion. It adds "group:*" for each process that is listed with
// its group. A process that is named like its group is listed without the group, unless long is set.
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
