package config

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// contextKey is the option of [app:x] that only the client reads.
const contextKey = "context"

// AppLayer is an app file, or an overlay that overrides options of the layers before it.
type AppLayer struct {
	Path string // Path is used only in messages.
	Text []byte
}

// MergedApp is the app file that a client sends to the daemon.
type MergedApp struct {
	AppHeader
	// Text is the merged file. The option "context" is commented out, because it concerns only the client.
	Text []byte
	// Context is the option context, or the zero Value.
	Context ini.Value
	// ExcludePos is the position of the option exclude, whose patterns the client parses.
	ExcludePos ini.Position
	// Origins has the source of each line of Text. It is nil if there is only one layer.
	Origins []ini.Position
	// Notes describes what a renamed app has not inherited, and Warnings what it may still share with the other app.
	Notes, Warnings []Problem
}

// MergeAppLayers combines one or more layers into an app file, and checks it as ReadAppHeader does.
func MergeAppLayers(layers []AppLayer) (MergedApp, error) {
	if len(layers) == 1 {
		return completeMergedApp(MergedApp{Text: layers[0].Text}, layers[0].Path)
	}
	var m appMerger
	for _, layer := range layers {
		sections, problems := splitLayer(layer)
		if problems == nil {
			problems = m.addLayer(sections)
		}
		if problems != nil {
			return MergedApp{}, &Error{Problems: problems}
		}
	}
	if problems := m.isolate(); problems != nil {
		return MergedApp{}, &Error{Problems: problems}
	}
	m.render()
	return completeMergedApp(m.result, layers[0].Path)
}

// completeMergedApp sets the fields that derive from Text.
func completeMergedApp(app MergedApp, path string) (MergedApp, error) {
	l := &loader{path: path}
	l.reset()
	app.AppHeader = l.parseAppFile(app.Text, ini.Parse)
	if l.problems != nil {
		return MergedApp{}, &Error{Problems: app.relocateProblems(l.problems)}
	}
	app.ExcludeWarnings = app.relocateProblems(FindDoubtfulExcludes(l.doc, app.Name))
	app.ExcludePos = app.Relocate(l.app().optionPos("exclude"))
	context, hasContext := l.app().lookup(contextKey)
	if !hasContext {
		return app, nil
	}
	app.Context = ini.Value{Text: context.Text, Pos: app.Relocate(context.Pos)}
	var err error
	app.Text, err = commentOutContext(app.Text)
	return app, err
}

// Relocate converts a position in Text to the position in the layer from which the line comes.
func (a *MergedApp) Relocate(pos ini.Position) ini.Position {
	if pos.Line < 1 || pos.Line > len(a.Origins) {
		return pos
	}
	return a.Origins[pos.Line-1]
}

func (a *MergedApp) relocateProblems(problems []Problem) []Problem {
	for i := range problems {
		problems[i].Pos = a.Relocate(problems[i].Pos)
	}
	return problems
}

// commentOutContext turns the option context into a comment, so that all lines keep their numbers.
func commentOutContext(text []byte) (result []byte, err error) {
	file, err := ini.ReadWritten(text)
	if err != nil {
		return nil, err
	}
	for _, span := range file.Sections {
		for i := span.From; i < span.To; i++ {
			if line := &file.Lines[i]; SectionKind(span.Name) == appKind && line.Key == contextKey {
				line.Code = "; " + line.Code
			}
		}
	}
	for _, line := range file.Lines {
		result = append(result, line.Code+line.Comment+"\n"...)
	}
	return result, nil
}

// ReadAppContext returns the name of the app and the option context in an app file or an overlay. It skips invalid
// lines, so that a mistake elsewhere in the file does not send a command to another cluster.
func ReadAppContext(layer AppLayer) (app string, context ini.Value) {
	file, err := ini.ReadWritten(layer.Text)
	if err != nil {
		return "", context
	}
	for _, span := range file.Sections {
		if SectionKind(span.Name) != appKind {
			continue
		}
		app = sectionName(span.Name)
		for _, o := range readLayerSection(layer.Path, file, span).options {
			if o.key == contextKey {
				context = ini.Value{Text: o.value, Pos: o.pos}
			}
		}
	}
	return app, context
}

// layerSection is one header with its options. Unlike an ini.Document, it keeps duplicates, so that the
// validation of the merged file can still report them.
type layerSection struct {
	name    string
	pos     ini.Position
	options []*layerOption
	// isInherited is true if the section appears only in layers before the layer that renamed the app.
	isInherited bool
}

type layerOption struct {
	key, value string
	pos        ini.Position
	// lines holds the option as it is written, without indentation. The comments stay, because the lexer may end a
	// value at another place without them.
	lines []string
	// isInherited is true if the option comes from a layer before the layer that renamed the app.
	isInherited bool
}

func (o *layerOption) setValue(value string) {
	o.value = value
	o.lines = strings.Split(o.key+"="+value, "\n")
}

// splitLayer checks the syntax of a layer, and returns its sections.
func splitLayer(layer AppLayer) (sections []*layerSection, problems []Problem) {
	if len(layer.Text) > MaxAppFileBytes {
		text := fmt.Sprintf("the file is larger than %d MB: split the app", MaxAppFileBytes>>20)
		return nil, []Problem{{Pos: ini.Position{File: layer.Path}, Text: text}}
	}
	if _, err := ini.Parse(layer.Path, string(layer.Text)); err != nil {
		return nil, fileProblems(layer.Path, err)
	}
	file, err := ini.ReadWritten(layer.Text)
	if err != nil {
		return nil, fileProblems(layer.Path, err)
	}
	if len(file.Sections) == 0 { // A failed script may leave an empty overlay, which would deploy to production.
		const text = "the file has no section: add the options to override, or leave the file out"
		return nil, []Problem{{Pos: ini.Position{File: layer.Path}, Text: text}}
	}
	for _, span := range file.Sections {
		sections = append(sections, readLayerSection(layer.Path, file, span))
	}
	return sections, nil
}

func readLayerSection(path string, file *ini.Written, span ini.Span) *layerSection {
	s := &layerSection{name: span.Name, pos: ini.Position{File: path, Line: span.From + 1}}
	var o *layerOption
	for i := span.From + 1; i < span.To; i++ {
		switch line := file.Lines[i]; {
		case line.Key != "" && !line.Continues:
			value := strings.TrimSpace(line.Code[strings.IndexAny(line.Code, "=:")+1:])
			o = &layerOption{key: line.Key, value: value, pos: ini.Position{File: path, Line: i + 1}}
			s.options = append(s.options, o)
		case line.Key != "" && o != nil:
			o.value = strings.TrimSpace(o.value + "\n" + strings.TrimSpace(line.Code))
		default:
			continue
		}
		// The range includes the empty lines and the comments inside a value.
		for _, line := range file.Lines[o.pos.Line-1+len(o.lines) : i+1] {
			o.lines = append(o.lines, strings.TrimLeftFunc(line.Code+line.Comment, unicode.IsSpace))
		}
	}
	return s
}

// appMerger holds the sections of the layers that have been added so far.
type appMerger struct {
	sections []*layerSection
	// name is the name of the app. It is empty until a layer has an [app:x] section.
	name   string
	former formerApps
	result MergedApp
}

func (m *appMerger) addLayer(sections []*layerSection) []Problem {
	if i := slices.IndexFunc(sections, func(s *layerSection) bool { return SectionKind(s.name) == appKind }); i >= 0 {
		app, name := sections[i], sectionName(sections[i].name)
		if slices.Contains(m.former.names, name) {
			text := "an earlier file has renamed this app to " + m.name + ": put the file that renames the app last"
			return []Problem{{Pos: app.pos, Section: app.name, Text: text}}
		}
		if m.name != "" && m.name != name {
			m.rename(app)
		}
		m.name = name
	}
	earlier := map[string]*layerSection{}
	for _, old := range m.sections {
		earlier[old.name] = old
		for _, s := range sections {
			if s.name == old.name {
				old.isInherited = false
				old.options = slices.DeleteFunc(old.options, func(o *layerOption) bool { return s.has(o.key) })
			}
		}
	}
	for _, s := range sections {
		if old := earlier[s.name]; old != nil {
			old.options = append(old.options, s.options...)
			delete(earlier, s.name)
		} else {
			m.sections = append(m.sections, s)
		}
	}
	return nil
}

func (s *layerSection) has(key string) bool {
	return slices.ContainsFunc(s.options, func(o *layerOption) bool { return o.key == key })
}

// value returns the value of an option in the named section, or "".
func (m *appMerger) value(section, key string) (value string) {
	for _, s := range m.sections {
		for _, o := range s.options {
			if s.name == section && o.key == key {
				value = o.value
			}
		}
	}
	return value
}

// render sets the Text and the Origins of the result.
func (m *appMerger) render() {
	addLine := func(text string, origin ini.Position) {
		m.result.Text = append(m.result.Text, text+"\n"...)
		m.result.Origins = append(m.result.Origins, origin)
	}
	for i, s := range m.sections {
		if i > 0 {
			addLine("", s.pos)
		}
		addLine("["+s.name+"]", s.pos)
		for _, o := range s.options {
			addLine(o.lines[0], o.pos)
			for n, line := range o.lines[1:] {
				addLine("    "+line, ini.Position{File: o.pos.File, Line: o.pos.Line + n + 1})
			}
		}
	}
}
