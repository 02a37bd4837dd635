package systemd

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cmd/importer/draft"
)

// unitFolders are where systemd looks for system units, the strongest first.
const unitFolders = "/etc/systemd/system /run/systemd/system /usr/local/lib/systemd/system /usr/lib/systemd/system " +
	"/lib/systemd/system"

// unit is a systemd unit with its drop-ins.
type unit struct {
	path     string
	name     string // web@blue.service
	settings draft.Settings
	program  *draft.Program // of a service, once it is translated
}

func (u *unit) kind() string { return filepath.Ext(u.name) }
func (u *unit) stem() string { return strings.TrimSuffix(u.name, u.kind()) }

// section returns the settings of some sections.
func (u *unit) section(names ...string) draft.Settings {
	elsewhere := func(s *draft.Setting) bool { return !slices.Contains(names, s.Section) }
	return slices.DeleteFunc(slices.Clone(u.settings), elsewhere)
}

// UnitOf returns the path of the unit that a file is, or is a drop-in of. It is "" for other files.
func UnitOf(path string) string {
	if filepath.Ext(path) == ".conf" {
		folder := filepath.Dir(path)
		if folder == "." {
			folder = draft.Absolute(folder)
		}
		path = strings.TrimSuffix(folder, ".d")
	}
	if !draft.Among(filepath.Ext(path), ".service .timer .socket") {
		return ""
	}
	return path
}

// searchFolders returns the folders with the parts of a unit. An installed unit can have parts in all of systemd's.
func searchFolders(path string) []string {
	if draft.Among(filepath.Dir(draft.Absolute(path)), unitFolders) {
		return strings.Fields(unitFolders)
	}
	return []string{filepath.Dir(path)}
}

// templateOf returns web@.service for web@blue.service, and other names as they are.
func templateOf(name string) string {
	if prefix, _, found := strings.Cut(name, "@"); found {
		return prefix + "@" + filepath.Ext(name)
	}
	return name
}

// findUnitFile returns the file with the text of a unit, which can be a template. It is "" if there is none.
func findUnitFile(path string) string {
	candidates := []string{path}
	for _, name := range []string{filepath.Base(path), templateOf(filepath.Base(path))} {
		for _, folder := range searchFolders(path) {
			candidates = append(candidates, filepath.Join(folder, name))
		}
	}
	for _, file := range candidates {
		if _, err := os.Stat(file); err == nil {
			return file
		}
	}
	return ""
}

// dropIns returns the drop-ins of a unit in the order of their names. Of two with one name, the more specific counts.
func dropIns(path string) (files []string) {
	name, kind := filepath.Base(path), filepath.Ext(path)
	owners := []string{name, templateOf(name)}
	for i := len(name) - 1; i > 0; i-- {
		if name[i] == '-' {
			owners = append(owners, name[:i+1]+kind)
		}
	}
	found := map[string]string{}
	for _, owner := range append(owners, kind[1:]) {
		for _, folder := range searchFolders(path) {
			entries, _ := os.ReadDir(filepath.Join(folder, owner+".d"))
			for _, entry := range entries {
				if found[entry.Name()] == "" && filepath.Ext(entry.Name()) == ".conf" {
					found[entry.Name()] = filepath.Join(folder, owner+".d", entry.Name())
				}
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		files = append(files, found[name])
	}
	return files
}

// loadUnit reads a unit once. A link with another name is an alias, so it stands for its target.
func (t *Units) loadUnit(path string) (*unit, error) {
	if target, err := filepath.EvalSymlinks(path); err == nil && filepath.Ext(target) == filepath.Ext(path) &&
		templateOf(filepath.Base(target)) != templateOf(filepath.Base(path)) {
		path = target
	}
	file := findUnitFile(path)
	if file == "" {
		file = path
	}
	u := &unit{path: path, name: filepath.Base(path)}
	key := file
	if real, err := filepath.EvalSymlinks(file); err == nil {
		key = real
	}
	key = draft.Absolute(key) + " " + u.name
	if known := t.unitAt[key]; known != nil {
		return known, nil
	}
	for _, file := range append([]string{file}, dropIns(path)...) {
		f, err := draft.ReadSource(file)
		if err != nil {
			return nil, err
		}
		more, err := parseUnit(f)
		if err != nil {
			return nil, err
		}
		u.settings = append(u.settings, more...)
	}
	t.unitAt[key] = u
	t.units = append(t.units, u)
	t.Settings = append(t.Settings, u.settings...)
	return u, nil
}

// parseUnit follows systemd.syntax(7). Like systemd, it goes on after a line that it does not understand.
func parseUnit(f draft.Source) (all draft.Settings, err error) {
	section := ""
	var open *draft.Setting // its last line has ended with a backslash
	for i, line := range append(slices.Clone(f.Lines), "") {
		if line = strings.TrimSpace(line); strings.IndexAny(line, "#;") == 0 || line == "" && open == nil {
			continue
		}
		if open == nil {
			open = &draft.Setting{File: f.Path, Line: i + 1, Section: section}
		}
		if backslashes := len(line) - len(strings.TrimRight(line, `\`)); backslashes%2 == 1 {
			open.Value += line[:len(line)-1] + " "
			continue
		}
		s, text := open, strings.TrimSpace(open.Value+line)
		open = nil
		if strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") {
			section = text[1 : len(text)-1]
			continue
		}
		if section == "" || strings.HasPrefix(text, "[") {
			return nil, s.Errorf("a section such as [Service] is expected here. Correct the line")
		}
		name, value, assigns := strings.Cut(text, "=")
		s.Name, s.Value = strings.TrimSpace(name), strings.TrimSpace(value)
		if draft.Among(s.Name, "SetCredential*") {
			s.Value = draft.Nested // a secret
		}
		if !assigns {
			s.Section = ""
			s.LeaveOut("the line has no =, so systemd ignores it too. Correct or remove it")
		}
		all = append(all, s)
	}
	return all, nil
}
