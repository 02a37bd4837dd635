package ini

import (
	"slices"
	"strings"

	"gopkg.in/ini.v1"
)

// defaultSection is the section whose options show through in all others.
const defaultSection = "DEFAULT"

// Document is what one configuration file and those it includes say. Later files add to the sections of earlier ones and
// replace their options.
type Document struct {
	file     *ini.File // read with Key.Value() only: its other readers expand by themselves and can loop
	names    []string  // of the sections, in the order of their first headers
	headers  map[string]Position
	places   map[place]Position
	keys     map[string]bool           // that any section has or had
	here     []place                   // options with %(here)s that expandHere has not seen
	defaults []string                  // options of [DEFAULT] with %(here)s, which expandHere gives to each section
	given    int                       // sections that have them
	only     func(section string) bool // what is kept; nil for everything
	admits   Filter                    // nil for every section
	Included []string                  // files read because of [include], in order
	Skipped  []Skipped                 // include patterns without a file, files that could not be read
	Replaced []Replaced                // options that are given more than once
}

// Replaced is an option that a later line gives again.
type Replaced struct {
	Section, Key string
	Pos, By      Position
	Same         bool // both lines have the same value
}

type place struct{ section, key string }

// Skipped is something [include] names that was not read.
type Skipped struct {
	Path string   // the pattern or the file
	Pos  Position // of the files= option
	Err  error    // why the file could not be read; nil when the pattern matches no file
}

func newDocument() *Document {
	// No section name contains a NUL, so no section inherits from another one whose name is its prefix. addSection sees to it that
	// sections are unique; ini.v1 would compare each new name with all others.
	return &Document{
		file:    ini.Empty(ini.LoadOptions{ChildSectionDelimiter: "\x00", AllowNonUniqueSections: true}),
		headers: map[string]Position{},
		places:  map[place]Position{},
		keys:    map[string]bool{},
	}
}

// Parse reads one text; [include] is not followed. The name stands for the file in positions and errors. A text with bad lines
// gives a *SyntaxError.
func Parse(name, text string) (*Document, error) {
	d := newDocument()
	if err := d.add(name, text); err != nil {
		return nil, err
	}
	return d, nil
}

func (d *Document) add(name, text string) error {
	text, err := decode(name, text)
	if err != nil {
		return err
	}
	return lex(d, name, text)
}

func (d *Document) addSection(name string, pos Position) {
	if _, known := d.headers[name]; known {
		return
	}
	d.headers[name] = pos
	if name != defaultSection {
		d.names = append(d.names, name)
	}
	if _, err := d.file.NewSection(name); err != nil {
		panic(err) // only for an empty name, which is no header
	}
}

// keeps reports whether a section is wanted. [DEFAULT] always is.
func (d *Document) keeps(section string) bool {
	return d.only == nil || section == defaultSection || d.only(section)
}

func (d *Document) set(section, key, text string, pos Position) {
	if _, err := d.file.Section(section).NewKey(key, text); err != nil {
		panic(err) // only for an empty key, which is a bad line
	}
	d.places[place{section: section, key: key}], d.keys[key] = pos, true
}

// Mentions reports whether any section may have an option. Most options are in none, and this is the quickest way to know.
func (d *Document) Mentions(key string) bool { return d.keys[key] }

// Sections returns the names of the sections in the order of their first headers, without [DEFAULT].
func (d *Document) Sections() []string { return slices.Clone(d.names) }

// Has reports whether there is a section of that name. [DEFAULT] is none.
func (d *Document) Has(section string) bool {
	_, ok := d.headers[section]
	return ok && section != defaultSection
}

// Header returns the position of the first header of the section.
func (d *Document) Header(section string) Position { return d.headers[section] }

// Keys returns the options of the section itself, in the order of the file, with those of [DEFAULT] left out.
func (d *Document) Keys(section string) []string {
	if _, ok := d.headers[section]; !ok {
		return nil
	}
	return d.file.Section(section).KeyStrings()
}

// Lookup returns the value of an option, which may come from [DEFAULT].
func (d *Document) Lookup(section, key string) (Value, bool) {
	for _, name := range []string{section, defaultSection} {
		if pos, ok := d.places[place{section: name, key: key}]; ok && d.Has(section) {
			return Value{Text: d.file.Section(name).Key(key).Value(), Pos: pos}, true
		}
	}
	return Value{}, false
}

// Default returns the value of an option of [DEFAULT] itself.
func (d *Document) Default(key string) Value {
	pos, ok := d.places[place{section: defaultSection, key: key}]
	if !ok {
		return Value{}
	}
	return Value{Text: d.file.Section(defaultSection).Key(key).Value(), Pos: pos}
}

// With returns a copy of the document in which one option of an existing section has another value.
func (d *Document) With(section, key, text string) *Document {
	clone := d.Pack().Unpack()
	clone.set(section, key, text, d.headers[section])
	return clone
}

// formatHere is the directory of the file that a value is in.
const formatHere = "%(here)s"

// expandHere replaces %(here)s in all values that are known so far. Supervisor does it after each file it includes, with the
// directory of that file, and so gives %(here)s of a value the directory of its own file. An option of [DEFAULT] becomes one of
// each section in the course of it. Each value is looked at once, however many files there are.
func (d *Document) expandHere(here string) {
	expand := func(section string, v Value, key string) {
		d.set(section, key, strings.ReplaceAll(v.Text, formatHere, here), v.Pos)
	}
	for _, p := range d.here {
		if p.section == defaultSection {
			d.given = 0
			if !slices.Contains(d.defaults, p.key) {
				d.defaults = append(d.defaults, p.key)
			}
		} else if v, _ := d.Lookup(p.section, p.key); strings.Contains(v.Text, formatHere) {
			expand(p.section, v, p.key)
		}
	}
	d.here = nil
	for _, section := range d.names[d.given:] {
		for _, key := range d.defaults {
			if v, _ := d.Lookup(section, key); strings.Contains(v.Text, formatHere) {
				expand(section, v, key)
			}
		}
	}
	d.given = len(d.names)
}
