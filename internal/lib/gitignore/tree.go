package gitignore

import (
	"cmp"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// Tree knows which files of a folder Git ignores. For a path about which its Listing does not decide, it matches
// the ignore files itself, without Git's index and configuration. It reads each file when it first needs that file.
type Tree struct {
	Listing Listing
	// Warnings describes the ignore files and lines that have no effect.
	Warnings []string
	// Err is the first error from reading an ignore file. If it is not nil, ignored files may have been missed.
	Err error

	// top is the top of the repository, or the folder itself. The paths below are relative to top, with slashes.
	top     string
	folder  string
	folders map[string]folderRules

	ignoresCase bool
}

// folderRules decides about the entries of one folder.
type folderRules struct {
	// ignoredAs is the outermost ignored folder among the folder and its parents, or "".
	ignoredAs string
	// files is sorted by rising precedence.
	files []ignoreFile
}

type ignoreFile struct {
	dir      string
	patterns Patterns
}

// NewTree returns the Tree of a folder. Inside a repository, the ignore files of the parent folders apply too, unless
// they ignore the folder as a whole: such a folder is a build result that the user has chosen on purpose.
// On Windows and macOS, the patterns ignore letter case, as Git's do there by default.
func NewTree(folder string) *Tree {
	return newTree(folder, runtime.GOOS == "windows" || runtime.GOOS == "darwin")
}

func newTree(folder string, ignoresCase bool) *Tree {
	folder, err := filepath.Abs(folder)
	if err == nil {
		folder, err = filepath.EvalSymlinks(folder)
	}
	alone := &Tree{Err: err, top: folder, folder: ".", folders: map[string]folderRules{}, ignoresCase: ignoresCase}
	t := &Tree{Err: err, top: folder, folder: ".", folders: map[string]folderRules{}, ignoresCase: ignoresCase}
	for !isRepository(t.top) {
		parent := filepath.Dir(t.top)
		if parent == t.top {
			return alone
		}
		t.folder = path.Join(filepath.Base(t.top), t.folder)
		t.top = parent
	}
	if t.rulesOf(t.folder).ignoredAs != "" {
		return alone
	}
	return t
}

// FindIgnored returns "" unless Git ignores a relative path with slashes. Otherwise it returns the outermost ignored
// folder above the path, with a final slash, or else the path itself.
func (t *Tree) FindIgnored(name string, isDir bool) string {
	fromTop := path.Join(t.folder, name)
	rules := t.rulesOf(path.Dir(fromTop)) // This also finds the ignore files that Git skips without a word.
	switch ignoredAs, isKnown := t.Listing.findIgnored(path.Clean(name)); {
	case isKnown:
		return ignoredAs
	case rules.ignoredAs != "":
		return strings.TrimPrefix(rules.ignoredAs, t.folder+"/") + "/"
	case rules.ignores(fromTop, isDir):
		return name
	}
	return ""
}

func (r folderRules) ignores(name string, isDir bool) bool {
	for _, file := range slices.Backward(r.files) {
		if i := file.patterns.lastMatch(bytesToRunes(strings.TrimPrefix(name, file.dir+"/")), isDir); i >= 0 {
			return !file.patterns[i].isNegated
		}
	}
	return false
}

func (t *Tree) rulesOf(dir string) folderRules {
	rules, isKnown := t.folders[dir]
	if isKnown {
		return rules
	}
	if dir != "." {
		rules = t.rulesOf(path.Dir(dir))
		if rules.ignoredAs == "" && rules.ignores(dir, true) {
			rules.ignoredAs = dir
		}
	}
	if rules.ignoredAs == "" {
		onDisk := filepath.Join(t.top, dir)
		if isRepository(onDisk) { // The rules of a repository do not apply inside its submodules.
			rules.files = t.appendFile(nil, dir, findExcludeFile(onDisk))
		}
		rules.files = t.appendFile(rules.files, dir, filepath.Join(onDisk, ".gitignore"))
	}
	t.folders[dir] = rules
	return rules
}

// appendFile reads an ignore file whose patterns are relative to dir. It does not modify files.
func (t *Tree) appendFile(files []ignoreFile, dir, file string) []ignoreFile {
	text, err := readFile(file)
	t.Err = cmp.Or(t.Err, err)
	patterns, warnings := parseFile(file, text)
	t.Warnings = append(t.Warnings, warnings...)
	if len(patterns) == 0 {
		return files
	}
	if t.ignoresCase {
		patterns = patterns.IgnoringCase()
	}
	return append(slices.Clip(files), ignoreFile{dir: dir, patterns: patterns})
}
