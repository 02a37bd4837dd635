package scaffold

import "slices"

// stack describes a language or a framework.
type stack struct {
	name string
	// markers lists the files of which one identifies an app of this stack.
	markers []string
	// manifests lists the files that declare dependencies.
	manifests []string
	// commands is a regular expression for the words of a Procfile that need those dependencies.
	commands string
	// install adds the steps that install the dependencies. It is nil if there are no manifests.
	install func(*draft)
	// configure adds the programs, the further steps and the data of an app.
	configure func(*draft)
}

// stacks is sorted by precedence. Node is last, because apps of all stacks use package.json for their assets.
var stacks = []stack{
	{
		name:      "Django",
		markers:   []string{"manage.py"},
		manifests: pythonManifests,
		commands:  "python3?|gunicorn|uvicorn|hypercorn|daphne|waitress|flask|celery",
		install:   installPythonPackages,
		configure: configureDjango,
	},
	{
		name:      "Ruby",
		markers:   []string{"config.ru"},
		manifests: []string{"Gemfile"},
		commands:  "ruby|bundle|rails|rake",
		install:   installGems,
		configure: configureRuby,
	},
	{
		name:      "PHP",
		markers:   append([]string{"composer.json"}, phpIndexFiles...),
		manifests: []string{"composer.json"},
		commands:  "php",
		install:   installComposerPackages,
		configure: configurePHP,
	},
	{name: "Go", markers: []string{"go.mod"}, configure: configureGo},
	{
		name:      "Node",
		markers:   []string{"package.json"},
		manifests: []string{"package.json"},
		commands:  nodeCommands,
		install:   installNodePackages,
		configure: configureNode,
	},
}

// addStacks configures the first stack that matches. It also installs the dependencies of other stacks that the
// Procfile uses, or of all stacks if none matches.
func (d *draft) addStacks() {
	chosen := slices.IndexFunc(stacks, func(s stack) bool { return d.project.has(s.markers...) })
	for i, s := range stacks {
		if d.project.has(s.manifests...) && (chosen < 0 || i == chosen || d.procfileMentions(s.commands)) {
			s.install(d)
		}
	}
	if chosen >= 0 {
		d.report.Sources = append(d.report.Sources, stacks[chosen].name)
		stacks[chosen].configure(d)
	}
}
