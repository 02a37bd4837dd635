package ctl

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/envfile"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

func importSecrets(ctx context.Context, c *control, in *invocation) error {
	app, path := in.names[0], in.names[1]
	if ok, err := c.checkSecretConnection(ctx, in); !ok {
		return err
	}
	text, err := c.readSecretFile(ctx, path)
	if err != nil {
		return err
	}
	if path == "-" {
		path = "stdin"
	}
	result, err := fetch[ops.SecretImport](ctx, c, "ops.secret_import", app, []byte(text), path)
	switch {
	case isFault(err, rpc.UnknownMethod): // A call of ops.secret_set for each value could stop halfway.
		c.failOnStderr(exitUnimplemented, "%s: the daemon is too old to set several secrets at once, so no secret "+
			"was changed: upgrade the daemon, or use secret set for each value", in.name)
		return nil
	case isFault(err, rpc.IncorrectParameters):
		for line := range strings.SplitSeq(errorReason(err), "\n") {
			c.failOnStderr(exitGeneric, "%s: %s", in.name, line)
		}
		return nil
	case err != nil:
		return err
	}
	for _, warning := range result.Warnings {
		c.notef("warning: %s", warning)
	}
	names, noun := result.Names, "secrets"
	if len(names) == 1 {
		noun = "secret"
	}
	c.printf("%s: %d %s set: %s", app, len(names), noun, console.Sanitize(strings.Join(names, ", ")))
	program := "supervisorctl"
	if c.target.context != "" && c.target.context == c.target.flags["context"] {
		program += " --context " + c.target.context
	}
	if result.IsDeployed {
		c.printf("to apply the change to running programs, run: %s restart --rolling %s", program, app)
	} else {
		c.printf("no app of this name is deployed yet; %s", console.Sanitize(adviseFirstDeploy(program, app, c.target.context)))
	}
	return nil
}

// adviseFirstDeploy says how to deploy an app to a context. A plain deploy is right only for the app of supvisors.conf.
func adviseFirstDeploy(program, app, contextName string) string {
	files := slices.DeleteFunc(findProjectFiles(), func(f projectFile) bool { return f.app != app })
	inContext := slices.DeleteFunc(slices.Clone(files), func(f projectFile) bool { return f.context.Text != contextName })
	if len(inContext) > 0 {
		files = inContext
	}
	switch mainApp, _ := readAppContext(config.AppFile); {
	case len(files) != 1 || mainApp == "":
	case files[0].path == config.AppFile:
		return fmt.Sprintf("to start it with its secrets, run: %s deploy", program)
	case filepath.Base(files[0].path) != config.AppFile:
		return fmt.Sprintf("if %s is its overlay, run: %s deploy -f %s -f %[1]s",
			console.QuoteWord(files[0].path), program, config.AppFile)
	}
	return fmt.Sprintf("to start it, give %s deploy the folder or the -f files that define [app:%s]", program, app)
}

// readSecretFile returns the text of a dotenv file in UTF-8. The path "-" is the standard input.
func (c *control) readSecretFile(ctx context.Context, path string) (string, error) {
	input := c.console.Input()
	if path != "-" {
		file, err := os.Open(path)
		if err != nil && strings.Contains(path, "=") { // The error would quote a value.
			return "", errors.New("the last argument is not a readable file: put the NAME=value lines into a file")
		}
		if err != nil {
			return "", err
		}
		defer file.Close()
		input = file
	} else if c.interactive || c.console.InputIsTerminal() {
		return "", errors.New("- reads the standard input: pipe a dotenv file into the command, or name the file")
	}
	text, err := readUpTo(ctx, input, envfile.MaxSize+1)
	if err != nil {
		return "", err
	}
	if len(text) > envfile.MaxSize {
		return "", fmt.Errorf("the file is larger than %d MiB: name a dotenv file", envfile.MaxSize>>20)
	}
	text, _, err = decodeSecret(text)
	if err != nil {
		return "", errors.New("the file has a NUL byte or damaged UTF-16, so no secret was changed: save it as UTF-8")
	}
	return text, nil
}
