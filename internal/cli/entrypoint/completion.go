package entrypoint

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/lib/cmdline/completion"
	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
)

// runCompletion prints the completion script for a shell, or answers a call of that script.
func runCompletion(args []string, stdout, stderr io.Writer) int {
	if len(args) > 1 && args[0] == "words" {
		return printCandidates(args[1:len(args)-1], args[len(args)-1], stdout)
	}
	return runWithoutFlags(subcommand.Completion, 1, args, stdout, stderr, func(words []string) (string, error) {
		script, ok := completion.Script("supvisors", strings.Join(words, ""))
		if !ok {
			return "", errors.New("name one of the shells bash, zsh and fish")
		}
		return script, nil
	})
}

// printCandidates prints the words that begin with prefix and may follow before. It returns 1 if the shell should
// complete a file name instead.
func printCandidates(before []string, prefix string, stdout io.Writer) int {
	var words []string
	switch line := strings.Join(before, " "); {
	case strings.HasPrefix(prefix, "-"):
		flags := config.DaemonFlags()
		name, _, _ := strings.Cut(line, " ")
		if c := subcommand.Find(name); c != nil {
			flags = c.AllFlags()
		}
		words = cmdline.Complete(flags, prefix)
	case line == "", line == "help":
		for _, c := range subcommand.All {
			words = append(words, c.Name)
		}
	case line == "cluster", line == "completion":
		words = strings.Split(subcommand.Find(line).Arguments, "|")
	default:
		return 1
	}
	for _, word := range words {
		if strings.HasPrefix(word, prefix) {
			fmt.Fprintln(stdout, word)
		}
	}
	return 0
}
