package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
)

// Main runs supervisorctl with the arguments and standard streams of the process, and returns the exit status.
func Main() int {
	time.Local = ini.LocalTime()
	// Progress lines, colours and remote terminals all use escape sequences.
	defer console.EnableEscapes(os.Stdout)()
	defer console.EnableEscapes(os.Stderr)()
	in := console.NewStandard()
	status := run(context.Background(), os.Args, in, os.Stdout, os.Stderr)
	in.Close()
	return status
}

// run executes a command line, including the program name in args[0], and returns the exit status.
func run(ctx context.Context, args []string, in *console.Console, out, errOut io.Writer) int {
	isCallback := len(args) > 2 && args[1] == "completion" && args[2] == "words"
	// --help is handled before the configuration is read, so that it works without a valid configuration.
	if cmd := findHelpRequest(args[1:]); cmd != nil && !isCallback {
		cmd.printHelpPage(out)
		return exitSuccess
	}
	// Completion also works without a valid configuration.
	if len(args) > 1 && args[1] == "completion" {
		return runCompletion(args[0], args[2:], commands, out, errOut)
	}
	o, err := readOptions(args)
	switch {
	case errors.Is(err, errHelp):
		fmt.Fprintf(out, helpText, args[0], cmdline.FormatHelp(ctlFlags), commands.dailyOverview())
		return exitSuccess
	case errors.Is(err, errVersion):
		fmt.Fprintln(out, "supervisorctl", build.String())
		return exitSuccess
	case err != nil:
		printUsage(errOut, args[0], err)
		if hint := optionsHint(err, errOut); hint != "" && !isRedirected(errOut) {
			fmt.Fprintln(errOut, console.Sanitize(hint))
		}
		return exitInvalidArgs
	}
	for _, warning := range o.warnings {
		fmt.Fprintln(errOut, "warning:", warning)
	}
	c := newControl(o, in, out, errOut)
	if len(o.args) == 0 {
		c.runShell(ctx)
		return exitSuccess // The interactive shell exits with 0 even if commands have failed.
	}
	line := strings.Join(o.args, " ")
	if cmd := c.commands.find(o.args[0]); cmd != nil && cmd.family == familyNative {
		line = quoteWords(o.args)
	}
	if errors.Is(c.runInterruptible(ctx, line), context.Canceled) {
		return exitInterrupted
	}
	return c.exitStatus
}

// findHelpRequest returns the command whose help a command line asks for, or nil.
func findHelpRequest(args []string) *command {
	_, words, err := cmdline.Getopt(args, ctlFlags)
	if err != nil || len(words) == 0 {
		return nil
	}
	cmd, words := commands.resolve(words)
	if cmd == nil {
		return nil
	}
	if in, err := cmd.parse(words); err != nil || !in.isSet("help") {
		return nil
	}
	return cmd
}
