package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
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
			name:            "import",
			completes:       argFile,
			summary:         "set all variables of a dotenv file as secrets, or none",
			example:         "shop .env",
			minArgs:         2,
			maxArgs:         2,
			argCountMessage: "takes an app and a dotenv file, or - for standard input",
			run:             importSecrets,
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
			folderApp:       folderAppAssumed,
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
		verb.wording = plainWording
		verb.beginsWithApp = true
		verb.folderApp = cmp.Or(verb.folderApp, folderAppSuggested)
	}
	return verb
}

func manageSecrets(ctx context.Context, c *control, in *invocation) error {
	if len(in.names) > 0 {
		if verb := findSecretVerb(in.names[0]); verb != nil {
			return c.runCommand(ctx, verb, in.names[1:])
		}
	}
	c.failOnStderr(exitInvalidArgs, "secret: takes set, import, list or rm")
	return nil
}

// ownCertificateSecret is the secret that the ingress gets in place of the programs.
const ownCertificateSecret = "SUPVISORS_CERTIFICATE"

// noSecretReceiver says that no program gets a secret that was just stored.
const noSecretReceiver = "no app of this name is deployed yet, and no set has such a group"

// checkSecretConnection reports whether a command may read and send values. If not, it prints or
// returns the reason.
func (c *control) checkSecretConnection(ctx context.Context, in *invocation) (bool, error) {
	if !c.endpoint().IsPrivate() {
		c.failOnStderr(exitGeneric, "%s: the value would cross the network unencrypted: "+
			"use TLS (https://), localhost or the Unix socket", in.name)
		return false, nil
	}
	// The input can be read only once, so a prompt for a login must come first.
	err := c.call(ctx, "ops.secret_list", nil, in.names[0])
	return err == nil, err
}

func setSecret(ctx context.Context, c *control, in *invocation) error {
	app, name := in.names[0], in.names[1]
	if strings.Contains(app+name, "=") { // The audit log would record the value as a part of the name.
		c.failOnStderr(exitInvalidArgs, "%s: give only the name, and pass the value on standard input", in.name)
		return nil
	}
	if ok, err := c.checkSecretConnection(ctx, in); !ok {
		return err
	}
	input, err := c.readSecret(ctx, name)
	if err != nil {
		return err
	}
	value, notes, err := parseSecret(input)
	if err != nil {
		return err
	}
	var change ops.SecretChange
	if err := c.call(ctx, "ops.secret_set", &change, app, name, []byte(value)); err != nil {
		return err
	}
	outcome, effect := "set", "programs get it at their next start"
	if len(value) == 0 {
		outcome = "set to an empty value"
	}
	switch {
	case !change.IsDeployed:
		c.sawUnknownName = true
		effect = noSecretReceiver
	case len(change.Covered) > 0:
		effect = "the nodes serve it for " + console.Sanitize(strings.Join(change.Covered, ", "))
	case name == ownCertificateSecret:
		effect = "no node serves it yet"
		notes = append(notes, "warning: the certificate covers no name that "+app+" serves over HTTPS")
	}
	c.printf("%s: %s %s; %s", app, name, outcome, effect)
	c.notef("stored %s", describeLength(value)) // Scripts compare the standard output.
	for _, note := range notes {
		c.notef("%s", note)
	}
	for _, warning := range change.Warnings {
		c.notef("warning: %s", warning)
	}
	return nil
}

func describeLength(value string) string {
	switch lines := strings.Count(value, "\n") + 1; {
	case len(value) == 1:
		return "1 byte"
	case lines > 1:
		return fmt.Sprintf("%d bytes in %d lines", len(value), lines)
	}
	return fmt.Sprintf("%d bytes", len(value))
}

// readSecret prompts for a value on a terminal or in the shell, and otherwise reads the whole input.
func (c *control) readSecret(ctx context.Context, name string) (string, error) {
	if c.interactive || c.console.InputIsTerminal() {
		value, err := c.console.ReadSecret(ctx, "Value of "+console.Sanitize(name)+": ")
		if errors.Is(err, io.EOF) {
			err = errors.New("no value was entered")
		}
		return value, err
	}
	return readUpTo(ctx, c.console.Input(), maxSecretInput)
}

// readUpTo reads at most limit bytes. Ctrl-C ends the wait for them.
func readUpTo(ctx context.Context, r io.Reader, limit int64) (string, error) {
	var input []byte
	done := make(chan error, 1)
	go func() {
		var err error
		input, err = io.ReadAll(io.LimitReader(r, limit))
		done <- err
	}()
	select {
	case err := <-done:
		if err != nil {
			return "", fmt.Errorf("cannot read the input: %w", err)
		}
		return string(input), nil
	case <-ctx.Done():
		return "", context.Canceled
	}
}

func listSecrets(ctx context.Context, c *control, in *invocation) error {
	list, raw, err := fetchRaw[[]ops.SecretInfo](ctx, c, "ops.secret_list", in.names[0])
	if err != nil {
		return err
	}
	if c.printsJSON {
		return c.printJSON(raw)
	}
	rows := make([]row, len(list))
	for i, s := range list {
		rows[i].cells = []string{console.Sanitize(s.Name), formatTime(s.Changed, false), console.Sanitize(s.By)}
	}
	c.printTable([]column{{title: "NAME"}, {title: "CHANGED"}, {title: "BY", width: ragged}}, rows)
	return nil
}

func removeSecret(ctx context.Context, c *control, in *invocation) error {
	app, name := in.names[0], in.names[1]
	if err := c.call(ctx, "ops.secret_remove", nil, app, name); err != nil {
		return err
	}
	effect := "running programs keep it until their next start"
	if name == ownCertificateSecret {
		effect = "the nodes serve it until its names have an ordered certificate; a wildcard gets none, " +
			"so its next deploy needs a new certificate of yours"
	}
	c.printf("%s: %s removed; %s", app, name, effect)
	return nil
}
