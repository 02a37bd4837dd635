package ini

import (
	"maps"
	"slices"
)

// Packed is a Document that is not in use, stored in a fraction of its memory.
type Packed struct {
	included []string
	skipped  []Skipped
	rows     []packedRow
	files    []string // of the rows
}

// packedRow is a packedLine in half of its memory. A header has the name of its section as its text.
type packedRow struct {
	key, text  string
	file, line int32
}

// packedLine is an option, or the header of a section when it has no key.
type packedLine struct {
	section, key, text string
	pos                Position
}

// Pack returns what Unpack makes the same Document of.
func (d *Document) Pack() *Packed {
	p := &Packed{included: d.Included, skipped: d.Skipped, rows: make([]packedRow, 0, len(d.headers)+len(d.places))}
	for _, name := range d.file.SectionStrings() {
		pos, written := d.headers[name]
		if !written {
			continue
		}
		p.add("", name, pos)
		for _, k := range d.file.Section(name).Keys() {
			p.add(k.Name(), k.Value(), d.places[place{section: name, key: k.Name()}])
		}
	}
	return p
}

func (p *Packed) add(key, text string, pos Position) {
	if len(p.files) == 0 || p.files[len(p.files)-1] != pos.File {
		p.files = append(p.files, pos.File)
	}
	p.rows = append(p.rows, packedRow{key: key, text: text, file: int32(len(p.files) - 1), line: int32(pos.Line)})
}

// lines yields them in order.
func (p *Packed) lines(yield func(packedLine) bool) {
	section := ""
	for _, r := range p.rows {
		if r.key == "" {
			section = r.text
			r.text = ""
		}
		if !yield(packedLine{
			section: section,
			key:     r.key,
			text:    r.text,
			pos:     Position{File: p.files[r.file], Line: int(r.line)},
		}) {
			return
		}
	}
}

// Header returns the position of the first header of the section.
func (p *Packed) Header(section string) Position {
	for l := range p.lines {
		if l.section == section && l.key == "" {
			return l.pos
		}
	}
	return Position{}
}

// Unpack returns the Document.
func (p *Packed) Unpack() *Document {
	d := newDocument()
	d.Included = p.included
	d.Skipped = p.skipped
	for l := range p.lines {
		if l.key == "" {
			d.addSection(l.section, l.pos)
		} else {
			d.set(l.section, l.key, l.text, l.pos)
		}
	}
	return d
}

// Differ returns the files, sorted, with what one of two documents has and the other has not, or otherwise. What [Document.With] has set does not count.
func (p *Packed) Differ(q *Packed) []string {
	set := map[place]bool{}
	mine, theirs := p.byPlace(set), q.byPlace(set)
	files := map[string]bool{}
	look := func(these, others map[place]packedLine) {
		for at, l := range these {
			if o, there := others[at]; (!there || o.text != l.text) && !set[at] {
				files[l.pos.File] = true
			}
		}
	}
	look(mine, theirs)
	look(theirs, mine)
	return slices.Sorted(maps.Keys(files))
}

// byPlace returns the lines, and adds those to set that are in no file: they have the position of the header.
func (p *Packed) byPlace(set map[place]bool) map[place]packedLine {
	lines := make(map[place]packedLine, len(p.rows))
	header := Position{}
	for l := range p.lines {
		at := place{section: l.section, key: l.key}
		lines[at] = l
		if l.key == "" {
			header = l.pos
		} else if l.pos == header {
			set[at] = true
		}
	}
	return lines
}
