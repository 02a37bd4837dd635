package ctl

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/lib/cmdline/completion"
)

// runCompletion implements "supervisorctl completion". With the name of a shell, it prints the completion
// script for that shell.
//
// The script calls "completion words" with the command line up to the cursor. runCompletion then prints the
// candidates for the last word, or returns 1 to request file name completion. program is the name by which this
// program was invoked.
func runCompletion(program string, args []string, commands commandTable, out, errOut io.Writer) int {
	if len(args) > 1 && args[0] == "words" {
		list, file := completeCommandLine(program, args[1:], commands)
		for _, word := range list {
			fmt.Fprintln(out, word)
		}
		if file {
			return exitGeneric
		}
		return exitSuccess
	}
	if len(args) == 1 {
		if script, ok := completion.Script("supervisorctl", args[0]); ok {
			fmt.Fprint(out, script)
			return exitSuccess
		}
	}
	if len(args) > 0 {
		fmt.Fprintf(errOut, "completion: there is none for %s\n", console.Sanitize(strings.Join(args, " ")))
	}
	fmt.Fprintln(errOut, "Usage: supervisorctl completion bash|zsh|fish")
	return exitInvalidArgs
}

func printCompletion(_ context.Context, c *control, in *invocation) error {
	c.exitStatus = runCompletion("supervisorctl", in.names, c.commands, c.out, c.errOut)
	return nil
}

// completeCommandLine returns the candidates for the last word. file is true if that word is a file name. The
// options in the earlier words select the server that is queried.
func completeCommandLine(program string, words []string, commands commandTable) (list []string, file bool) {
	before := words[:len(words)-1]
	current := words[len(words)-1]
	_, rest, err := cmdline.Getopt(before, ctlFlags)
	// Getopt fails if an option is unknown, or if the current word is the argument of the last option.
	if err != nil {
		given, _, err := cmdline.Getopt(append(slices.Clone(before), "x"), ctlFlags)
		if err != nil {
			return nil, false
		}
		return nil, given[len(given)-1].Value == cmdline.File
	}
	if len(rest) == 0 && strings.HasPrefix(current, "-") {
		return cmdline.Complete(ctlFlags, current), false
	}
	if len(rest) > 0 && !strings.HasPrefix(current, "-") {
		if cmd, args := commands.resolve(rest); cmd != nil && cmd.nextArgument(args) == argFile {
			return nil, true
		}
	}
	o, err := readOptions(append([]string{program}, before...))
	if err != nil {
		return nil, false
	}
	c := &control{options: o, commands: commands, out: io.Discard, errOut: io.Discard, transport: &client.Transport{}}
	for _, word := range c.listCompletions(rest, current) {
		list = append(list, strings.TrimSuffix(word, " "))
	}
	return list, false
}
