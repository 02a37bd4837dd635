package executable

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// HeadSize is how many bytes of a file [File.Head] needs.
const HeadSize = 512

// maxShebangLength is how many bytes of the first line of a script the kernel reads.
const maxShebangLength = 255

// File is a file that a command executes.
type File struct {
	// Name is the name of the file as the explanation shows it.
	Name string
	// Head has the first HeadSize bytes of the file.
	Head []byte
	// Loader is the result of [Loader] for the file, or "" if that is not known.
	Loader string
	// IsRunByShell is true if a shell executes the file. A shell reads a script without "#!" itself.
	IsRunByShell bool
	// HasFailed is true if the kernel has refused the file. Explain then also names causes that are only likely.
	HasFailed bool
}

// Explain says why the file cannot run on this host, or returns "" if it finds no reason. explainMissing says why
// the host lacks the file at a path. It returns "" if the file exists, or may exist.
func (f File) Explain(explainMissing func(path string) string) string {
	switch {
	case f.startsWith("#!"):
		return f.explainScript(explainMissing)
	case f.startsWith(elfMagic):
		return f.explainELF(explainMissing)
	case f.startsWith("\xef\xbb\xbf", "\xff\xfe", "\xfe\xff"):
		return f.Name + " begins with a byte-order mark: save it as UTF-8 without one, so that it begins with #!"
	case f.startsWith("\xcf\xfa\xed\xfe", "\xca\xfe\xba\xbe"):
		return f.Name + " is a program for macOS: use a build for Linux"
	case f.startsWith("MZ") && !f.isText():
		return f.Name + " is a program for Windows: use a build for Linux"
	case len(f.Head) > 0 && f.isText() && !f.IsRunByShell:
		return f.Name + " is a script without #!: begin it with #!/bin/sh, or write the interpreter before the command"
	case !f.HasFailed:
		return "" // The file may be unreadable, or the host may have a handler for its format (binfmt_misc).
	case len(f.Head) == 0:
		return f.Name + " is empty"
	}
	return f.Name + " is not a program"
}

// ExplainLineEnds returns an explanation if the first line of a script ends with CR LF, or else "".
func (f File) ExplainLineEnds() string {
	if !strings.HasSuffix(f.firstLine(), "\r") {
		return ""
	}
	effect := "with which it cannot run"
	if words := f.Interpreter(); len(words) == 1 {
		effect = "so that its interpreter is " + ini.Repr(words[0])
	}
	return f.Name + " has Windows line ends, " + effect + `: convert it with dos2unix, or sed -i 's/\r$//'`
}

// Interpreter returns the words after the "#!" of a script. It returns none for other files.
func (f File) Interpreter() []string {
	line, isScript := strings.CutPrefix(f.firstLine(), "#!")
	if !isScript {
		return nil
	}
	return strings.FieldsFunc(line, func(r rune) bool { return r == ' ' || r == '\t' })
}

func (f File) explainScript(explainMissing func(string) string) string {
	if text := f.ExplainLineEnds(); text != "" {
		return text
	}
	words := f.Interpreter()
	switch {
	case len(words) == 0 && f.IsRunByShell:
		return ""
	case len(words) == 0:
		return fmt.Sprintf("the first line of %s names no interpreter: write one, such as #!/bin/sh", f.Name)
	case len("#!")+len(words[0]) > maxShebangLength:
		return fmt.Sprintf("the first line of %s has %d characters, and Linux reads %d: "+
			"give the interpreter a shorter path", f.Name, len(f.firstLine()), maxShebangLength)
	}
	if cause := explainMissing(words[0]); cause != "" {
		return fmt.Sprintf("the interpreter %s of %s cannot be used: %s. Install it, or correct the first line",
			ini.Repr(words[0]), f.Name, cause)
	}
	return ""
}

func (f File) explainELF(explainMissing func(string) string) string {
	theirs, ours := elfArchitecture(f.Head), ownArchitecture()
	isForeign := theirs != "" && theirs != ours
	switch {
	case isForeign && !areRelated(theirs, ours), isForeign && f.HasFailed:
		return fmt.Sprintf("%s was built for %s, this is %s: use a build for this machine", f.Name, theirs, ours)
	case f.Loader != "" && explainMissing(f.Loader) != "":
		return fmt.Sprintf("%s was built for another C library: its loader %s does not exist. Use a "+
			"build for this system, or a static one", f.Name, f.Loader)
	}
	return ""
}

func (f File) startsWith(prefixes ...string) bool {
	for _, prefix := range prefixes {
		if bytes.HasPrefix(f.Head, []byte(prefix)) {
			return true
		}
	}
	return false
}

func (f File) firstLine() string {
	line, _, _ := bytes.Cut(f.Head, []byte("\n"))
	return string(line)
}

func (f File) isText() bool { return !bytes.ContainsRune(f.Head, 0) }
