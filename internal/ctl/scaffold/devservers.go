package scaffold

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// devServers lists regular expressions for the commands that start a development server or a watcher.
var devServers = []string{
	`(vite|vitepress|next|nuxt|nuxi|parcel)( -.*| \.)?$`,
	`(vite|vitepress|next|nuxt|nuxi|astro|svelte-kit|remix|react-router|rsbuild|vinxi|wrangler|fastapi) (vite:)?dev\b`,
	`(vite|vitepress|astro|svelte-kit|rsbuild) preview\b`,
	`(vite|parcel|webpack|webpack-cli|rspack|ng|vue-cli-service|gatsby|ember|hugo|hexo|jekyll|mkdocs) (s|serve|server)\b`,
	`(react-scripts|craco|react-app-rewired|docusaurus|expo) start\b`,
	`(gatsby|strapi) develop\b`,
	`parcel (watch\b|\S+\.html)`,
	`(eleventy|esbuild) (.* )?--(serve|watch)`,
	`(webpack-dev-server|live-server|lite-server|browser-sync|nodemon|node-dev|ts-node-dev|tsnd|tsx watch)( |$)`,
	`((node|tsx|nest) (.* )?)?--(watch|hot)\b`,
	`flask (.* )?run\b`,
	`(manage\.py|django-admin|django) runserver`,
	`(uvicorn|gunicorn|hypercorn|fastapi) (.* )?--reload\b`,
}

// wrappers lists regular expressions for the words that may precede a command.
var wrappers = []string{
	`\w+=("[^"]*"|'[^']*'|\S*)`, `exec|env|cross-env|env-cmd( -f \S+)?|dotenv .*?--`, `(npx|bunx)( -y| --yes)?`,
	`bundle exec|(uv|poetry|pipenv) run`, `\S*python[\d.]*( -u)?( -m)?`,
	`(?P<manager>npm|yarn|pnpm|bun)( (run|run-script|exec|dlx|-s|--silent|--bun|--))*`,
}

var (
	wrapperPrefix = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:(?:` + strings.Join(wrappers, "|") + `) )*(node (-\S+ )*\S*node_modules/)?`)
	})
	// commandRunner matches the commands whose arguments are commands or the names of scripts.
	commandRunner = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(concurrently|npm-run-all2?|run-[ps]|sh|bash)$`)
	})
	shellWord = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`"[^"]*"|'[^']*'|\S+`) })
)

// listCommands returns the simple commands that a line of shell text runs, including those in the scripts of
// package.json. Each begins with the bare name of its tool.
func listCommands(line string, scripts map[string]string) []string {
	lister := commandLister{scripts: scripts}
	lister.addLine(line)
	return lister.commands
}

type commandLister struct {
	scripts map[string]string
	// followed prevents a loop of scripts that call each other.
	followed, commands []string
}

func (l *commandLister) addLine(line string) {
	for _, step := range strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(";&|", r) }) {
		step = strings.Trim(strings.Join(strings.Fields(step), " "), "() ")
		prefix := wrapperPrefix().FindStringSubmatch(step)
		tool, arguments, _ := strings.Cut(step[len(prefix[0]):], " ")
		if prefix[wrapperPrefix().SubexpIndex("manager")] != "" && l.addScript(tool, strings.TrimPrefix(arguments, "-- ")) {
			continue
		}
		tool, _, _ = strings.Cut(path.Base(strings.Trim(tool, `"'`)), "@")
		l.commands = append(l.commands, strings.TrimSpace(strings.TrimSuffix(tool, ".js")+" "+arguments))
		if commandRunner().MatchString(tool) {
			l.addArguments(arguments)
		}
	}
}

func (l *commandLister) addArguments(arguments string) {
	for _, word := range shellWord().FindAllString(arguments, -1) {
		word = strings.Trim(word, `"'`)
		for name := range l.scripts {
			if matches, _ := path.Match(strings.TrimPrefix(word, "npm:"), name); matches {
				l.addScript(name, "")
			}
		}
		l.addLine(word)
	}
}

// addScript adds the commands of a script, and reports whether it has done so.
func (l *commandLister) addScript(name, arguments string) bool {
	if l.scripts[name] == "" || slices.Contains(l.followed, name) {
		return false
	}
	l.followed = append(l.followed, name)
	l.addLine(l.scripts[name] + " " + arguments)
	return true
}

// startsAny reports whether a command begins with a match of one of the regular expressions.
func startsAny(commands []string, expressions ...string) bool {
	return slices.ContainsFunc(commands, regexp.MustCompile(`^(`+strings.Join(expressions, "|")+`)`).MatchString)
}

// startsDevServer reports whether a line of shell text starts a development server.
func startsDevServer(p *project, line string) bool {
	var scripts map[string]string
	if regexp.MustCompile(`\b(`+nodeCommands+`|concurrently|run-[ps])\b`).MatchString(line) && !strings.HasPrefix(line, "cd ") {
		scripts = readNodePackage(p).Scripts
	}
	commands := listCommands(line, scripts)
	return startsAny(commands, devServers...) || slices.ContainsFunc(commands, func(command string) bool {
		file, _, _ := strings.Cut(command, " ")
		// A script that also names a production server may choose between the two.
		return path.Ext(file) == ".py" && p.mentions(`^from flask import`, file) &&
			p.mentions(`^\s*(app|application)\.run\(`, file) && !p.mentions(`waitress|gevent|eventlet|socketio`, file)
	})
}
