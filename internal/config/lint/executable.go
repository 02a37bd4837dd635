package lint

import (
	"io"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/supervisor/executable"
)

// checkExecutable checks that the program of the command exists and can run. The messages say "on this
// machine", because the configuration may be meant for another host.
func (p *program) checkExecutable() {
	name := p.words[0].text
	file, info := p.lookPath(name)
	directory, _ := p.option("directory")
	switch beside := filepath.Join(directory.Text, name); {
	case info == nil && !strings.Contains(name, "/"):
		p.warn(p.key, "there is no program %s on this machine, in %s: install it, or write its path", name,
			strings.Join(p.searchPath(), ":"))
	case info == nil && !p.isMissing(name):
		// The file may exist in a directory that the linter cannot read.
	case info == nil && !filepath.IsAbs(name) && p.isFile(beside):
		p.warn(p.key, "%s is relative to the daemon's working directory, not to the option directory: write %s",
			name, beside)
	case info == nil && isQuoted(name):
		p.warn(p.key, "there is no program %s: leave out the inner quotes", name)
	case info == nil && !filepath.IsAbs(name):
		p.warn(p.key,
			"there is no %s in the current directory, "+
				"and the daemon resolves a relative path from its own working directory: use an absolute path", name)
	case info == nil:
		p.warn(p.key, "%s is not on this machine: install the program, or correct the path", name)
	case info.IsDir():
		p.warn(p.key, "%s is a directory: write the path of the program in it", file)
	case info.Mode()&0o111 == 0:
		p.warn(p.key, "%s is not executable: run chmod +x %s, or write its interpreter before it", file,
			shellword.Quote(file))
	case p.findInaccessible(file) != "":
		p.warn(p.key, "user %s may not execute %s, because of the permissions of %s: change them, or the user",
			p.user.name, file, p.findInaccessible(file))
	case p.diagnoseExec(file) != "":
		p.warn(p.key, "%s", p.diagnoseExec(file))
	default:
		p.checkScriptArgument()
	}
}

// interpreters take the file of a script as their first argument.
var interpreters = append([]string{"python", "python2", "python3", "perl", "ruby", "node", "php"}, shells...)

// checkScriptArgument checks the script file of an interpreter, if the script is the first argument.
func (p *program) checkScriptArgument() {
	name := path.Base(p.words[0].text)
	if len(p.words) < 2 || !slices.Contains(interpreters, name) || strings.HasPrefix(p.words[1].text, "-") {
		return
	}
	file := p.words[1].text
	if directory, ok := p.option("directory"); ok && !filepath.IsAbs(file) {
		file = filepath.Join(directory.Text, file)
	}
	switch {
	case !filepath.IsAbs(file) || !p.isDir(filepath.Dir(file)) && strings.Contains(p.words[1].text, "$"):
	case p.isMissing(file):
		p.warn(p.key, "%s is not on this machine: install the script, or correct the path", file)
	case slices.Contains(shells, name):
		p.warnOfProblem(executable.File{Name: file, Head: p.read(file, maxHead)}.ExplainLineEnds())
	}
}

// maxHead is how much of a file is read to find out its type.
const maxHead = executable.HeadSize

// warnOfProblem warns about the selected command, unless problem is empty.
func (p *program) warnOfProblem(problem string) {
	if problem != "" {
		p.warn(p.key, "%s", problem)
	}
}

// checkFormat checks the content of a file that a shell executes. It checks nothing else, because an earlier command in
// the shell's line may create the file, change the file's mode, or change PATH.
func (p *program) checkFormat(file string) {
	if p.app != nil {
		p.recordCodeUse(file, mayBeExecuted)
	} else if directory, ok := p.option("directory"); ok && !filepath.IsAbs(file) {
		file = filepath.Join(directory.Text, file)
	}
	if filepath.IsAbs(file) {
		p.warnOfProblem(p.executableFile(file, p.read(file, maxHead)).Explain(p.explainMissing))
	}
}

// diagnoseExec explains why the kernel cannot execute an existing file. It returns "" if it finds no problem.
func (p *program) diagnoseExec(file string) string {
	return p.diagnoseHead(file, p.read(file, maxHead))
}

// diagnoseHead is like diagnoseExec, for a file that begins with head.
func (p *program) diagnoseHead(name string, head []byte) string {
	file := p.executableFile(name, head)
	if problem := file.Explain(p.explainMissing); problem != "" {
		return problem
	}
	words := file.Interpreter()
	if len(words) == 2 && path.Base(words[0]) == "env" && !strings.ContainsAny(words[1], "-=") {
		if found, _ := p.lookPath(words[1]); found == "" && p.canSearchPath(words[1]) {
			return name + " needs the interpreter " + words[1] +
				", which is not in the PATH of the program: install it, or set PATH in environment"
		}
	}
	return ""
}

func (p *program) executableFile(name string, head []byte) executable.File {
	return executable.File{Name: name, Head: head, Loader: p.loader(name), IsRunByShell: p.usesShell()}
}

func (p *program) explainMissing(file string) string {
	if p.isMissing(file) {
		return "it is not on this machine"
	}
	return ""
}

// loader returns the path of the dynamic loader that an ELF file requires.
func (p *program) loader(file string) string {
	if !p.isFile(file) { // Opening a FIFO would block.
		return ""
	}
	opened, err := p.Files.Open(fsPath(file))
	if err != nil {
		return ""
	}
	defer opened.Close()
	data, ok := opened.(io.ReaderAt)
	if !ok {
		return ""
	}
	return executable.Loader(data)
}
