package scaffold

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

const nodeCommands = "node|npm|npx|yarn|pnpm|bun"

// nodePackage holds the relevant members of package.json.
type nodePackage struct {
	Main    any `json:"main"` // Some packages write false.
	Scripts struct {
		Build      string `json:"build"`
		Start      string `json:"start"`
		Production string `json:"start:prod"`
	} `json:"scripts"`
	Dependencies map[string]any `json:"dependencies"`
}

func readNodePackage(p *project) (manifest nodePackage) {
	p.readJSON("package.json", &manifest)
	return manifest
}

// chooseNodeManager returns the package manager that wrote the lock file, and its arguments for an installation.
// The installation includes development dependencies, because builds need them.
func chooseNodeManager(p *project) (manager, arguments string) {
	switch {
	case p.has("pnpm-lock.yaml"):
		return "pnpm", "install --frozen-lockfile --prod=false"
	case p.mentions("^__metadata:", "yarn.lock"):
		return "yarn", "install --immutable"
	case p.has("yarn.lock"):
		return "yarn", "install --frozen-lockfile --production=false"
	case p.has("bun.lock", "bun.lockb"):
		return "bun", "install --frozen-lockfile"
	}
	if lock := p.find("package-lock.json", "npm-shrinkwrap.json"); lock != "" && p.git.FindIgnored(lock, false) == "" {
		return "npm", "ci --include=dev"
	}
	return "npm", "install --include=dev"
}

func installNodePackages(d *draft) {
	manifest := readNodePackage(d.project)
	manager, arguments := chooseNodeManager(d.project)
	d.requireTools("node", manager)
	d.exclude("node_modules")
	d.prepare = append(d.prepare, manager+" "+arguments)
	if manifest.Scripts.Build != "" {
		d.prepare = append(d.prepare, manager+" run build")
		d.buildsOnHosts = true
	}
}

// buildAssets runs the build script of an app whose server is not written for Node.
func buildAssets(d *draft) {
	if !d.buildsOnHosts && readNodePackage(d.project).Scripts.Build != "" {
		installNodePackages(d)
	}
}

func configureNode(d *draft) {
	p := d.project
	manifest := readNodePackage(p)
	manager, _ := chooseNodeManager(p)
	main, _ := manifest.Main.(string)
	d.startScript = cmp.Or(manifest.Scripts.Production, manifest.Scripts.Start)
	switch file := p.find("server.js", path.Clean(main), "app.js", "index.js"); {
	case manifest.Scripts.Production != "":
		d.proposeProgram(webProgram, manager+" run start:prod")
	case manifest.Scripts.Start != "":
		d.proposeProgram(webProgram, manager+" start")
	case manifest.Dependencies["next"] != nil:
		d.proposeProgram(webProgram, "node_modules/.bin/next start")
	case manifest.Dependencies["nuxt"] != nil:
		d.proposeProgram(webProgram, "node .output/server/index.mjs")
	case file != "":
		d.proposeProgram(webProgram, "node "+console.QuoteWord(file))
	}
	if manifest.Dependencies["next"] != nil && d.buildsOnHosts {
		d.exclude("/.next/")
	}
	if p.isFolder("prisma/migrations") {
		d.proposeMigration("node_modules/.bin/prisma migrate deploy")
	}
	if strings.Contains(d.startScript, "--env-file=") || strings.Contains(d.startScript, "--env-file ") {
		d.addTask("Remove --env-file from the start script. The hosts get the variables as secrets, and not as a file.")
	}
	launcher := regexp.MustCompile(`^(` + nodeCommands + `) `)
	mayRunPackage := func(p program) bool { return !launcher.MatchString(p.command) }
	if len(manifest.Dependencies) > 0 && slices.ContainsFunc(d.procfile, mayRunPackage) {
		d.toolFolders = append(d.toolFolders, "node_modules/.bin")
	}
}
