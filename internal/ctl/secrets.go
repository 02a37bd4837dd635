package ctl

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

const (
	// maxSecretBytes is the daemon's limit for a value.
	maxSecretBytes = 64 << 10
	// maxTerminalLine is the length at which Linux silently cuts a line that is typed without a line editor.
	maxTerminalLine = 4095
)

// findSecretVerb returns a subcommand of secret with its full name, such as "secret set", or nil.
func findSecretVerb(word string) *command {
	verb := commandTable{{commands: []command{
		{
			name:            "set",
			summary:         "set a secret variable to the value on standard input",
			example:         "shop DATABASE_URL",
			minArgs:         2,
			maxArgs:         2,
			argCountMessage: "takes an app and a name, and reads the value from standard input",
			run:             setSecret,
		},
		{
			name:            "list",
			summary:         "list the names of an app's secrets",
			example:         "shop",
			minArgs:         1,
			maxArgs:         1,
			argCountMessage: "takes one app",
			flags:           []flag{outputFlag},
			run:             listSecrets,
		},
		{
			name:            "rm",
			summary:         "remove a secret",
			example:         "shop DATABASE_URL",
			minArgs:         2,
			maxArgs:         2,
			argCountMessage: "takes an app and a name",
			run:             removeSecret,
		},
	}}}.find(word)
	if verb != nil {
		verb.name = "secret " + verb.name
	}
	return verb
}

func manageSecrets(ctx context.Context, c *control, in *invocation) error {
	if len(in.names) > 0 {
		if verb := findSecretVerb(in.names[0]); verb != nil {
			return c.runCommand(ctx, verb, in.names[1:])
		}
	}
	c.failOnStderr(exitInvalidArgs, "secret: takes set, list or rm")
	return nil
}

func setSecret(ctx context.Context, c *control, in *invocation) error {
	app, name := in.names[0], in.names[1]
	switch {
	case strings.Contains(app+name, "="): // The audit log would record the value as a part of the name.
		c.failOnStderr(exitInvalidArgs, "%s: give only the name, and pass the value on standard input", in.name)
		return nil
	case !c.endpoint().IsPrivate():
		c.failOnStderr(exitGeneric, "%s: the value would cross the network unencrypted: "+
			"use TLS (https://), localhost or the Unix socket", in.name)
		return nil
	}
	// The input can be read only once, so a prompt for a login must come first.
	if err := c.call(ctx, "ops.secret_list", nil, app); err != nil {
		return c.reportPlainly(in, err)
	}
	value, err := c.readSecret(ctx, name)
	if err != nil {
		return c.reportPlainly(in, err)
	}
	var change struct {
		IsDeployed bool `xmlrpc:"deployed"`
	}
	if err := c.call(ctx, "ops.secret_set", &change, app, name, value); err != nil {
		return c.reportPlainly(in, err)
	}
	outcome, effect := "set", "programs get it at their next start"
	if len(value) == 0 {
		outcome = "set to an empty value"
	}
	if !change.IsDeployed {
		effect = "no app of this name is deployed yet"
	}
	c.printf("%s: %s %s; %s", app, name, outcome, effect)
	return nil
}

// readSecret reads one line without an echo from a terminal or in the shell, and otherwise the whole input.
func (c *control) readSecret(ctx context.Context, name string) ([]byte, error) {
	if c.interactive || c.console.InputIsTerminal() {
		line, err := c.console.ReadPassword(ctx, "Value of "+console.Sanitize(name)+": ")
		switch {
		case errors.Is(err, io.EOF):
			err = errors.New("no value was entered")
		case len(line) >= maxTerminalLine:
			err = errors.New("the value is too long for a terminal: redirect standard input from a file")
		}
		return []byte(line), err
	}
	var value []byte
	done := make(chan error, 1)
	go func() {
		var err error
		value, err = readSecretValue(c.console.Input())
		done <- err
	}()
	select {
	case err := <-done:
		return value, err
	case <-ctx.Done():
		return nil, context.Canceled
	}
}

// readSecretValue returns the input without one final line end.
func readSecretValue(input io.Reader) ([]byte, error) {
	value, err := io.ReadAll(io.LimitReader(input, int64(maxSecretBytes+len("\r\n")+1)))
	if err != nil {
		return nil, fmt.Errorf("read the value: %w", err)
	}
	if line, ok := bytes.CutSuffix(value, []byte("\n")); ok {
		value = bytes.TrimSuffix(line, []byte("\r"))
	}
	if len(value) > maxSecretBytes {
		return nil, fmt.Errorf("the value has more than %d KiB: pass it to the programs in a file", maxSecretBytes>>10)
	}
	return value, nil
}

func listSecrets(ctx context.Context, c *control, in *invocation) error {
	list, err := c.callRecords(ctx, "ops.secret_list", in.names[0])
	if err != nil {
		return c.reportPlainly(in, err)
	}
	columns := []column{{title: "NAME"}, {title: "CHANGED"}, {title: "BY", width: ragged}}
	return c.showRecords(list, nil, columns, func(r record) []string {
		changed := formatTime(r.text("changed"), false)
		return []string{console.Sanitize(r.text("name")), changed, console.Sanitize(r.text("by"))}
	})
}

func removeSecret(ctx context.Context, c *control, in *invocation) error {
	app, name := in.names[0], in.names[1]
	if err := c.call(ctx, "ops.secret_remove", nil, app, name); err != nil {
		return c.reportPlainly(in, err)
	}
	c.printf("%s: %s removed; running programs keep it until their next start", app, name)
	return nil
}
