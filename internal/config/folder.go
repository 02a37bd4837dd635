package config

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// LoadFolder reads an app or a configuration set for nodes that are not known. It returns one Variant for each value
// of the nodes options, so that every section is in some variant. Users, groups and variables that this machine lacks
// cause only warnings, because the nodes may have them. The error says why the folder is neither an app nor a set.
//
// An app cannot use the environment variables in withheld.
func LoadFolder(dir string, withheld ...string) ([]Variant, error) {
	text, err := readAppFileIn(dir)
	load := func(l *loader, admits ini.Filter) Variant { return l.loadAppOffline(text, admits) }
	if errors.Is(err, fs.ErrNotExist) {
		err = checkSetFolder(dir)
		load = func(l *loader, admits ini.Filter) Variant { return l.loadSetOffline(dir, admits) }
	}
	if err != nil {
		return nil, err
	}
	var variants []Variant
	selectors := []string{""}
	for i := 0; i < len(selectors); i++ {
		l, err := newLoader(filepath.Join(dir, AppFile), Flags{})
		if err != nil {
			return nil, err
		}
		l.isOffline = true
		l.withheld = withheld
		l.skipsLogFolders = true
		variants = append(variants, load(l, func(section string, nodes ini.Value) bool {
			if kind := SectionKind(section); kind == appKind || !slices.Contains(setKinds, kind) {
				return true
			}
			if !slices.Contains(selectors, nodes.Text) {
				selectors = append(selectors, nodes.Text)
			}
			return nodes.Text == selectors[i]
		}))
	}
	return variants, nil
}

// Variant is what one kind of node would read from the folder of an app or a set.
type Variant struct {
	// App is nil for a set, and if the [app:x] section has errors.
	App                *App
	Groups             []Group
	Templates          []Template
	Problems, Warnings []Problem
	// Document is nil if a file could not be parsed.
	Document *ini.Document
}

// readAppFileIn reads just enough of a folder's AppFile to tell whether it is too large.
func readAppFileIn(dir string) ([]byte, error) {
	path := filepath.Join(dir, AppFile)
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, MaxAppFileBytes+1))
}

func checkSetFolder(dir string) error {
	paths, err := Set{Dir: dir}.Files("")
	if err != nil {
		return err
	}
	var size int64
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		if !info.Mode().IsRegular() {
			return fmt.Errorf("%s is not a regular file", path)
		}
		size += info.Size()
	}
	if size > MaxSetBytes || len(paths) > maxSetFiles {
		return ErrSetTooLarge
	}
	if !slices.ContainsFunc(paths, func(path string) bool { return filepath.Ext(path) != TemplateEnding }) {
		return fmt.Errorf("%s is neither an app, which has %s, nor a set, which has files *.conf, *.ini or *.xml",
			dir, AppFile)
	}
	return nil
}

func (l *loader) loadAppOffline(text []byte, admits ini.Filter) Variant {
	l.doc = ini.FromMap(nil, ini.Position{})
	file := SavedApp{AppSource: AppSource{Version: 1, Dir: l.here, DefaultPath: l.here}, Text: text}
	a := l.newAppLoader(file, l.path, l.withheld)
	if a.problems == nil {
		a.assumeHost()
		a.read(new(Config), admits)
		l.checkApps(new(Config), []*appLoader{a})
	}
	v := Variant{
		Groups:    a.result.Groups,
		Templates: a.result.Templates,
		Problems:  a.problems,
		Warnings:  append(a.warnings, l.warnings...),
		Document:  a.doc,
	}
	if a.result.Apps != nil {
		v.App = &a.result.Apps[0]
	}
	return v
}

func (l *loader) loadSetOffline(dir string, admits ini.Filter) Variant {
	l.doc = ini.FromMap(nil, ini.Position{})
	absent := map[string]bool{}
	err := l.addSet(&Set{Name: filepath.Base(l.here), Dir: l.here, IsNew: true}, func(section string, nodes ini.Value) bool {
		if admits(section, nodes) {
			return true
		}
		absent[ProgramOf(section)] = true
		l.limits = append(l.limits, NodeSelector{Pos: nodes.Pos, Section: section, Value: nodes.Text})
		return false
	})
	if err != nil {
		return Variant{Problems: fileProblems(dir, err)}
	}
	l.trimGroups(absent)
	l.assumeHost()
	v := Variant{Document: l.doc}
	v.Groups, _ = l.readGroups(nil)
	v.Templates = l.readTemplates()
	l.readNotifySections()
	l.warnAboutReplacedOptions()
	l.warnAboutUnknown()
	v.Problems, v.Warnings = l.problems, l.warnings
	return v
}

// assumeHost replaces the users and groups that this machine lacks with a number, and warns about them. It also checks
// the nodes options.
func (l *loader) assumeHost() {
	const nobody = "65534"
	for _, section := range l.doc.Sections() {
		for _, key := range l.doc.Keys(section) {
			v, _ := l.doc.Lookup(section, key)
			var err error
			switch {
			case strings.Contains(v.Text, "%"):
			case key == ini.NodesKey:
				l.parseNodesOption(section, v)
			case v.Text == "" || !IsOption(section, key):
			case key == "user":
				_, err = ini.UID(v.Text)
			case key == "log_owner" || key == "socket_owner":
				_, _, err = ini.Owner(v.Text)
			case key == "groups":
				_, err = parseGroups(v.Text)
			}
			if err != nil {
				l.warn(Problem{Text: ini.Repr(v.Text) + missingHereText}.at(v.Pos, section, key))
				l.doc.Set(section, key, ini.Value{Text: nobody, Pos: v.Pos})
			}
		}
	}
}

const missingHereText = " does not exist on this machine: make sure that the nodes have it"
