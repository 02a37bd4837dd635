package ctl

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/console"
)

// folderAppUse says what a command does with the app of the current folder if its first argument is missing.
type folderAppUse int

const (
	folderAppIgnored   folderAppUse = iota
	folderAppSuggested              // The error names the app.
	folderAppConfirmed              // On a terminal, the command takes the app after the user has confirmed it.
	folderAppAssumed                // The command takes the app.
)

const folderAppHint = "For the app of this folder, begin with: "

// readFolderApp returns the name of the app whose file is in the current folder, or "".
func readFolderApp() string {
	app, _ := readAppContext(config.AppFile)
	return app
}

// assumeFolderApp makes the app of the current folder the argument of a command that has none, if the command allows.
func (c *control) assumeFolderApp(in *invocation) {
	if len(in.names) > 0 || c.isMCPCall {
		return
	}
	canConfirm := in.folderApp == folderAppConfirmed && c.console.InputIsTerminal() && console.ScreenOf(c.out) != nil
	if in.folderApp != folderAppAssumed && !canConfirm {
		return
	}
	if app := readFolderApp(); app != "" {
		in.names, in.isAppAssumed = []string{app}, true
	}
}

// confirmFolderApp asks the user to confirm an assumed app and the target. It returns true if the user named the app.
func (c *control) confirmFolderApp(ctx context.Context, in *invocation) (bool, error) {
	if !in.isAppAssumed {
		return true, nil
	}
	subject := fmt.Sprintf("%s acts on %s, the app of ./%s, on %s.", in.name, in.names[0], config.AppFile, c.redactedServer())
	return c.requireConfirmation(ctx, in, console.Sanitize(subject)+"\nContinue y/N? ")
}

// suggestFolderApp names the app of the current folder to a user who has left it out. The hint does not repeat the
// arguments, which may hold a secret.
func (c *control) suggestFolderApp(in *invocation) {
	if in.folderApp == folderAppIgnored || len(in.names) >= in.minArgs {
		return
	}
	if app := readFolderApp(); app != "" && !slices.Contains(in.names, app) {
		c.suggest(in.command, folderAppHint+in.name+" "+app)
	}
}

// adviseRunInFolderApp names the app of the current folder if the first argument of run is not an app, nor close to one.
func adviseRunInFolderApp(ctx context.Context, c *control, in *invocation) {
	app, word := readFolderApp(), in.names[0]
	if !c.sawUnknownName || app == "" || strings.Contains(word, ":") {
		return
	}
	if known := c.listNames(ctx, argApplication); known.names[app] && !known.names[word] && known.hintFor(word) == "" {
		c.advisef("%srun %s --", folderAppHint, app)
	}
}
