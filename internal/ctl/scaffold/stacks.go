package scaffold

import (
	"slices"
	"strings"
)

// stack describes a language or a framework.
type stack struct {
	name string
	// markers lists the files that identify an app of this stack. One match is enough.
	markers []string
	// recognize identifies the apps for which the names of files do not suffice.
	recognize func(*project) bool
	// manifests lists the files that declare dependencies.
	manifests []string
	// commands is a regular expression for the words of a Procfile that need those dependencies.
	commands string
	// modeVariables lists the variables that must be "production", because the stack defaults to development mode.
	modeVariables []string
	// install adds the steps that install the dependencies. It is nil if there are no manifests.
	install func(*draft)
	// configure adds the programs, the further steps and the data of an app.
	configure func(*draft)
}

// stacks is sorted by precedence. Node is last, because apps of all stacks use package.json for their assets.
var stacks = []stack{
	{
		name:      "Django",
		recognize: isDjangoProject,
		manifests: pythonManifests,
		commands:  pythonCommands,
		install:   installPythonPackages,
		configure: configureDjango,
	},
	{name: "FastAPI", recognize: createsPythonApp("FastAPI"), configure: configureFastAPI},
	{name: "Flask", recognize: createsPythonApp("Flask"), configure: configureFlask},
	{
		name:          "Ruby",
		markers:       []string{"config.ru"},
		manifests:     []string{"Gemfile"},
		commands:      "ruby|bundle|rails|rake|rackup|puma|unicorn|sidekiq",
		modeVariables: []string{"APP_ENV", "RACK_ENV"},
		install:       installGems,
		configure:     configureRuby,
	},
	{
		name:      "PHP",
		markers:   []string{"composer.json"},
		recognize: func(p *project) bool { return findDocumentRoot(p) != "" },
		manifests: []string{"composer.json"},
		commands:  "php",
		install:   installComposerPackages,
		configure: configurePHP,
	},
	{name: "Hugo", recognize: isHugoSite, configure: configureHugo},
	{name: "Jekyll", recognize: isJekyllSite, configure: configureJekyll},
	{name: "Go", markers: []string{"go.mod"}, configure: configureGo},
	{name: "HTML", recognize: isPlainSite, configure: configurePages},
	{
		name:          "Node",
		markers:       []string{"package.json"},
		manifests:     []string{"package.json"},
		commands:      nodeCommands,
		modeVariables: []string{"NODE_ENV"},
		install:       installNodePackages,
		configure:     configureNode,
	},
}

// addStacks configures the first stack that matches. It also installs the dependencies of other stacks that the
// Procfile uses, or of all stacks if none matches, and selects the production mode of each.
func (d *draft) addStacks() {
	chosen := slices.IndexFunc(stacks, func(s stack) bool {
		return d.project.has(s.markers...) || s.recognize != nil && s.recognize(d.project)
	})
	var modeVariables []string
	for i, s := range stacks {
		hasManifest := d.project.has(s.manifests...)
		isUsed := i == chosen || chosen < 0 && hasManifest || s.commands != "" && d.procfileMentions(s.commands)
		if !isUsed {
			continue
		}
		modeVariables = append(modeVariables, s.modeVariables...)
		if hasManifest {
			s.install(d)
		}
	}
	if chosen >= 0 {
		d.report.Sources = append(d.report.Sources, stacks[chosen].name)
		d.useRow(stacks[chosen].name)
		stacks[chosen].configure(d)
	}
	for _, name := range modeVariables {
		// Symfony has its own value for APP_ENV.
		if !slices.ContainsFunc(d.environment, func(entry string) bool { return strings.HasPrefix(entry, name+"=") }) {
			d.environment = append(d.environment, name+`="production"`)
		}
	}
}
