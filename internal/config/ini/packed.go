package ini

import (
	"maps"
	"slices"
)

// Packed is a compact, read-only form of a Document, for keeping it in memory while it is not needed.
type Packed struct {
	included []string
	skipped  []Skipped
	rows     []packedRow
	// files holds the file names that packedRow.file indexes.
	files []string
}

// packedRow is the compact storage form of a packedLine. A section header has an empty key and the section name
// as its text.
type packedRow struct {
	key, text  string
	file, line int32
}

// packedLine is an option, or the header of a section when it has no key.
type packedLine struct {
	section, key, text string
	pos                Position
}

// Pack returns the compact form of the document. Unpack reverses it.
func (d *Document) Pack() *Packed {
	p := &Packed{included: d.Included, skipped: d.Skipped, rows: make([]packedRow, 0, len(d.headers)+len(d.positions))}
	for _, name := range d.file.SectionStrings() {
		pos, written := d.headers[name]
		if !written {
			continue
		}
		p.add("", name, pos)
		for _, k := range d.file.Section(name).Keys() {
			p.add(k.Name(), k.Value(), d.positions[optionID{section: name, key: k.Name()}])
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

// lines iterates over the section headers and options in order.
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

// Unpack returns a new Document with the packed contents.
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

// Differ returns the sorted names of the files whose sections or options differ between p and q. Values set by
// [Document.With] are ignored.
func (p *Packed) Differ(q *Packed) []string {
	set := map[optionID]bool{}
	mine := p.linesByOption(set)
	theirs := q.linesByOption(set)
	files := map[string]bool{}
	markDifferences := func(these, others map[optionID]packedLine) {
		for at, l := range these {
			if o, there := others[at]; (!there || o.text != l.text) && !set[at] {
				files[l.pos.File] = true
			}
		}
	}
	markDifferences(mine, theirs)
	markDifferences(theirs, mine)
	return slices.Sorted(maps.Keys(files))
}

// linesByOption indexes the lines by section and key. It marks in set the options that came from Document.With,
// which it recognizes because they have the position of their section header.
func (p *Packed) linesByOption(set map[optionID]bool) map[optionID]packedLine {
	lines := make(map[optionID]packedLine, len(p.rows))
	header := Position{}
	for l := range p.lines {
		at := optionID{section: l.section, key: l.key}
		lines[at] = l
		if l.key == "" {
			header = l.pos
		} else if l.pos == header {
			set[at] = true
		}
	}
	return lines
}
