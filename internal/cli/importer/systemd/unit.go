package systemd

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// unit is a systemd unit with its drop-ins.
type unit struct {
	path     string
	name     string         // for example web@blue.service
	settings draft.Settings // nil if the unit is empty or masked
	manager  draft.Owner    // the user whose systemd runs the unit

	graph   *graph         // set for imported units once all files are read
	service *service       // set for a service once it is translated
	program *draft.Program // the program of service
}

func (u *unit) isTemplate() bool { return strings.HasSuffix(u.stem(), "@") }
func (u *unit) kind() string     { return filepath.Ext(u.name) }
func (u *unit) stem() string     { return strings.TrimSuffix(u.name, u.kind()) }

// section returns the settings in the named sections of the unit.
func (u *unit) section(names ...string) draft.Settings {
	elsewhere := func(s *draft.Setting) bool { return !slices.Contains(names, s.Section) }
	return slices.DeleteFunc(slices.Clone(u.settings), elsewhere)
}

// listedUnits returns the unit names that the given keys of a section list.
func (u *unit) listedUnits(section string, keys ...string) (names []string) {
	for _, s := range u.section(section).Named(keys...) {
		// An empty value resets a list in [Install], but not a dependency list in [Unit].
		if s.Value == "" && section == "Install" {
			names = nil
		}
		names = append(names, u.words(s)...)
	}
	return names
}

// triggered returns the name of the service that a timer, a socket or a path unit starts.
func (u *unit) triggered() string {
	s := u.section("Timer", "Socket", "Path").Last("Unit", "Service")
	s.Keep("it names the program")
	return u.expand(s.Or(u.stem()+".service"), s)
}

// UnitOf returns path if it is a unit file, the path of the unit if it is a drop-in, and "" otherwise.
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

// dropIns returns the drop-in files of a unit, sorted by name. If two have the same name, the more specific one
// wins.
func dropIns(path string) (files []string) {
	name := filepath.Base(path)
	kind := filepath.Ext(path)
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

// aliasTarget returns the target of path if path is a link to a unit with a different name, and "" otherwise.
func aliasTarget(path string) string {
	target, err := filepath.EvalSymlinks(path)
	if err != nil || filepath.Ext(target) != filepath.Ext(path) ||
		templateOf(filepath.Base(target)) == templateOf(filepath.Base(path)) {
		return ""
	}
	return target
}

// isMasked reports whether a unit file is empty or a link to /dev/null. systemd then ignores its drop-ins too.
func isMasked(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode().IsRegular() && info.Size() == 0 || isSameFile(file, os.DevNull)
}

// loadUnit adds a unit to the import, unless it is there already.
func (t *Units) loadUnit(path string) (*unit, error) {
	path = cmp.Or(aliasTarget(path), path)
	if folder := filepath.Dir(draft.Absolute(path)); isLinkFolder(folder) {
		if beside := filepath.Join(folder, "..", filepath.Base(path)); findUnitFile(beside) != "" {
			path = beside
		}
	}
	key := cmp.Or(findUnitFile(path), path)
	if real, err := filepath.EvalSymlinks(key); err == nil {
		key = real
	}
	key = draft.Absolute(key) + " " + filepath.Base(path)
	if known := t.unitAt[key]; known != nil {
		return known, nil
	}
	u, err := readUnit(path)
	if err != nil {
		return nil, err
	}
	t.unitAt[key] = u
	t.units = append(t.units, u)
	t.Settings = append(t.Settings, u.settings...)
	return u, nil
}

// readUnit reads a unit with its drop-ins.
func readUnit(path string) (*unit, error) {
	u := &unit{path: path, name: filepath.Base(path)}
	u.manager = u.findManager()
	main := cmp.Or(findUnitFile(path), path)
	if isMasked(main) {
		return u, nil
	}
	for _, file := range append([]string{main}, dropIns(path)...) {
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
	return u, nil
}

// parseUnit follows systemd.syntax(7). Like systemd, it goes on after a line that it does not understand.
func parseUnit(f draft.Source) (all draft.Settings, err error) {
	section := ""
	// open is the setting that continues on the next line, because its last line ended with a backslash.
	var open *draft.Setting
	for i, line := range append(slices.Clone(f.Lines), "") {
		line = strings.TrimSpace(line)
		if strings.IndexAny(line, "#;") == 0 || line == "" && open == nil {
			continue
		}
		if open == nil {
			open = &draft.Setting{File: f.Path, Line: i + 1, Section: section}
		}
		if backslashes := len(line) - len(strings.TrimRight(line, `\`)); backslashes%2 == 1 {
			open.Value += line[:len(line)-1] + " "
			continue
		}
		s := open
		text := strings.TrimSpace(open.Value + line)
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
			// The value is hidden, because it is a secret.
			s.Value = draft.Nested
		}
		if !assigns {
			s.Section = ""
			s.LeaveOut("the line has no =, so systemd ignores it too. Correct or remove it")
		}
		all = append(all, s)
	}
	return all, nil
}
