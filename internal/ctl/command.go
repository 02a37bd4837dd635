package ctl

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// family says whose command it is; each family but ours has its own list in "help".
type family int

const (
	ours       family = iota // in no list, which scripts know by heart. Their words are split and checked as those of a program
	supervisor               // Supervisor's
	supvisors                // Supvisors' plugin
	shell                    // in no list and for the shell alone
)

// argument says what the arguments of a command name, for completion.
type argument int

const (
	argNone argument = iota
	argAction
	argGroup
	argProcess
	argNode
)

// topic is a group of commands in the overview that help, the manual and the man page have.
type topic struct {
	title    string
	commands []command
}

// many is the value of command.most for a command that takes any number of arguments.
const many = -1

// command is one row of the table of commands. Every command knows --help, and refuses the flags and words that its
// row does not declare.
type command struct {
	name       string
	family     family
	arguments  argument
	does       string // in the overview; "" for none
	tool       tool
	flags      []flag
	handsOn    bool     // the words after the name go to a program or a subcommand, and are never flags
	strategies []string // the first argument is one of them
	patterns   int      // from which argument on patterns may stand for processes; 0 for none
	least      int      // how many arguments there must be
	most       int      // how many there may be, if more than least; or many
	wants      string   // the arguments in words, for the error when they are too few or too many

	// locates is set if the command must know where the managed processes run.
	locates bool
	// readsNodes is set if run looks at --nodes itself. Other commands of Supervisor and Supvisors run once on each node.
	readsNodes bool
	// isClusterWide is set if the cluster chooses the nodes on which the command acts, whichever node is asked.
	isClusterWide bool
	// takesModifier allows -f or -BYTES before the arguments, as Supervisor's tail does.
	takesModifier bool
	// refusesSurplus is set if Supervisor or Supvisors refuses surplus words itself. Its text and status are kept.
	refusesSurplus bool
	// validate checks the arguments without the server. It returns nil if it finds no mistake.
	validate func(in *invocation) *usageError

	// check looks at the server before run. It reports false when it has told the user why the command cannot run.
	check func(ctx context.Context, c *control) (bool, error)
	// method is what the command calls, and done stands before the result. Without run it is called once: with the strategy, or else with as many words as
	// the command needs.
	method, done string
	// run does the work. Its error is what the peer would raise.
	run func(ctx context.Context, c *control, in *invocation) error
}

// commandTable is all commands by topic.
type commandTable []topic

// find returns the row of a command, nil if there is none.
func (t commandTable) find(name string) *command {
	for _, topic := range t {
		for i := range topic.commands {
			if topic.commands[i].name == name {
				return &topic.commands[i]
			}
		}
	}
	return nil
}

// names returns the names of the commands that pass a filter, sorted.
func (t commandTable) names(keep func(*command) bool) (names []string) {
	for _, topic := range t {
		for i := range topic.commands {
			if keep(&topic.commands[i]) {
				names = append(names, topic.commands[i].name)
			}
		}
	}
	slices.Sort(names)
	return names
}

// of returns the names of the commands of a family, sorted.
func (t commandTable) of(f family) []string {
	return t.names(func(cmd *command) bool { return cmd.family == f })
}

// overview lists all commands that pass a filter, with a line for each.
func (t commandTable) overview(keep func(*command) bool) string {
	var b strings.Builder
	for _, topic := range t {
		title := "\n" + topic.title + "\n"
		for i := range topic.commands {
			if cmd := &topic.commands[i]; cmd.does != "" && keep(cmd) {
				fmt.Fprintf(&b, "%s  %-22s  %s\n", title, cmd.name, cmd.does)
				title = ""
			}
		}
	}
	return b.String()
}

// parseLine splits a line as Python's cmd.Cmd does: the command is the leading letters, digits and underscores, the words of the
// rest are its arguments, and "?x" stands for "help x". whole is the line as it is told back to the user.
func parseLine(line string) (name string, args []string, whole string) {
	whole = strings.TrimSpace(line)
	if rest, ok := strings.CutPrefix(whole, "?"); ok {
		whole = "help " + rest
	}
	end := strings.IndexFunc(whole, func(r rune) bool { return !isIdent(r) })
	if end < 0 {
		end = len(whole)
	}
	return whole[:end], strings.Fields(whole[end:]), whole
}

func isIdent(r rune) bool {
	return r == '_' || '0' <= r && r <= '9' || 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z'
}
