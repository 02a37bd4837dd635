package ini

import (
	"errors"
	"slices"
)

// NodesKey is the option that limits a section to some nodes.
const NodesKey = "nodes"

// Filter reports whether a section with the option nodes exists on this node. It is asked for each header, so a file may have a section once for each
// kind of node.
type Filter func(section string, nodes Value) bool

// absent returns the lines of the headers that the filter refuses.
func (f Filter) absent(file, text string) map[int]bool {
	l := &lexer{doc: newDocument(), file: file}
	_ = l.lines(text) // the second reading reports it
	lines := map[int]bool{}
	for _, o := range l.options {
		if o.key == NodesKey {
			lines[o.header] = !f(o.section, Value{Text: o.text(), Pos: o.pos})
		}
	}
	return lines
}

// LoadFiles reads files into one document as [include] does, but leaves %(here)s as it is. Each file must be there.
func (l Loader) LoadFiles(paths []string) (*Document, error) {
	d := newDocument()
	d.admits = l.Admits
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
		_, ok := d.places[place{section: section, key: key}]
		return ok
	})
}

// Set gives an option of an existing section a value.
func (d *Document) Set(section, key string, v Value) { d.set(section, key, v.Text, v.Pos) }

// Copy adds a section of another document.
func (d *Document) Copy(from *Document, section string) {
	d.addSection(section, from.Header(section))
	for _, key := range from.Keys(section) {
		v, _ := from.Lookup(section, key)
		d.Set(section, key, v)
	}
}

// Remove takes a section out.
func (d *Document) Remove(section string) {
	for _, key := range d.Keys(section) {
		delete(d.places, place{section: section, key: key})
	}
	delete(d.headers, section)
	d.names = slices.DeleteFunc(d.names, func(name string) bool { return name == section })
	d.file.DeleteSection(section)
}
