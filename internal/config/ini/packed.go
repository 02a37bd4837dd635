package ini

import (
	"maps"
	"slices"
)

// Packed is a Document that is not in use, stored in a fraction of its memory.
type Packed struct {
	included []string
	skipped  []Skipped
	lines    []packedLine
}

// packedLine is an option, or the header of a section when it has no key.
type packedLine struct {
	section, key, text string
	pos                Position
}

// Pack returns what Unpack makes the same Document of.
func (d *Document) Pack() *Packed {
	p := &Packed{included: d.Included, skipped: d.Skipped, lines: make([]packedLine, 0, len(d.headers)+len(d.places))}
	for _, name := range d.file.SectionStrings() {
		pos, written := d.headers[name]
		if !written {
			continue
		}
		p.lines = append(p.lines, packedLine{section: name, pos: pos})
		for _, k := range d.file.Section(name).KeyStrings() {
			p.lines = append(p.lines, packedLine{name, k, d.file.Section(name).Key(k).Value(), d.places[place{name, k}]})
		}
	}
	return p
}

// Header returns the position of the first header of the section.
func (p *Packed) Header(section string) Position {
	for _, l := range p.lines {
		if l.section == section && l.key == "" {
			return l.pos
		}
	}
	return Position{}
}

// Unpack returns the Document.
func (p *Packed) Unpack() *Document {
	d := newDocument()
	d.Included, d.Skipped = p.included, p.skipped
	for _, l := range p.lines {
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
	lines, header := make(map[place]packedLine, len(p.lines)), Position{}
	for _, l := range p.lines {
		at := place{l.section, l.key}
		lines[at] = l
		if l.key == "" {
			header = l.pos
		} else if l.pos == header {
			set[at] = true
		}
	}
	return lines
}
