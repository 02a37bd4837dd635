package config

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/textfile"
)

// These are the file name extensions that a configuration set may contain.
const (
	ConfEnding     = ".conf"
	IniEnding      = ".ini" // These files are treated like .conf files.
	RulesEnding    = ".xml"
	TemplateEnding = ".tmpl"
)

// MaxSetBytes and maxSetFiles limit the total size and the number of files of a configuration set.
const MaxSetBytes, maxSetFiles = 10 << 20, 5000

// ErrSetTooLarge is returned for a configuration set that has too many bytes or files.
var ErrSetTooLarge = fmt.Errorf("a set can have at most %d MB and %d files", MaxSetBytes>>20, maxSetFiles)

// CheckSet returns an error if the files, keyed by name, do not form a valid configuration set.
func CheckSet(files map[string][]byte) error {
	size, configures := 0, false
	for name, data := range files {
		if !IsSetFile(name) {
			return fmt.Errorf("%s cannot be in a set, which can contain only files named *.conf, *.ini, *.xml and *.tmpl",
				ini.Repr(name))
		}
		size += len(data)
		configures = configures || filepath.Ext(name) != TemplateEnding
	}
	switch {
	case size > MaxSetBytes || len(files) > maxSetFiles:
		return ErrSetTooLarge
	case !configures:
		return errors.New("there is no file *.conf, *.ini or *.xml; to remove all programs of a set, apply an empty file")
	}
	return nil
}

// CheckNewSet is like CheckSet, but also refuses configuration files and templates that are not text. Stored sets may
// have such files.
func CheckNewSet(files map[string][]byte) error {
	err := CheckSet(files)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err != nil {
			break
		}
		switch filepath.Ext(name) {
		case ConfEnding, IniEnding:
			err = ini.CheckText(name, string(files[name]))
		case TemplateEnding:
			_, err = textfile.Decode(name, string(files[name]))
		}
	}
	return err
}

// CheckName validates the name of a configuration set or a release. The name is used as a directory name.
func CheckName(name string) error {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"
	if name == "" || len(name) > 64 || name[0] == '-' || strings.Trim(name, allowed) != "" {
		return fmt.Errorf("%s is not a valid name: use up to 64 letters, digits, _ and -", ini.Repr(name))
	}
	return nil
}

// IsSetFile reports whether name is a valid file name in a configuration set.
func IsSetFile(name string) bool {
	isForbidden := func(r rune) bool { return r == '/' || unicode.IsControl(r) }
	return slices.Contains([]string{ConfEnding, IniEnding, RulesEnding, TemplateEnding}, filepath.Ext(name)) &&
		name[0] != '.' && utf8.ValidString(name) && !strings.ContainsFunc(name, isForbidden)
}

// Set is a configuration set: a named directory of configuration files that "supervisorctl apply" installed.
type Set struct {
	Name, Dir string
	// IsNew is true if no daemon has accepted these files yet.
	IsNew bool
	// IsDamaged is true if the directory does not hold the files that were applied. The set then has no files.
	IsDamaged bool
	// IsLeftOut is true in a Config that lacks the sections of the set, because its directory is damaged or missing.
	IsLeftOut bool
}

// Files returns the sorted paths of the set's files that have the given suffix.
func (s Set) Files(ending string) (paths []string, err error) {
	if s.IsDamaged {
		return nil, fmt.Errorf("its copy in %s is damaged", s.Dir)
	}
	entries, err := os.ReadDir(s.Dir)
	for _, e := range entries {
		if IsSetFile(e.Name()) && strings.HasSuffix(e.Name(), ending) {
			paths = append(paths, filepath.Join(s.Dir, e.Name()))
		}
	}
	return paths, err
}

// ConfigFiles returns the sorted paths of the set's .conf and .ini files.
func (s Set) ConfigFiles() ([]string, error) {
	paths, err := s.Files("")
	return slices.DeleteFunc(paths, func(path string) bool {
		return filepath.Ext(path) != ConfEnding && filepath.Ext(path) != IniEnding
	}), err
}

// DefinesGroup reports whether the set defines a group for any node. It reads the files of the set.
func (s Set) DefinesGroup(name string) (bool, error) {
	paths, err := s.ConfigFiles()
	if err != nil {
		return false, err
	}
	doc, err := ini.Loader{IsStored: true}.LoadFiles(paths)
	if err != nil {
		return false, err
	}
	var hasProgram, isMember bool
	for _, section := range doc.Sections() {
		hasProgram = hasProgram || ProgramOf(section) == name
		if SectionKind(section) == "group" {
			members, _ := doc.Lookup(section, "programs")
			isMember = isMember || slices.Contains(ini.List(members.Text), name)
		}
	}
	return doc.Has("group:"+name) || hasProgram && !isMember, nil
}

// setKinds lists the kinds of sections that a configuration set may contain.
var setKinds = []string{"program", "fcgi-program", "eventlistener", "group", ProgramDefault, "template", "notify"}

// isInLeftOutSet reports whether a file belongs to a set that the configuration leaves out.
func (c *Config) isInLeftOutSet(file string) bool {
	return slices.ContainsFunc(c.Sets, func(s Set) bool { return s.IsLeftOut && s.Dir == filepath.Dir(file) })
}

// addSet adds the sections of a configuration set to the loader's document, or marks the set as left out.
func (l *loader) addSet(set *Set, admits ini.Filter) error {
	paths, err := set.ConfigFiles()
	if err != nil {
		l.warn(Problem{Text: fmt.Sprintf("the set %s is left out: %v; unless another node has it, apply it again",
			set.Name, err)})
		set.IsLeftOut = true
		return nil
	}
	doc, err := ini.Loader{Admits: admits, IsStored: !l.isOffline}.LoadFiles(paths)
	if err != nil {
		return err
	}
	sections := doc.Sections()
	if doc.Header("DEFAULT") != (ini.Position{}) {
		sections = append(sections, "DEFAULT")
	}
	for _, section := range sections {
		reject := func(text string) { l.fail(Problem{Pos: doc.Header(section), Section: section, Text: text}) }
		switch kind := SectionKind(section); {
		case kind == appKind:
			reject(misplacedAppText)
		case !slices.Contains(setKinds, kind):
			reject("a set cannot have this section: it may have " + strings.Join(setKinds, ", "))
		case section == ProgramDefault:
		case l.doc.Has(section):
			reject(l.describeDuplicate(l.doc.Header(section)))
		default:
			l.doc.Copy(doc, section)
			l.completeSection(*set, doc, section)
		}
	}
	for _, key := range doc.Keys(ProgramDefault) {
		if v, _ := doc.Lookup(ProgramDefault, key); !IsOption(ProgramDefault, key) {
			l.warn(Problem{
				Pos:     v.Pos,
				Section: ProgramDefault,
				Key:     key,
				Kind:    ini.KindUnknownOption,
				Text:    "unknown option",
			})
		}
	}
	if v, _ := doc.Lookup(ProgramDefault, migrationKey); v.Text != "" {
		l.refuseUnlessStored(!set.IsNew, v.Pos, ProgramDefault, defaultMigrationText)
	}
	l.doc.Replaced = append(l.doc.Replaced, doc.Replaced...)
	return nil
}

// describeDuplicate returns the error message for a section of a set that another file also defines. first is the
// position of that other definition.
func (l *loader) describeDuplicate(first ini.Position) string {
	text := first.String() + " has this section too: remove one of the two"
	for _, set := range l.sets {
		if set.Dir == filepath.Dir(first.File) {
			return text + "; that file is a copy from the set " + set.Name + ": to change it, run apply --set " + set.Name
		}
	}
	return text
}

// completeSection resolves what a section takes from its configuration set. A program inherits the set's
// [program-default], and a template's source may name a file in the set.
func (l *loader) completeSection(set Set, doc *ini.Document, section string) {
	switch SectionKind(section) {
	case "template":
		v, _ := doc.Lookup(section, "source")
		path := filepath.Join(set.Dir, v.Text)
		if _, err := os.Stat(path); IsSetFile(v.Text) && !errors.Is(err, os.ErrNotExist) {
			l.doc.Set(section, "source", ini.Value{Text: strings.ReplaceAll(path, "%", "%%"), Pos: v.Pos})
		}
	case "program":
		for _, key := range doc.Keys(ProgramDefault) {
			common, _ := doc.Lookup(ProgramDefault, key)
			switch own, given := doc.Lookup(section, key); {
			case !IsOption(ProgramDefault, key) || key == ini.NodesKey || key == migrationKey:
			case !given:
				l.doc.Set(section, key, common)
			case key == "environment":
				own.Text = strings.Trim(strings.TrimRight(common.Text, ", \n")+","+own.Text, ",")
				l.doc.Set(section, key, own)
			}
		}
	}
}
