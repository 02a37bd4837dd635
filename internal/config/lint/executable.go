package lint

import (
	"bytes"
	"io"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// executable checks that the program of the command exists and can run. The texts name this machine, because the configuration may be for another one.
func (p *program) executable() {
	name := p.words[0].text
	file, info := p.find(name)
	directory, _ := p.option("directory")
	switch beside := filepath.Join(directory.Text, name); {
	case info == nil && !strings.Contains(name, "/"):
		p.warn(p.key, "there is no program %s on this machine, in %s: install it, or write its path", name,
			strings.Join(p.searchPath(), ":"))
	case info == nil && !p.lacks(name):
		// the check may not look there
	case info == nil && !filepath.IsAbs(name) && p.isFile(beside):
		p.warn(p.key, "%s is looked for where the daemon was started, not in directory: write %s", name, beside)
	case info == nil && isQuoted(name):
		p.warn(p.key, "there is no program %s: leave out the inner quotes", name)
	case info == nil && !filepath.IsAbs(name):
		p.warn(p.key,
			"there is no %s where the check was started, and a relative path counts from where the daemon is: write the path in full", name)
	case info == nil:
		p.warn(p.key, "%s is not on this machine: install the program, or correct the path", name)
	case info.IsDir():
		p.warn(p.key, "%s is a directory: write the path of the program in it", file)
	case info.Mode()&0o111 == 0:
		p.warn(p.key, "%s is not executable: run chmod +x %s, or write its interpreter before it", file, file)
	case p.barred(file) != "":
		p.warn(p.key, "user %s may not execute %s, because of the permissions of %s: change them, or the user",
			p.user.name, file, p.barred(file))
	case p.script(file) != "":
		p.warn(p.key, "%s", p.script(file))
	default:
		p.argument()
	}
}

// interpreters take the file of a script as their first argument.
var interpreters = append([]string{"python", "python2", "python3", "perl", "ruby", "node", "php"}, shells...)

// argument looks at the script that an interpreter is given, when it is the next word.
func (p *program) argument() {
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
	case p.lacks(file):
		p.warn(p.key, "%s is not on this machine: install the script, or correct the path", file)
	case slices.Contains(shells, name) && isWindows(p.read(file, maxHead)):
		p.warn(p.key, "%s", windows(file))
	}
}

// maxHead is how much of a file is read to find out its type.
const maxHead = 512

func isWindows(begin []byte) bool {
	line, _, _ := bytes.Cut(begin, []byte("\n"))
	return bytes.HasSuffix(line, []byte("\r"))
}

func windows(file string) string {
	return file + " has Windows line ends, with which it cannot run: convert it with dos2unix, or sed -i 's/\\r$//'"
}

// script says why the system cannot execute a file although it is there, "" when it can.
func (p *program) script(file string) string {
	begin := p.read(file, maxHead)
	line, _, _ := bytes.Cut(begin, []byte("\n"))
	first, isScript := bytes.CutPrefix(line, []byte("#!"))
	switch {
	case len(begin) == 0:
		return ""
	case isScript && isWindows(begin):
		return windows(file)
	case bytes.HasPrefix(begin, []byte("\xef\xbb\xbf")):
		return file + " begins with a byte-order mark, so the system does not know its interpreter: save it without one"
	case !isScript && isText(begin):
		return file +

			" is a script without a first line like #!/bin/sh, which the system needs: add it, or write the interpreter before the command"
	case !isScript:
		if loader := p.loader(file); loader != "" && p.lacks(loader) {
			return file + " was built for another system, as its loader " + loader +
				" is not on this machine: install the build for this one"
		}
		return ""
	}
	words := strings.Fields(string(first))
	switch {
	case len(words) == 0:
		return ""
	case p.lacks(words[0]):
		return file + " needs the interpreter " + words[0] +
			", which is not on this machine: install it, or correct the first line of the script"
	case path.Base(words[0]) == "env" && len(words) == 2 && !strings.ContainsAny(words[1], "-="):
		if found, _ := p.find(words[1]); found == "" {
			return file + " needs the interpreter " + words[1] +
				", which is not in the PATH of the program: install it, or set PATH in environment"
		}
	}
	return ""
}

func isText(data []byte) bool {
	return !bytes.ContainsFunc(data, func(r rune) bool {
		return r < ' ' && r != '\n' && r != '\t' && r != '\r' || r == '\uFFFD'
	})
}

// loader returns the loader that an ELF file asks for.
func (p *program) loader(file string) string {
	opened, err := p.Files.Open(inside(file))
	if err != nil {
		return ""
	}
	defer opened.Close()
	data, ok := opened.(io.ReaderAt)
	if !ok {
		return ""
	}
	return child.Loader(data)
}
