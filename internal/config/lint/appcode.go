package lint

import (
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/supervisor/executable"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// A CodeReader calls found with the mode and the first maxBytes of each named file that a version of an app has. It
// gets all names at once, because an archive can be read only from its start.
type CodeReader func(names []string, maxBytes int64, found func(name string, mode fs.FileMode, head []byte)) error

// CodeIn returns the CodeReader for a folder.
func (m Machine) CodeIn(folder string) CodeReader {
	return func(names []string, maxBytes int64, found func(string, fs.FileMode, []byte)) error {
		for _, name := range names {
			path := filepath.Join(folder, name)
			if info, err := m.stat(path); err == nil && !info.IsDir() {
				found(name, info.Mode(), m.read(path, maxBytes))
			}
		}
		return nil
	}
}

// maxCodePath limits the paths that are looked up in a version.
const maxCodePath = 1024

// codeUse is a command's use of a file of the version.
type codeUse struct {
	program program
	// name is relative to the version's folder.
	name string
	kind useKind
}

// useKind says what a command does with a file.
type useKind int

const (
	interpreted   useKind = iota // The file is the script of an interpreter.
	executed                     // The file is the program of the command.
	mayBeExecuted                // The file is a program in a shell's line, which may do other things first.
)

// checkAppExecutable is checkExecutable for an app. It leaves the files of the version to checkCode.
func (p *program) checkAppExecutable() {
	name := p.words[0].text
	if slices.Contains(interpreters, filepath.Base(name)) && len(p.words) > 1 {
		// Node adds a missing extension by itself.
		if script := p.words[1].text; !strings.HasPrefix(script, "-") && len(filepath.Ext(script)) > 1 {
			p.recordCodeUse(script, interpreted)
		}
	}
	if strings.Contains(name, "/") {
		p.recordCodeUse(name, executed)
	}
	if filepath.IsAbs(name) || !strings.Contains(name, "/") && p.canSearchPath(name) {
		p.checkExecutable()
	}
}

// canSearchPath reports whether the result of looking for a program in PATH is known.
func (p *program) canSearchPath(name string) bool {
	if p.app == nil {
		return true
	}
	return !p.doc.Mentions("env_files") && !slices.ContainsFunc(p.searchPath(), func(dir string) bool {
		return p.isUnknown(filepath.Join(dir, name))
	})
}

func (p *program) recordCodeUse(path string, kind useKind) {
	directory, ok := p.option("directory")
	if !ok && directory.Pos != (ini.Position{}) {
		return // The directory depends on a variable of the nodes.
	}
	for _, base := range []string{directory.Text, p.here} {
		if !filepath.IsAbs(path) {
			path = filepath.Join(base, path)
		}
	}
	name, isInVersion := strings.CutPrefix(filepath.Clean(path), p.here+"/")
	if isInVersion && len(name) <= maxCodePath && !p.isSuppliedByNode(name) {
		p.codeUses = append(p.codeUses, codeUse{program: *p, name: name, kind: kind})
	}
}

// isSuppliedByNode reports whether a file of the version is shared, or is the target of a template.
func (s *source) isSuppliedByNode(name string) bool {
	shared, _ := s.section(s.app.section()).option("shared")
	paths := ini.List(strings.ReplaceAll(shared.Text, "\n", ","))
	for _, section := range s.doc.Sections() {
		target, _ := s.section(section).option("target")
		paths = append(paths, strings.TrimPrefix(target.Text, s.here+"/"))
	}
	return slices.ContainsFunc(paths, func(path string) bool { return path != "" && sandbox.Contains("/"+path, "/"+name) })
}

// checkCode checks the files of the version that commands run.
func (s *source) checkCode() {
	var names []string
	for _, use := range s.codeUses {
		names = append(names, use.name)
	}
	if s.app.Code == nil || names == nil {
		return
	}
	slices.Sort(names)
	modes, heads := map[string]fs.FileMode{}, map[string][]byte{}
	err := s.app.Code(slices.Compact(names), maxHead, func(name string, mode fs.FileMode, head []byte) {
		modes[name], heads[name] = mode, head
	})
	if err != nil {
		s.section(s.app.section()).warn("", "the files of the app were not checked: %v", err)
		return
	}
	for _, use := range s.codeUses {
		p, name := &use.program, use.name
		mode, exists := modes[name]
		isAsShipped := p.key == "prepare" || !s.hasSetupCommand()
		switch {
		case use.kind == mayBeExecuted:
			p.warnOfProblem(p.executableFile(name, heads[name]).Explain(p.explainMissing))
		case !exists && isAsShipped && s.app.IsPacked:
			p.warn(p.key, "the app has no file %s: %s, or correct the path", name, s.missingFileAdvice(name))
		case !exists || !mode.IsRegular():
		case use.kind == interpreted:
			if slices.Contains(shells, filepath.Base(p.words[0].text)) {
				p.warnOfProblem(executable.File{Name: name, Head: heads[name]}.ExplainLineEnds())
			}
		case mode&0o111 == 0 && isAsShipped:
			p.warn(p.key, "%s is not executable: run chmod +x %[1]s, or write its interpreter before it", name)
		default:
			p.warnOfProblem(p.diagnoseHead(name, heads[name]))
		}
	}
}

// missingFileAdvice says how to get a file into the upload.
func (s *source) missingFileAdvice(name string) string {
	if !s.section(s.app.section()).is("gitignore", true) {
		return "add it and do not exclude it"
	}
	pattern := name
	if dir := filepath.Dir(name); dir != "." {
		pattern = dir + "/"
	}
	return "if gitignore=true has left it out, bring it back with exclude=!" + pattern + "; otherwise add it"
}
