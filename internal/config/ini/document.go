package ini

import (
	"maps"
	"slices"
	"strings"

	"gopkg.in/ini.v1"
)

// defaultSection names the section whose options all other sections inherit.
const defaultSection = "DEFAULT"

// Document holds the sections and options of a configuration file and its included files. Later files add to
// the sections of earlier files and override their options.
type Document struct {
	// file stores the values. Read them only with Key.Value, because the other accessors do their own
	// expansion, which can loop forever.
	file *ini.File
	// names lists the sections in the order of their first headers.
	names     []string
	headers   map[string]Position
	positions map[optionID]Position
	// keys holds every option name that has ever been set in any section.
	keys map[string]bool
	// pendingHere lists the options with %(here)s that expandHere has not yet processed.
	pendingHere []optionID
	// defaultsWithHere lists the options of [DEFAULT] that contain %(here)s. expandHere copies them into each
	// section.
	defaultsWithHere []string
	// sectionsWithDefaults counts the leading entries of names that have received defaultsWithHere.
	sectionsWithDefaults int
	// only selects the sections to keep. Nil keeps all sections.
	only func(section string) bool
	// admits filters the sections that have a "nodes" option. Nil keeps all of them.
	admits Filter
	// isStored is true if the files are copies of the kind that ParseStored reads.
	isStored bool
	// Included lists the files that were read because of [include], in order.
	Included []string
	// Skipped lists the include patterns that matched no file, and the files that could not be read.
	Skipped []Skipped
	// Replaced lists the options that are set more than once.
	Replaced []Replaced
}

// Replaced describes an option at Pos that a later line, at By, overrides.
type Replaced struct {
	Section, Key string
	Pos, By      Position
	// Same is true if both lines have the same value.
	Same bool
}

type optionID struct{ section, key string }

// Skipped describes a pattern or file from [include] that was not read.
type Skipped struct {
	// Path is the pattern that matched nothing, or the unreadable file.
	Path string
	// Pos is the position of the "files" option.
	Pos Position
	// Err is the read error. It is nil if the pattern matched no file.
	Err error
}

func newDocument() *Document {
	// No section name contains NUL, so that delimiter disables the child sections of the ini.v1 library.
	// AllowNonUniqueSections skips its slow check for duplicates, which addSection performs instead.
	return &Document{
		file:      ini.Empty(ini.LoadOptions{ChildSectionDelimiter: "\x00", AllowNonUniqueSections: true}),
		headers:   map[string]Position{},
		positions: map[optionID]Position{},
		keys:      map[string]bool{},
	}
}

// Parse parses the text of one file without following [include]. name is the file name for positions and
// errors. Invalid lines result in a *SyntaxError.
func Parse(name, text string) (*Document, error) {
	d := newDocument()
	if err := d.add(name, text); err != nil {
		return nil, err
	}
	return d, nil
}

// FromMap returns a document with the given options of each section, all at the same position. No name may be empty.
func FromMap(sections map[string]map[string]string, pos Position) *Document {
	d := newDocument()
	for _, section := range slices.Sorted(maps.Keys(sections)) {
		d.addSection(section, pos)
		for _, key := range slices.Sorted(maps.Keys(sections[section])) {
			d.set(section, key, sections[section][key], pos)
		}
	}
	return d
}

func (d *Document) add(name, text string) error {
	text, err := decode(name, text, d.isStored)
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
		panic(err) // NewSection fails only for an empty name, which the lexer rejects.
	}
}

// keepsSection reports whether the document stores the section. [DEFAULT] is always stored.
func (d *Document) keepsSection(section string) bool {
	return d.only == nil || section == defaultSection || d.only(section)
}

func (d *Document) set(section, key, text string, pos Position) {
	if _, err := d.file.Section(section).NewKey(key, text); err != nil {
		panic(err) // NewKey fails only for an empty key, which the lexer rejects.
	}
	d.positions[optionID{section: section, key: key}] = pos
	d.keys[key] = true
}

// Mentions reports whether any section may contain the option. It is a fast check before Lookup, because most
// options are not set anywhere.
func (d *Document) Mentions(key string) bool { return d.keys[key] }

// Sections returns the names of the sections in the order of their first headers, without [DEFAULT].
func (d *Document) Sections() []string { return slices.Clone(d.names) }

// Has reports whether the section exists. It returns false for [DEFAULT].
func (d *Document) Has(section string) bool {
	_, ok := d.headers[section]
	return ok && section != defaultSection
}

// Header returns the position of the first header of the section.
func (d *Document) Header(section string) Position { return d.headers[section] }

// Keys returns the names of the section's own options in file order, without those inherited from [DEFAULT].
func (d *Document) Keys(section string) []string {
	if _, ok := d.headers[section]; !ok {
		return nil
	}
	return d.file.Section(section).KeyStrings()
}

// Lookup returns the value of an option, which may come from [DEFAULT].
func (d *Document) Lookup(section, key string) (Value, bool) {
	for _, name := range []string{section, defaultSection} {
		if pos, ok := d.positions[optionID{section: name, key: key}]; ok && d.Has(section) {
			return Value{Text: d.file.Section(name).Key(key).Value(), Pos: pos}, true
		}
	}
	return Value{}, false
}

// Default returns the value of an option in [DEFAULT], or the zero Value if it is not set.
func (d *Document) Default(key string) Value {
	pos, ok := d.positions[optionID{section: defaultSection, key: key}]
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

// formatHere is the placeholder for the directory of the file that contains the value.
const formatHere = "%(here)s"

// expandHere replaces %(here)s in all values read so far. Like Supervisor, the loader calls it after each
// included file, so the placeholder refers to the file that contains the value. If a section inherits a value
// with the placeholder from [DEFAULT], the section gets its own expanded copy, and [DEFAULT] stays unchanged.
// Each value is processed only once, regardless of the number of files.
func (d *Document) expandHere(here string) {
	expand := func(section string, v Value, key string) {
		d.set(section, key, strings.ReplaceAll(v.Text, formatHere, here), v.Pos)
	}
	for _, p := range d.pendingHere {
		if p.section == defaultSection {
			d.sectionsWithDefaults = 0
			if !slices.Contains(d.defaultsWithHere, p.key) {
				d.defaultsWithHere = append(d.defaultsWithHere, p.key)
			}
		} else if v, _ := d.Lookup(p.section, p.key); strings.Contains(v.Text, formatHere) {
			expand(p.section, v, p.key)
		}
	}
	d.pendingHere = nil
	for _, section := range d.names[d.sectionsWithDefaults:] {
		for _, key := range d.defaultsWithHere {
			if v, _ := d.Lookup(section, key); strings.Contains(v.Text, formatHere) {
				expand(section, v, key)
			}
		}
	}
	d.sectionsWithDefaults = len(d.names)
}
