package ctl

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
)

// enterAppContext switches to the context that an app file names, until leaveAppContext is called. A target that the
// user has named takes precedence. The switch applies to all commands that name the app, so that secrets and
// rollbacks go to the same cluster as the deploy. The result is true if an app file has decided the target.
func (c *control) enterAppContext(in *invocation) (isDecided bool) {
	if !c.target.isDefault || c.isMCPCall {
		return false
	}
	var name ini.Value
	var err error
	if in.input.app != nil {
		name = in.input.app.Context
	} else if apps := in.namedApps(); apps != nil {
		name, err = findFolderContext(apps, c.target.context)
	}
	if err == nil && (name.Text == "" || name.Text == c.target.context) {
		return name.Text != ""
	}
	previous := c.options
	c.optionsOutsideApp = &previous
	c.switchServer("")
	c.username, c.password, c.caCerts, c.warnings = "", "", previous.target.flags["cacert"], nil
	if err != nil {
		c.target.err = err
		return true
	}
	c.useContext(name.Text, previous.target.flags)
	if c.target.err != nil {
		c.target.err = fmt.Errorf("%s: %w", name.Pos, c.target.err)
		return true
	}
	for _, warning := range c.warnings {
		c.notef("warning: %s", warning)
	}
	c.notef("using context %s, which %s names", name.Text, name.Pos)
	return true
}

// leaveAppContext undoes enterAppContext, for the next command of the interactive shell.
func (c *control) leaveAppContext() {
	if c.optionsOutsideApp == nil {
		return
	}
	if c.cluster() != nil {
		c.cluster().Close()
	}
	c.options, c.optionsOutsideApp = *c.optionsOutsideApp, nil
	c.serverHasSupvisors, c.cachedProcesses, c.serverNode = nil, nil, ""
}

// namedApps returns the parts of the arguments that may be names of apps.
func (in *invocation) namedApps() (apps []string) {
	words := in.names
	switch {
	case in.name == "deploy" && !in.isSet("back") && !in.isSet("follow"):
		return nil
	case in.name == "deploy", in.name == "run", in.beginsWithApp:
		words = words[:min(1, len(words))]
	case in.defaultScope() == scopeDaemon:
		return nil
	case in.strategies != nil:
	case !slices.Contains([]argumentKind{argGroup, argProcess, argApplication, argCount, argRelease}, in.completes):
		return nil
	}
	for _, word := range words {
		if end := strings.IndexAny(word, ":.="); end >= 0 {
			word = word[:end]
		}
		apps = append(apps, word)
	}
	return apps
}

// findFolderContext returns the context that the app files and overlays of the current project name for some apps, or
// the zero Value. It returns an error if the context depends on the files with which the user deploys.
func findFolderContext(apps []string, current string) (found ini.Value, err error) {
	mainApp, mainContext := readAppContext(config.AppFile)
	if mainApp != "" && slices.Contains(apps, mainApp) && mainContext.Text == "" {
		return found, nil
	}
	fileWithoutContext := ""
	for _, file := range findProjectFiles() {
		switch context := file.context; {
		case !slices.Contains(apps, file.app):
		case context.Text == "":
			fileWithoutContext = file.path
		case found.Text != "" && found.Text != context.Text:
			return found, fmt.Errorf("%s names the context %s, but %s names %s: choose one with supervisorctl --context NAME",
				found.Pos, found.Text, context.Pos, context.Text)
		default:
			found = context
		}
	}
	// A file without a context is ambiguous. As an overlay, it inherits the main file's context. Deployed alone,
	// it uses the current context.
	if found.Text == "" && fileWithoutContext != "" && mainContext.Text != "" && mainContext.Text != current {
		return found, fmt.Errorf("%s names no context, and %s names %s, which is not the current one: "+
			"set context in %[1]s, or use supervisorctl --context NAME", fileWithoutContext, mainContext.Pos, mainContext.Text)
	}
	return found, nil
}
