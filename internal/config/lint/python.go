package lint

import (
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/config"
)

// python is a command that runs a Python script.
type python struct {
	interpreter string // interpreter is the name or path as written in the command.
	flags       []string
	script      string // script is an absolute path.
}

// python returns the script that the command runs, if that is certain.
func (p *program) python() (found python, ok bool) {
	words := make([]string, len(p.words))
	for i, w := range p.words {
		words[i] = w.text
	}
	if len(words) == 0 {
		return found, false
	}
	// The command may be a script whose shebang line names Python.
	if !isPython(words[0]) {
		file, _ := p.lookPath(words[0])
		line, _, _ := strings.Cut(string(p.read(file, maxHead)), "\n")
		first, isScript := strings.CutPrefix(line, "#!")
		if !isScript {
			return found, false
		}
		words = append(strings.Fields(first), file)
	}
	for len(words) > 0 && (path.Base(words[0]) == "env" || words[0] == "-S" || strings.Contains(words[0], "=")) {
		words = words[1:]
	}
	if len(words) < 2 || !isPython(words[0]) {
		return found, false
	}
	found.interpreter = words[0]
	words = words[1:]
	for len(words) > 0 && strings.HasPrefix(words[0], "-") {
		if flag := words[0]; strings.HasPrefix(flag, "-m") || strings.HasPrefix(flag, "-c") || flag == "-W" ||
			flag == "-X" {
			return found, false
		}
		found.flags = append(found.flags, words[0])
		words = words[1:]
	}
	if len(words) == 0 {
		return found, false
	}
	found.script = words[0]
	if directory, given := p.option("directory"); given && !filepath.IsAbs(found.script) {
		found.script = filepath.Join(directory.Text, found.script)
	}
	return found, filepath.IsAbs(found.script)
}

func isPython(command string) bool {
	rest, ok := strings.CutPrefix(path.Base(command), "python")
	return ok && strings.Trim(rest, "0123456789.") == ""
}

var (
	importsSupervisor = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?m)^(?:[^#\n]*[:;])?\s*(?:from\s+|import\s+(?:[\w. \t]+,[\s\\]*)*)` +
			`(supervisor|superlance)\b`)
	})
	prints = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?m)^[^#\n]*(\bprint\s*\(|\bsys\.stdout\.write\s*\()`)
	})
	// flushes matches code which shows that a script already handles output buffering.
	flushes = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`flush|line_buffering|PYTHONUNBUFFERED|write_through`)
	})
)

// checkPython finds scripts that need Supervisor's Python module, and scripts whose output Python buffers.
func checkPython(p *program) {
	run, ok := p.python()
	if !ok {
		return
	}
	text := string(p.read(run.script, maxFile))
	// The prepare command of an app may install the module.
	if module := importsSupervisor().FindStringSubmatch(text); module != nil && (p.app == nil || !p.hasSetupCommand()) {
		p.checkModule(run, module[1])
	}
	log, _ := p.option("stdout_logfile")
	unbuffered, _ := p.getenv("PYTHONUNBUFFERED")
	switch {
	case config.SectionKind(p.name) == "eventlistener" ||
		slices.Contains([]string{"none", "off"}, strings.ToLower(log.Text)):
	case unbuffered != "":
	case slices.ContainsFunc(run.flags, func(f string) bool {
		return !strings.HasPrefix(f, "--") && strings.Contains(f, "u")
	}):
	case prints().MatchString(text) && !flushes().MatchString(text):
		p.note("command",
			`Python buffers 8 KB of output before it reaches the log: set environment=PYTHONUNBUFFERED="1", `+
				`or run python3 -u`)
	}
}

// debianModules is the directory in which Debian's supervisor package installs its Python module.
const debianModules = "/usr/lib/python3/dist-packages"

// checkModule reports a Python module that is missing, or that would be removed together with Debian's
// supervisor package.
func (p *program) checkModule(run python, name string) {
	const hint = "install it in a folder of its own with pip install --target FOLDER %[1]s, " +
		"and set environment=PYTHONPATH=\"FOLDER\""
	switch folder := p.moduleFolder(run, name); folder {
	case "":
		p.warn("command", "%[2]s imports the Python module %[1]s, which is not on this machine: "+hint, name,
			run.script)
	case debianModules:
		p.note("command",
			"%[2]s imports the Python module %[1]s of Debian's package: if you replace the package, "+
				"keep a copy of %[3]s/%[1]s in /usr/local/lib/python3.*/dist-packages", name, run.script, debianModules)
	}
}

// moduleFolder returns the folder in which the interpreter of a script finds a module.
func (p *program) moduleFolder(run python, name string) string {
	path, _ := p.getenv("PYTHONPATH")
	folders := append(filepath.SplitList(path), filepath.Dir(run.script))
	interpreter, _ := p.lookPath(run.interpreter)
	real, err := filepath.EvalSymlinks(interpreter)
	if err != nil {
		real = interpreter
	}
	for _, file := range []string{interpreter, real} {
		prefix := filepath.Dir(filepath.Dir(file))
		for _, pattern := range []string{"lib/python3*/site-packages", "lib/python3*/dist-packages",
			"local/lib/python3*/dist-packages", "versions/*/lib/python3*/site-packages"} {
			folders = append(folders, p.glob(filepath.Join(prefix, pattern))...)
		}
	}
	for _, folder := range folders {
		if p.isFile(filepath.Join(folder, name, "__init__.py")) || p.isFile(filepath.Join(folder, name+".py")) {
			return folder
		}
	}
	return ""
}

// checkHome notes that a program running as another user still inherits the daemon's HOME, as in Supervisor.
func checkHome(p *program) {
	user, _, given := config.Lookup(p.doc, p.name, "user")
	home, set := p.getenv("HOME")
	if p.app == nil && given && !set && p.user != nil && home != "" && p.user.home != "" && p.user.home != home {
		p.note("user",
			`the program keeps HOME=%s of the daemon: set environment=HOME="%s",USER="%s" if it needs the home directory of its user`, home, p.user.home, user.Text)
	}
}
