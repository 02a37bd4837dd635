package scaffold

import (
	"io/fs"
	"path"
	"regexp"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process/domain"
)

const unknownFolderAdvice = "If the project builds a static site, replace command in [program:web] with static=FOLDER/. " +
	"init cannot tell which folder the build writes."

var (
	hugoConfig = []string{"hugo.toml", "hugo.yaml", "hugo.json", "config/_default/hugo.*", "config.toml", "config.yaml"}
	// serverFiles lists signs of a server whose code must not be published along with an index.html.
	serverFiles = []string{
		"server.js", "*.py", "*.rb", "*.php", "*.go", "pom.xml", "build.gradle*", "Cargo.toml", "*.csproj", "mix.exs",
	}
)

// site describes what a generator builds.
type site struct {
	// folder is the generator's default. findFolder takes its place if there is no such default.
	folder     string
	findFolder func(*project) string
	// fallback is the page of a single-page app.
	fallback string
	// config lists the generator's configuration files.
	config []string
	// folderOption and fallbackOption are regular expressions for the names of the settings that change the defaults.
	folderOption, fallbackOption string
	// baseOption is the setting that builds the site for a path other than the root.
	baseOption string
}

// proposeSite serves what a generator builds. commands lists the commands of the build.
func (d *draft) proposeSite(row string, s site, commands []string) {
	p := d.project
	if !d.needsProgram(webProgram) {
		return
	}
	settings := strings.Join(commands, "\n")
	for _, file := range p.glob(s.config...) {
		settings += "\n" + regexp.MustCompile(`(?m)^\s*(//|#|/?\*).*`).ReplaceAllString(p.read(file), "")
	}
	if s.findFolder != nil {
		s.folder = s.findFolder(p)
	}
	folder := readPathSetting(settings, s.folderOption, s.folder)
	if folder == "" || !d.buildsOnHosts {
		d.addTask("%s", unknownFolderAdvice)
		return
	}
	d.useRow(row)
	d.exclude(makePattern(folder + "/")) // A local build may have left drafts there.
	fallback := readPathSetting(settings, s.fallbackOption, s.fallback)
	d.programs = append(d.programs, program{name: webProgram, static: folder + "/", fallback: fallback})
	if scripts := append(p.findBelow("public", "*.php"), p.findBelow("static", "*.php")...); len(scripts) > 0 {
		d.addTask("Move %s to an app that runs PHP. A static site responds to it with status 404.", scripts[0])
	}
	if s.baseOption != "" {
		d.checkBase(settings, s.baseOption)
	}
}

// checkBase adds a task if an option builds the site for another address.
func (d *draft) checkBase(settings, option string) {
	setting := regexp.MustCompile(`(?i)(?:--` + option + ` |\b` + option + `"?\s*[:=])\s*["']?((?:https?:)?//[\w.:-]+)?(/\w[\w./-]*)?`)
	for _, match := range setting.FindAllStringSubmatch(settings, -1) {
		origin, folder := match[1], match[2]
		// These two settings are the prefix of each asset's address. Other generators use only the path of a full URL.
		if origin != "" && (option == "base" || option == "publicPath") {
			d.addTask("Remove the setting %s. Otherwise visitors load the site's assets from %s", option, origin+folder)
			return
		}
		if folder != "" {
			d.addTask("The setting %s builds the site for the path %s. Remove it, or add that path to domain.", option, folder)
			return
		}
	}
}

// readPathSetting returns the path that a flag or an option sets, or else the default. It returns "" if the value is
// computed, or is not a path inside the project.
func readPathSetting(settings, option, byDefault string) string {
	if option == "" {
		return byDefault
	}
	expression := `(?m)(?:--(?:` + option + `)[ =]|\b(?:` + option + `)"?\s*[:=]\s*)`
	literal := `(?:["']([\w./-]+)["']|([\w./-]+)(?: |$)|(.?))`
	match := regexp.MustCompile(expression + literal).FindStringSubmatch(settings)
	if match == nil {
		return byDefault
	}
	// In JavaScript, a word without quotes is a variable.
	isVariable := match[2] != "" && strings.Contains(match[0], ":") && regexp.MustCompile(`[{}]`).MatchString(settings)
	if name := path.Clean(match[1] + match[2]); !isVariable && name != "." && fs.ValidPath(name) {
		return name
	}
	return ""
}

func isHugoSite(p *project) bool {
	return p.has("hugo.toml", "hugo.yaml", "hugo.json", "config/_default/hugo.*") ||
		p.isFolder("content") && p.mentions(`^baseU(RL|rl)\b`, hugoConfig...)
}

func configureHugo(d *draft) {
	d.requireTools("hugo")
	if d.project.has("package.json") {
		installNodePackages(d)
	}
	build := "hugo"
	if entry, exists := domain.FirstExact(d.domains); exists {
		build += " --baseURL " + shellword.Quote(entry.URL())
	}
	d.prepare = append(d.prepare, build)
	d.buildsOnHosts = true
	d.proposeSite("Hugo", site{folder: "public", config: hugoConfig, folderOption: "publish[Dd]ir", baseOption: "baseURL"}, nil)
}

func isJekyllSite(p *project) bool { return p.has("_config.yml") && usesGem(p, "jekyll|github-pages") }

func configureJekyll(d *draft) {
	if !d.procfileMentions("bundle") { // Otherwise, addStacks has installed the gems.
		installGems(d)
	}
	d.prepare = append(d.prepare, "JEKYLL_ENV=production bundle exec jekyll build")
	d.buildsOnHosts = true
	d.proposeSite("Jekyll", site{
		folder: "_site", config: []string{"_config.yml"}, folderOption: "destination", baseOption: "baseurl",
	}, nil)
}

// findPages returns the folder of a site that needs no build and no server, or "".
func findPages(p *project) string {
	index := p.find("index.html", "public/index.html")
	isTemplate := p.startsWith(index, "---")
	if index == "" || isTemplate || p.has(serverFiles...) {
		return ""
	}
	if len(p.findBelow(path.Dir(index), "*.php")) > 0 { // The static server would not run them.
		return ""
	}
	return path.Dir(index)
}

// isPlainSite reports whether a project has only pages. Its package.json may name tools for development.
func isPlainSite(p *project) bool {
	if findPages(p) == "" || p.has(procfileName) {
		return false
	}
	manifest := readNodePackage(p)
	start := manifest.Scripts["start"]
	hasServer := start != "" && !startsAny(listCommands(start, manifest.Scripts), fileServerStart+"$", `(live|lite)-server`)
	framework := findNodeFramework(p, manifest)
	return !hasServer && manifest.findBuildScript() == "" && len(manifest.Dependencies) == 0 && framework.row == "" &&
		(!p.has("package.json") || findServerFile(p, manifest, framework) == "")
}

func configurePages(d *draft) {
	folder := findPages(d.project)
	for _, name := range d.project.findBelow(folder, ".htaccess") {
		if regexp.MustCompile(`(?im)^\s*(AuthType|Require|Deny|Order)\s`).MatchString(d.project.read(name)) {
			d.addTask("Exclude the files that %s protects. The static server ignores that file, and would publish them.", name)
		}
	}
	if folder == "." {
		d.assume("Visitors can download every uploaded file, except dot files and supvisors.conf.")
	} else {
		folder += "/"
	}
	d.exclude("node_modules")
	d.programs = append(d.programs, program{name: webProgram, static: folder})
}
