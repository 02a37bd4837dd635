package scaffold

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/shellword"
)

const (
	nodeCommands = "node|npm|npx|yarn|pnpm|bun"
	nodeTools    = "node_modules/.bin"
)

// nodeServerPackages lists the dependencies that show that a project has a server of its own.
var nodeServerPackages = []string{"express", "fastify", "koa", "hono", "@hapi/hapi", "@nestjs/core"}

// nodePackage holds the relevant members of package.json.
type nodePackage struct {
	Scripts map[string]string `json:"-"`
	// RawScripts may also hold comments, which are arrays.
	RawScripts      map[string]any `json:"scripts"`
	Main            any            `json:"main"` // Some packages write false.
	Module          any            `json:"module"`
	Dependencies    map[string]any `json:"dependencies"`
	DevDependencies map[string]any `json:"devDependencies"`
}

func readNodePackage(p *project) (manifest nodePackage) {
	p.readJSON("package.json", &manifest)
	manifest.Scripts = map[string]string{}
	for name, script := range manifest.RawScripts {
		manifest.Scripts[name], _ = script.(string)
	}
	return manifest
}

// findBuildScript returns the name of the script that builds the project, or "". Heroku has the same precedence.
func (m nodePackage) findBuildScript() string {
	for _, name := range []string{"heroku-postbuild", "build"} {
		if m.Scripts[name] != "" {
			return name
		}
	}
	return ""
}

func (m nodePackage) dependsOn(name string) bool {
	return m.Dependencies[name] != nil || m.DevDependencies[name] != nil
}

// nodeManager describes a package manager.
type nodeManager struct {
	row, tool string
	isUsedBy  func(*project) bool
	// install includes development dependencies, because builds need them.
	install string
	// runtime runs the project's own server. It is node unless it is set.
	runtime string
	// isPlugAndPlay is true if node_modules may not exist, so that commands must run through the package manager to
	// find their packages.
	isPlugAndPlay bool
	hostTool      string
}

// nodeManagers is sorted by precedence. The last one suits every project.
var nodeManagers = []nodeManager{
	{row: "pnpm", tool: "pnpm", isUsedBy: hasFile("pnpm-lock.yaml"), install: "install --frozen-lockfile --prod=false"},
	{
		row: "Yarn", tool: "yarn", isUsedBy: hasText("^__metadata:", "yarn.lock"), install: "install --immutable",
		isPlugAndPlay: true, hostTool: "yarn 2 or later",
	},
	{row: "Yarn 1", tool: "yarn", isUsedBy: hasFile("yarn.lock"), install: "install --frozen-lockfile --production=false"},
	{row: "Bun", tool: "bun", isUsedBy: hasFile("bun.lock", "bun.lockb"), install: "install --frozen-lockfile", runtime: "bun"},
	{row: "npm", tool: "npm", isUsedBy: uploadsNPMLock, install: "ci --include=dev"},
	{row: "npm without a lock", tool: "npm", isUsedBy: func(*project) bool { return true }, install: "install --include=dev"},
}

func uploadsNPMLock(p *project) bool {
	lock := p.find("package-lock.json", "npm-shrinkwrap.json")
	return lock != "" && p.git.FindIgnored(lock, false) == ""
}

func chooseNodeManager(p *project) nodeManager {
	return nodeManagers[slices.IndexFunc(nodeManagers, func(m nodeManager) bool { return m.isUsedBy(p) })]
}

// formatCommand rewrites a command so that it finds the project's packages. The command must begin with node, or with
// an executable that a package provides.
func (m nodeManager) formatCommand(command string) string {
	switch {
	case m.isPlugAndPlay:
		return m.tool + " " + command
	case strings.HasPrefix(command, "node "):
		return command
	}
	return nodeTools + "/" + command
}

func installNodePackages(d *draft) {
	manager := chooseNodeManager(d.project)
	d.useRow(manager.row)
	d.requireTools("node", cmp.Or(manager.hostTool, manager.tool))
	d.exclude("node_modules")
	manifest := readNodePackage(d.project)
	if manifest.Scripts["heroku-prebuild"] != "" && manager.isPlugAndPlay {
		d.addTask("Add the commands of heroku-prebuild to prepare, because Yarn runs no script before the installation.")
	} else if manifest.Scripts["heroku-prebuild"] != "" {
		prepareWithScript(d, manager, "heroku-prebuild")
	}
	d.prepare = append(d.prepare, manager.tool+" "+manager.install)
	if script := manifest.findBuildScript(); script != "" {
		prepareWithScript(d, manager, script)
		d.buildsOnHosts = true
	}
	if manager.isPlugAndPlay {
		d.exclude("/.yarn/unplugged/", "/.yarn/install-state.gz") // These hold what was built for the user's machine.
		for i, line := range d.procfile {
			if strings.HasPrefix(line.command, "node ") {
				d.procfile[i].command = manager.formatCommand(line.command)
			}
		}
	}
}

// prepareWithScript adds a step that runs a script of package.json.
func prepareWithScript(d *draft, manager nodeManager, script string) {
	step := manager.tool + " run " + script
	if strings.HasPrefix(script, "heroku-") {
		d.useRow("Heroku's build scripts")
		// Such a script often installs a client in a subfolder, whose build needs its development dependencies.
		step = "npm_config_include=dev " + step
	}
	d.prepare = append(d.prepare, step)
}

// buildAssets runs the build script of an app whose server is not written for Node.
func buildAssets(d *draft) {
	if !d.buildsOnHosts && readNodePackage(d.project).findBuildScript() != "" {
		installNodePackages(d)
	}
}

func configureNode(d *draft) {
	p := d.project
	manifest, manager := readNodePackage(p), chooseNodeManager(p)
	framework := findNodeFramework(p, manifest)
	d.webEnvironment = framework.environment
	if d.buildsOnHosts {
		d.exclude(framework.caches...)
	}
	if d.needsProgram(webProgram) {
		proposeNodeServer(d, manifest, framework)
	} else {
		d.startScript = cmp.Or(manifest.Scripts["start:prod"], manifest.Scripts["start"])
	}
	if p.isFolder("prisma/migrations") && d.proposeMigration(manager.formatCommand("prisma migrate deploy")) {
		d.useRow("Prisma")
	}
	if strings.Contains(d.startScript, "--env-file=") || strings.Contains(d.startScript, "--env-file ") {
		d.addTask("Remove --env-file from the start script. The hosts get the variables as secrets, and not as a file.")
	}
	launcher := regexp.MustCompile(`^(` + nodeCommands + `) `)
	mayRunPackage := func(p program) bool { return !launcher.MatchString(p.command) }
	if len(manifest.Dependencies) > 0 && slices.ContainsFunc(d.procfile, mayRunPackage) {
		d.toolFolders = append(d.toolFolders, nodeTools)
	}
}

// proposeNodeServer chooses how the program web serves a Node project. It prefers the project's start script, unless
// the script starts a development server or the framework's entry in nodeFrameworks replaces the script.
func proposeNodeServer(d *draft, manifest nodePackage, framework nodeFramework) {
	p := d.project
	manager := chooseNodeManager(p)
	var watched string
	for _, name := range []string{"start:prod", "start:production", "start"} {
		script := manifest.Scripts[name]
		switch {
		case script == "" || framework.replaces(script):
		case startsDevServer(p, "npm run "+name):
			d.assume("The script %s is not used, because it starts a development server: %s", name, script)
			watched = findWatchedFile(p, listCommands(script, manifest.Scripts))
		default:
			d.startScript = script
			if name != "start" {
				d.proposeProgram(webProgram, manager.tool+" run "+name)
			} else {
				d.proposeProgram(webProgram, manager.tool+" start")
			}
			if hasFixedPort(script) {
				d.addTask("Replace the fixed port in the script %s with $PORT, because each replica gets its own port.", name)
			}
			return
		}
	}
	file := cmp.Or(watched, findServerFile(p, manifest, framework))
	switch {
	case framework.server != "":
		d.useRow(framework.row)
		d.proposeProgram(webProgram, manager.formatCommand(framework.server))
	case file != "" && manager.runtime != "":
		d.proposeProgram(webProgram, manager.runtime+" "+shellword.Quote(file))
	case file != "":
		d.proposeProgram(webProgram, manager.formatCommand("node "+shellword.Quote(file)))
	case framework.advice != "":
		d.addTask("%s", framework.advice)
	case framework.row != "":
		if !d.buildsOnHosts && framework.build != "" {
			d.prepare = append(d.prepare, manager.formatCommand(framework.build))
			d.buildsOnHosts = true
		}
		build := manifest.Scripts[manifest.findBuildScript()]
		d.proposeSite(framework.row, framework.site, listCommands(build, manifest.Scripts))
	case d.buildsOnHosts:
		d.addTask("%s", unknownFolderAdvice)
	case findPages(p) != "":
		d.useRow("HTML")
		configurePages(d)
	}
}

// findWatchedFile returns the server that a watcher such as nodemon runs, or "".
func findWatchedFile(p *project, commands []string) string {
	for _, command := range commands {
		if startsAny([]string{command}, `nodemon `, `node(-dev)? `, `--(watch|hot) `) {
			for _, word := range slices.Backward(strings.Fields(command)) {
				file := p.find(path.Clean(word), path.Clean(word)+".js")
				if slices.Contains([]string{".js", ".mjs", ".cjs"}, path.Ext(file)) || p.startsWith(file, "#!/usr/bin/env node") {
					return file
				}
			}
		}
	}
	return ""
}

// findServerFile returns the file that most likely starts the project's server, or "".
func findServerFile(p *project, manifest nodePackage, framework nodeFramework) string {
	candidates := []string{"server.js"}
	isSite := framework.row != "" || framework.advice != "" || p.has("index.html")
	if !isSite || slices.ContainsFunc(nodeServerPackages, func(name string) bool { return manifest.Dependencies[name] != nil }) {
		main, _ := manifest.Main.(string)
		candidates = append(candidates, path.Clean(main), "app.js", "index.js", "server/index.js")
		if module, _ := manifest.Module.(string); chooseNodeManager(p).runtime != "" {
			candidates = append(candidates, path.Clean(module))
		}
	}
	return p.find(candidates...)
}
