package ini

import (
	"errors"
	"slices"
)

// NodesKey is the name of the option that restricts a section to some cluster nodes.
const NodesKey = "nodes"

// Filter reports whether a section with a "nodes" option applies to the local node. It is called for each
// header, so a file may repeat a section with different "nodes" values.
type Filter func(section string, nodes Value) bool

// rejectedHeaders marks the line numbers of the section headers that the filter rejects.
func (f Filter) rejectedHeaders(file, text string) map[int]bool {
	l := &lexer{doc: newDocument(), file: file}
	_ = l.parseLines(text) // The caller parses the text again and reports any error.
	lines := map[int]bool{}
	for _, o := range l.options {
		if o.key == NodesKey {
			lines[o.header] = !f(o.section, Value{Text: o.text(), Pos: o.pos})
		}
	}
	return lines
}

// LoadFiles reads files into one document as [include] does, but does not expand %(here)s. A missing file is an
// error.
func (l Loader) LoadFiles(paths []string) (*Document, error) {
	d := newDocument()
	d.admits = l.Admits
	d.isStored = l.IsStored
	var errs []error
	for _, path := range paths {
		text, err := l.read(path)
		if err == nil {
			err = d.add(path, string(text))
		}
		errs = append(errs, err)
	}
	return d, errors.Join(errs...)
}

// HasOption reports whether any section has an option of that name.
func (d *Document) HasOption(key string) bool {
	return slices.ContainsFunc(d.names, func(section string) bool {
		_, ok := d.positions[optionID{section: section, key: key}]
		return ok
	})
}

// Set sets an option in an existing section.
func (d *Document) Set(section, key string, v Value) { d.set(section, key, v.Text, v.Pos) }

// Copy copies a section from another document into d.
func (d *Document) Copy(from *Document, section string) {
	d.addSection(section, from.Header(section))
	for _, key := range from.Keys(section) {
		v, _ := from.Lookup(section, key)
		d.Set(section, key, v)
	}
}

// Remove deletes a section and its options.
func (d *Document) Remove(section string) {
	for _, key := range d.Keys(section) {
		delete(d.positions, optionID{section: section, key: key})
	}
	delete(d.headers, section)
	d.names = slices.DeleteFunc(d.names, func(name string) bool { return name == section })
	d.file.DeleteSection(section)
}
