package ctl

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

// runShell runs the interactive shell. It first runs "status", and then the user's commands until "quit", the
// end of the input, or Ctrl-C outside a command that follows.
func (c *control) runShell(ctx context.Context) {
	c.isInShell = true
	c.console.SetCompleter(c.complete)
	if c.historyFile != "" {
		c.console.LoadHistory(c.historyFile)
		defer c.console.SaveHistory(c.historyFile)
	}
	line := "status"
	for {
		// A command with several steps reads the status to decide whether it continues.
		c.exitStatus = exitSuccess
		err := c.runInterruptible(ctx, line)
		if err == nil {
			line, err = c.readCommandLine(ctx)
		}
		switch {
		case errors.Is(err, errQuit):
			return
		case errors.Is(err, io.EOF):
			line = "EOF"
		case err != nil: // The user pressed Ctrl-C, or the terminal was closed.
			c.printf("")
			return
		}
	}
}

// readCommandLine prompts for the next command, and adds it to the history.
func (c *control) readCommandLine(ctx context.Context) (string, error) {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	line, err := c.console.ReadLine(ctx, c.prompt+"> ")
	if !mayContainSecret(line) {
		c.console.AddToHistory(line)
	}
	return line, err
}

// mayContainSecret reports whether a command line must stay out of the history file. That includes any line
// with a credential, and a value that was put on the line of "secret set" by mistake.
func mayContainSecret(line string) bool {
	name, args, _ := parseLine(line)
	hasValue := name == "secret" && len(args) > 0 && args[0] == "set" && (len(args) > 3 || strings.Contains(line, "="))
	return name == "login" || hasValue || secret.HasCredential(line)
}

// runInterruptible runs one command line, and cancels it on Ctrl-C.
func (c *control) runInterruptible(ctx context.Context, line string) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	return c.runLine(ctx, line)
}
