package ctl

import (
	"context"
	"embed"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/console"
)

//go:embed completion
var completionScripts embed.FS

// completion prints the script that makes a shell complete the command line. The script calls it back for "words", with those of the line up to the
// cursor, and gets what may stand in place of the last one; the exit status 1 asks for the name of a file. program is how this one was called.
func completion(program string, args []string, commands commandTable, out, errOut io.Writer) int {
	if len(args) > 1 && args[0] == "words" {
		list, file := suggestions(program, args[1:], commands)
		for _, word := range list {
			fmt.Fprintln(out, word)
		}
		if file {
			return exitGeneric
		}
		return exitSuccess
	}
	if len(args) == 1 {
		if script, err := completionScripts.ReadFile("completion/" + args[0]); err == nil {
			out.Write(script)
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
	c.exit = completion("supervisorctl", in.names, c.commands, c.out, c.errOut)
	return nil
}

// suggestions returns what may stand in place of the last word; file says that it is the name of one. The options before it say which
// server is asked.
func suggestions(program string, words []string, commands commandTable) (list []string, file bool) {
	before := words[:len(words)-1]
	current := words[len(words)-1]
	_, rest, err := config.Getopt(before, ctlFlags)
	if err != nil { // an option lacks its argument, which is the current word, or there is no such option
		given, _, err := config.Getopt(append(slices.Clone(before), "x"), ctlFlags)
		if err != nil {
			return nil, false
		}
		name := ctlFlags[given[len(given)-1].Index].Long
		return nil, slices.Contains([]string{"configuration", "history_file", "cacert", "token-file"}, name)
	}
	if len(rest) == 0 && strings.HasPrefix(current, "-") {
		for _, f := range ctlFlags {
			if name := "--" + f.Long; len(f.Long) > 1 && strings.HasPrefix(name, current) {
				list = append(list, name)
			}
		}
		return list, false
	}
	o, err := readOptions(append([]string{program}, before...))
	if err != nil {
		return nil, false
	}
	for _, word := range (&control{
		options:  o,
		commands: commands,
		out:      io.Discard,
		errOut:   io.Discard,
	}).proposals(rest, current) {
		list = append(list, strings.TrimSuffix(word, " "))
	}
	return list, false
}
