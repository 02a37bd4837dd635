package scaffold

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	// buildFolders lists the usual names of folders with build results.
	buildFolders = []string{"bin", "build", "dist", "lib", "out", "public", "target", "_site", ".next", ".output"}
	// DependencyFolders lists the folders with code of other projects.
	DependencyFolders = []string{"node_modules", "vendor", "venv", ".venv"}
)

// IsGeneratedFolder reports whether folders with this name hold only dependencies, or what a build tool has written.
func IsGeneratedFolder(name string) bool {
	names := []string{"build", "builds", "dist", "out", "target", "_site", "__pycache__", ".next", ".nuxt", ".output", ".svelte-kit"}
	return slices.Contains(names, name) || slices.Contains(DependencyFolders, name) || isToolCache(name)
}

func isToolCache(name string) bool {
	return strings.HasPrefix(name, ".") && strings.HasSuffix(name, "cache")
}

// restoreBuildResults brings back the files that the commands run, and that Git ignores. Other ignored files that a
// command names may hold passwords or data, so the user decides about those.
func (d *draft) restoreBuildResults() {
	commands := []string{d.prepareOnce, d.startScript}
	for _, p := range d.programs {
		commands = append(commands, p.command)
		d.restoreIfBuilt(path.Clean(p.static), false)
	}
	words := regexp.MustCompile(`[^\s"'=()<>]+`)
	for _, command := range commands {
		command = regexp.MustCompile(`\b(ba)?sh -c '`).ReplaceAllString(command, "")
		folder := "."
		for _, step := range strings.FieldsFunc(command, func(r rune) bool { return strings.ContainsRune(";&|", r) }) {
			if target, isChange := strings.CutPrefix(strings.TrimSpace(step), "cd "); isChange {
				folder = path.Join(folder, strings.Trim(target, ` "'`))
				d.restoreIfBuilt(folder, false)
				continue
			}
			for i, word := range words.FindAllString(step, -1) {
				if !path.IsAbs(word) && !strings.ContainsAny(word, "$:") {
					d.restoreIfBuilt(path.Join(folder, word), i == 0 && strings.Contains(word, "/"))
				}
			}
		}
	}
	if strings.Contains(d.startScript, "next start") {
		d.restoreIfBuilt(".next", false)
	}
	d.restoreAssets()
	for _, pattern := range d.restored {
		d.assume("You build %s before each deploy. It is uploaded even if Git ignores it.", pattern[1:])
	}
}

// restoreAssets brings back the built folders that the server's code names, or that lie among its public files.
func (d *draft) restoreAssets() {
	p := d.project
	code := []string{"*.js", "*.[cm]js", "src/*.js", "*.go", "cmd/*/*.go", "*.rb", "app.py", "*/settings.py"}
	for _, pattern := range []string{"dist", "build", "public", "*/dist", "*/build"} {
		folders, _ := fs.Glob(p.files, pattern) // The patterns are valid.
		for _, folder := range folders {
			isPublic := path.Dir(folder) == "public" || path.Dir(folder) == "static"
			if p.isFolder(folder) && (isPublic || p.mentions(`["'/]`+path.Base(folder)+`["'/]`, code...)) {
				d.restoreIfBuilt(folder, false)
			}
		}
	}
}

// restoreIfBuilt includes name in the upload if it is a build result that Git ignores and the hosts need.
// name is one word of a command, and need not be a path.
func (d *draft) restoreIfBuilt(name string, isExecuted bool) {
	p := d.project
	top, _, isNested := strings.Cut(name, "/")
	if !fs.ValidPath(name) || name == "." || slices.Contains(DependencyFolders, top) ||
		slices.Contains(d.restored, makePattern(name)) {
		return
	}
	isFolder := p.isFolder(name)
	ignoredAs := p.git.FindIgnored(name, isFolder)
	if ignoredAs == "" || !isExecuted && !isNested && !isFolder && !p.isFile(name) {
		return
	}
	isCode := slices.Contains([]string{".js", ".mjs", ".cjs", ".jar"}, path.Ext(name))
	isInBuildFolder := slices.Contains(buildFolders, path.Base(ignoredAs))
	switch {
	case d.buildsOnHosts && !isExecuted && (isInBuildFolder || isCode):
	case isInBuildFolder && top == "target": // The rest of this folder is the compiler's cache.
		d.restored = appendNew(d.restored, makePattern(name))
	case isInBuildFolder:
		ignoredAs = strings.TrimSuffix(ignoredAs, "/")
		if p.isFolder(ignoredAs) {
			ignoredAs += "/"
		}
		d.restored = appendNew(d.restored, makePattern(ignoredAs))
	case isExecuted || isCode || p.startsWith(name, elfMagic) || p.startsWith(name, "#!"):
		d.restored = appendNew(d.restored, makePattern(name))
	case p.isFile(name) && !isDatabaseName(name) && !isEnvFile(name):
		d.addTask("A command names %s, which Git ignores. If the hosts need it, add !%s to exclude.", name, makePattern(name))
	}
}

// makePattern returns a pattern of the option exclude for one path. A wildcard replaces each byte that has a meaning
// in the option's syntax.
func makePattern(name string) string {
	return "/" + regexp.MustCompile(`[\x00-\x20,;#%\[\]{}\\"']`).ReplaceAllString(name, "?")
}
