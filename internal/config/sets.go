package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// The endings of the files of a set.
const (
	ConfEnding     = ".conf"
	IniEnding      = ".ini" // counts like ConfEnding
	RulesEnding    = ".xml"
	TemplateEnding = ".tmpl"
)

// MaxSetBytes and maxSetFiles bound a set.
const MaxSetBytes, maxSetFiles = 10 << 20, 5000

// ErrSetTooLarge refuses a set beyond these bounds.
var ErrSetTooLarge = fmt.Errorf("a set has at most %d MB and %d files", MaxSetBytes>>20, maxSetFiles)

// CheckSet returns why files cannot be a set.
func CheckSet(files map[string][]byte) error {
	size, configures := 0, false
	for name, data := range files {
		if !IsSetFile(name) {
			return fmt.Errorf("%s cannot be in a set, which has files named *.conf, *.ini, *.xml and *.tmpl",
				ini.Repr(name))
		}
		size, configures = size+len(data), configures || filepath.Ext(name) != TemplateEnding
	}
	switch {
	case size > MaxSetBytes || len(files) > maxSetFiles:
		return ErrSetTooLarge
	case !configures:
		return errors.New("there is no file *.conf, *.ini or *.xml; to remove all programs of a set, apply an empty one")
	}
	return nil
}

// CheckName returns why a text cannot be the name of a set or a release. It becomes the name of a folder.
func CheckName(name string) error {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"
	if name == "" || len(name) > 64 || name[0] == '-' || strings.Trim(name, allowed) != "" {
		return fmt.Errorf("%s is no valid name: use up to 64 letters, digits, _ and -", ini.Repr(name))
	}
	return nil
}

// IsSetFile reports whether a file of that name belongs to a set.
func IsSetFile(name string) bool {
	return slices.Contains([]string{ConfEnding, IniEnding, RulesEnding, TemplateEnding}, filepath.Ext(name)) &&
		name[0] != '.' &&
		utf8.ValidString(name) && !strings.ContainsFunc(name, func(r rune) bool {
		return r == '/' || unicode.IsControl(r)
	})
}

// Set is a folder of files that supervisorctl apply has brought.
type Set struct{ Name, Dir string }

// Files returns the paths of the files with an ending, sorted.
func (s Set) Files(ending string) (paths []string, err error) {
	entries, err := os.ReadDir(s.Dir)
	for _, e := range entries {
		if IsSetFile(e.Name()) && strings.HasSuffix(e.Name(), ending) {
			paths = append(paths, filepath.Join(s.Dir, e.Name()))
		}
	}
	return paths, err
}

// ConfigFiles returns the paths of the files with sections, sorted.
func (s Set) ConfigFiles() ([]string, error) {
	paths, err := s.Files("")
	return slices.DeleteFunc(paths, func(path string) bool {
		return filepath.Ext(path) != ConfEnding && filepath.Ext(path) != IniEnding
	}), err
}

// setKinds are the kinds of sections that a set may have.
var setKinds = []string{"program", "fcgi-program", "eventlistener", "group", ProgramDefault, "template", "notify"}

// addSet adds the sections of a set to the document.
func (l *loader) addSet(set Set, admits ini.Filter) error {
	paths, err := set.ConfigFiles()
	if err != nil {
		l.warn(Problem{Text: fmt.Sprintf("the set %s is left out: %v; apply it again", set.Name, err)})
		return nil
	}
	doc, err := ini.Loader{Admits: admits}.LoadFiles(paths)
	if err != nil {
		return err
	}
	sections := doc.Sections()
	if doc.Header("DEFAULT") != (ini.Position{}) {
		sections = append(sections, "DEFAULT")
	}
	for _, section := range sections {
		refuse := func(text string) { l.fail(Problem{Pos: doc.Header(section), Section: section, Text: text}) }
		switch kind := SectionKind(section); {
		case !slices.Contains(setKinds, kind):
			refuse("a set cannot have this section: it may have " + strings.Join(setKinds, ", "))
		case section == ProgramDefault:
		case l.doc.Has(section):
			refuse(fmt.Sprintf("%s has this section too: remove one of the two", l.doc.Header(section)))
		default:
			l.doc.Copy(doc, section)
			l.completeSection(set, doc, section)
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
	l.doc.Replaced = append(l.doc.Replaced, doc.Replaced...)
	return nil
}

// completeSection gives a section what it takes from the rest of its set: the defaults of a program, and the source of a template.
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
			case !IsOption(ProgramDefault, key) || key == ini.NodesKey:
			case !given:
				l.doc.Set(section, key, common)
			case key == "environment":
				own.Text = strings.Trim(strings.TrimRight(common.Text, ", \n")+","+own.Text, ",")
				l.doc.Set(section, key, own)
			}
		}
	}
}
