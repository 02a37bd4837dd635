package plugins

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
)

// Matches reports whether a file is a configuration of Supervisor.
func Matches(f draft.Source) bool {
	return slices.ContainsFunc(f.Lines, func(line string) bool {
		return draft.Among(strings.TrimSpace(line), "[supervisord]* [program:* [eventlistener:* [fcgi-program:*")
	})
}

// supervisorConf edits a Supervisor configuration file. Lines that are unrelated to plugins are left unchanged.
type supervisorConf struct {
	t       *draft.Translation
	written *ini.Written
	own     *ini.Document // the file being edited
	all     *ini.Document // the file together with its includes
	removed map[int]bool  // zero-based numbers of the removed lines
	before  map[int]string
	added   map[string][]*draft.Option // by section
}

// Translate adds a copy of the file in which options replace the plugins.
func Translate(t *draft.Translation, f draft.Source) (err error) {
	c := &supervisorConf{t: t, removed: map[int]bool{}, before: map[int]string{}, added: map[string][]*draft.Option{}}
	c.own, err = ini.Parse(f.Path, f.Text())
	if err != nil {
		if syntax, ok := errors.AsType[*ini.SyntaxError](err); ok {
			return fmt.Errorf("%s:%d: the line is not an option in a section. Correct it", f.Path, syntax.Lines[0].Line)
		}
		return err
	}
	c.written, err = ini.ReadWritten([]byte(f.Text()))
	if err != nil {
		return err
	}
	c.all = c.own
	if c.own.Has("include") {
		c.all, err = ini.Load(f.Path, ini.EnvVars(os.Environ()))
		if err != nil {
			return fmt.Errorf("%s: %w", c.own.Header("include"), err)
		}
	}
	for _, section := range c.own.Sections() {
		c.translateStartup(section)
	}
	for _, section := range c.own.Sections() {
		switch kind, name, _ := strings.Cut(section, ":"); kind {
		case "eventlistener", "program":
			c.translateListener(section)
		case "rpcinterface", "ctlplugin":
			c.noteExtension(section, name)
		}
	}
	t.Edited = append(t.Edited, c.render())
	return nil
}

// takeOption moves an option from the file to the report. It returns nil if the section does not have it.
func (c *supervisorConf) takeOption(section, key string) *draft.Setting {
	v, ok := c.own.Lookup(section, key)
	if !ok {
		return nil
	}
	c.remove(section, key)
	s := &draft.Setting{File: v.Pos.File, Line: v.Pos.Line, Name: key, Value: v.Text, InPlace: true}
	c.t.Settings = append(c.t.Settings, s)
	return s
}

// sectionSetting adds a whole section to the report.
func (c *supervisorConf) sectionSetting(section, name string) *draft.Setting {
	at := c.own.Header(section)
	s := &draft.Setting{File: at.File, Line: at.Line, Name: name, Value: "[" + section + "]", InPlace: true}
	c.t.Settings = append(c.t.Settings, s)
	return s
}

// remove takes the lines of some options out of a section, or all its lines if no option is named.
func (c *supervisorConf) remove(section string, keys ...string) {
	for _, span := range c.written.Sections {
		for i := span.From; i < span.To && span.Name == section; i++ {
			c.removed[i] = c.removed[i] || keys == nil || slices.Contains(keys, c.written.Lines[i].Key)
		}
	}
}

// add appends an option to a section. The value is not escaped, so that its %(name)s expansions keep working.
func (c *supervisorConf) add(section, key, value string, from *draft.Setting) {
	c.remove(section, key)
	c.added[section] = append(c.added[section], &draft.Option{Key: key, Value: value, From: draft.Settings{from}})
	from.Keep("%s in [%s]", key, section)
}

func (c *supervisorConf) has(section, key string) bool {
	_, _, given := config.Lookup(c.all, section, key)
	return given || slices.ContainsFunc(c.added[section], func(o *draft.Option) bool { return o.Key == key })
}

// indent indents text like the last option or header up to the given line. If the new lines were indented less,
// the parser would treat the following lines as their continuation.
func (c *supervisorConf) indent(at int, text string) (indented string) {
	for at > 0 && !c.written.Lines[at].Header && (c.written.Lines[at].Key == "" || c.written.Lines[at].Continues) {
		at--
	}
	code := c.written.Lines[at].Code
	for line := range strings.Lines(text) {
		indented += code[:len(code)-len(strings.TrimLeft(code, " \t"))] + line
	}
	return indented
}

func (c *supervisorConf) render() string {
	for _, span := range slices.Backward(c.written.Sections) {
		text, noted := "", map[*draft.Setting]bool{}
		for _, o := range c.added[span.Name] {
			if s := o.From[0]; !noted[s] {
				noted[s], text = true, text+s.Note()
			}
			text += c.indent(span.To-1, o.Key+"="+o.Value+"\n")
		}
		c.before[span.To] = text + c.before[span.To]
		delete(c.added, span.Name)
	}
	var b strings.Builder
	for i, line := range c.written.Lines {
		b.WriteString(c.before[i])
		if !c.removed[i] {
			b.WriteString(line.Code + line.Comment + "\n")
		}
	}
	return b.String() + c.before[len(c.written.Lines)]
}

// translateStartup replaces the options of supervisord-dependent-startup in a program.
func (c *supervisorConf) translateStartup(section string) {
	enabled := c.takeOption(section, "dependent_startup")
	wait := c.takeOption(section, "dependent_startup_wait_for")
	c.takeOption(section, "dependent_startup_inherit_priority").Keep("dependencies take precedence over priority")
	if !enabled.IsTrue() {
		draft.Settings{enabled, wait}.Judge(draft.Same, "the plugin does not start this program")
		return
	}
	c.add(section, "autostart", "true", enabled)
	var needs []string
	if given, ok := c.own.Lookup(section, "depends_on"); ok {
		needs = append(needs, given.Text)
	}
	for item := range strings.FieldsSeq(wait.Or("")) {
		name, states, _ := strings.Cut(item, ":")
		target := "program:" + name
		states = strings.ToLower(states)
		switch {
		case !c.all.Has(target) && c.all.Has("supervisord"):
			wait.LeaveOut("there is no program %s. Correct the name, and add it to depends_on", name)
			continue
		case states == "exited":
			wait.Differ("%s must end with one of its exitcodes", name)
			if c.own.Has(target) && !c.has(target, "startsecs") {
				c.add(target, "startsecs", "0", enabled)
			}
			name += "(exited)"
		case states != "" && states != "running":
			wait.Differ("the program waits until %s is RUNNING, and for no other state", name)
		}
		needs = append(needs, name)
	}
	wait.Keep("depends_on")
	if needs != nil && wait != nil {
		c.add(section, "depends_on", strings.Join(needs, ", "), wait)
	} else if wait != nil {
		c.before[wait.Line-1] += wait.Note()
	}
}

// noteExtension removes a section that loads Python code, if the daemon knows what replaces it.
func (c *supervisorConf) noteExtension(section, name string) {
	for _, plugin := range config.Plugins {
		if strings.Contains(name, plugin.Name) {
			s := c.sectionSetting(section, name)
			s.LeaveOut("the daemon loads no plugins; %s", plugin.Instead)
			c.remove(section)
			c.before[s.Line-1] += s.Note()
			return
		}
	}
}

// programs returns the sections of the programs that a plugin means by NAME, GROUP:NAME, GROUP:* or *.
func (c *supervisorConf) programs(pattern string) (sections []string, err error) {
	groupOf := map[string]string{}
	for _, section := range c.all.Sections() {
		if group, ok := strings.CutPrefix(section, "group:"); ok {
			members, _ := c.all.Lookup(section, "programs")
			for _, member := range ini.List(members.Text) {
				groupOf[member] = group
			}
		}
	}
	for _, section := range c.all.Sections() {
		kind, name, _ := strings.Cut(section, ":")
		group := cmp.Or(groupOf[name], name)
		names := []string{"*", name, group + ":" + name, group + ":*"}
		if !draft.Among(kind, "program fcgi-program") || !slices.Contains(names, pattern) {
			continue
		}
		if !c.own.Has(section) {
			return nil, fmt.Errorf("[%s] is in %s", section, c.all.Header(section).File)
		}
		sections = append(sections, section)
	}
	if sections == nil {
		return nil, fmt.Errorf("this file has no program %s", pattern)
	}
	return sections, nil
}
