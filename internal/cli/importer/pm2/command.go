package pm2

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// interpreters maps the file extensions that PM2 knows to interpreters. A second entry is the fallback for the
// first.
var interpreters = map[string][]string{
	".js": {"node"}, ".cjs": {"node"}, ".mjs": {"node"}, ".ts": {"bun", "node"}, ".tsx": {"bun"},
	".py": {"python", "python3"}, ".sh": {"bash"}, ".rb": {"ruby"}, ".php": {"php"}, ".pl": {"perl"},
	".coffee": {"coffee"}, ".ls": {"lsc"},
}

// setCommand returns the executable of the program. For a shell line, it returns the first word of the line.
func (a app) setCommand() string {
	script := findScript(a.Settings)
	args := a.Last("args")
	given := a.Last("interpreter", "exec_interpreter")
	flags := a.Last("node_args", "interpreter_args", "interpreterArgs")
	a.Named("script").Judge(draft.Same, "command")
	if !a.isDump && strings.Contains(script.Value, " ") {
		a.p.Set("command", draft.ServerCommand("bash", "", script.Value), script)
		if len(splitArguments(args)) > 0 {
			args.LeaveOut("PM2 ignores args if the script has a space. If the program needs them, add them to command")
		}
		if given.Or("") == "none" {
			given.Keep("command")
		}
		first, _, _ := strings.Cut(script.Value, " ")
		return first
	}

	path, isInPath := a.findScriptFile(script)
	interpreter := given.Or("")
	switch {
	case interpreter == "":
		interpreter = chooseInterpreter(script, path, isInPath)
	case strings.Contains(interpreter, "node@"):
		interpreter = "node"
		given.Differ("the daemon does not use nvm. Write the path of that version of node into command")
	case strings.Contains(interpreter, "/"):
		interpreter = draft.Within(a.directory, interpreter)
	}
	words := slices.Concat([]string{interpreter}, splitArguments(flags), []string{path})
	if interpreter == "none" && isInPath {
		words = []string{script.Value}
	} else if interpreter == "none" {
		words = []string{path}
	}
	a.p.Set("command", draft.JoinWords(append(words, splitArguments(args)...)...), script, given, flags, args)
	if script.Value == "serve" || strings.HasSuffix(path, "/pm2/lib/API/Serve.js") {
		script.Differ("the app uses PM2's built-in web server. Set command to another web server")
	}
	return words[0]
}

// findScriptFile looks for a script in the working directory, and then in PATH.
func (a app) findScriptFile(script *draft.Setting) (path string, isInPath bool) {
	path = draft.Within(a.directory, script.Value)
	if draft.IsFile(path) || strings.Contains(script.Value, "/") {
		return path, false
	}
	if found, err := exec.LookPath(script.Value); err == nil {
		return found, true
	}
	// A name without an extension is probably a command that is not installed here, such as npm.
	if filepath.Ext(path) == "" {
		return script.Value, true
	}
	return path, false
}

// chooseInterpreter returns the interpreter for an app that does not name one, or "none" to execute the script
// directly. PM2 runs any text file with an unknown extension with node, regardless of its #! line.
func chooseInterpreter(script *draft.Setting, path string, isInPath bool) string {
	if known := interpreters[filepath.Ext(path)]; known != nil {
		if _, err := exec.LookPath(known[0]); err != nil {
			return known[len(known)-1]
		}
		return known[0]
	}
	head, isReadable := readHead(path)
	firstLine, _, _ := bytes.Cut(head, []byte("\n"))
	switch {
	case !isReadable:
		script.Differ("the import cannot read the script, so the daemon executes it. PM2 runs it with node if it " +
			"is a text file. Import again where the script exists")
		return "none"
	case bytes.IndexByte(head, 0) >= 0:
		return "none"
	case isInPath && bytes.HasPrefix(firstLine, []byte("#!")) && bytes.HasSuffix(firstLine, []byte("node")):
		return "none" // A command such as npm starts node itself.
	}
	return "node"
}

// readHead returns the first bytes of a file, which PM2 uses to distinguish text from binary files.
func readHead(path string) (head []byte, isReadable bool) {
	const size = 512
	if !filepath.IsAbs(path) || !draft.IsFile(path) {
		return nil, false
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, false
	}
	defer file.Close()
	head, err = io.ReadAll(io.LimitReader(file, size))
	return head, err == nil
}

var argument = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`[^\s"'=]+=(?:"[^"]*"|'[^']*')|"[^"]*"|'[^']*'|\S+`)
})

// splitArguments reads a list, or splits a text as PM2 does. Unlike a shell, PM2 knows no backslash, drops empty words,
// and removes only the quotes around a whole word, so --name="a b" keeps them.
func splitArguments(s *draft.Setting) []string {
	if s.Or("") == draft.Nested {
		return s.Words()
	}
	var words []string
	for _, word := range argument().FindAllString(s.Or(""), -1) {
		word = draft.Unquote(word)
		if strings.TrimSpace(word) != "" {
			words = append(words, word)
		}
	}
	return words
}
