package rpc

import (
	"reflect"
	"strings"
	"sync"
)

// A structLayout describes how the fields of a Go struct type map to the members of an XML-RPC struct.
type structLayout struct {
	fields []field
	byName map[string]int // byName maps a member's name to its index in fields.
}

// A field describes one Go struct field that is encoded as a member.
type field struct {
	name string
	// memberPrefix is the precomputed XML that opens the member and contains its name.
	memberPrefix string
	// typedPrefix is memberPrefix followed by the opening tags of the value. It is set only for strings and
	// ints.
	typedPrefix string
	index       []int
	omitEmpty   bool
}

// A Field describes one member in the encoding of a Go struct.
type Field struct {
	Name      string
	Type      reflect.Type
	OmitEmpty bool
}

// Fields returns the members that the struct type t is encoded with, in order. It is useful for deriving
// schemas.
func Fields(t reflect.Type) []Field {
	var list []Field
	for _, f := range layoutOf(t).fields {
		list = append(list, Field{Name: f.name, Type: t.FieldByIndex(f.index).Type, OmitEmpty: f.omitEmpty})
	}
	return list
}

// layoutCache maps a reflect.Type to its *structLayout.
var layoutCache sync.Map

func layoutOf(t reflect.Type) *structLayout {
	if p, ok := layoutCache.Load(t); ok {
		return p.(*structLayout)
	}
	p := &structLayout{byName: map[string]int{}}
	p.addFields(t, nil)
	cached, _ := layoutCache.LoadOrStore(t, p)
	return cached.(*structLayout)
}

// addFields adds the fields of t to the layout. index is the path from the outermost struct to the embedded
// struct t. An outer field hides an embedded field of the same name.
func (p *structLayout) addFields(t reflect.Type, index []int) {
	for i := range t.NumField() {
		f := t.Field(i)
		tag, tagged := f.Tag.Lookup("xmlrpc")
		name, option, _ := strings.Cut(tag, ",")
		at := append(index[:len(index):len(index)], i)
		switch {
		case name == "-":
			continue
		case f.Anonymous && !tagged && f.Type.Kind() == reflect.Struct && f.Type != timeType:
			p.addFields(f.Type, at)
			continue
		case !f.IsExported():
			continue
		case name == "":
			name = f.Name
		}
		member := field{
			name:         name,
			memberPrefix: string(encoder{}.appendMemberName(nil, name)),
			index:        at,
			omitEmpty:    option == "omitempty",
		}
		switch f.Type.Kind() {
		case reflect.String:
			member.typedPrefix = member.memberPrefix + stringStart
		case reflect.Int:
			member.typedPrefix = member.memberPrefix + intStart
		}
		old, known := p.byName[name]
		switch {
		case !known:
			p.byName[name] = len(p.fields)
			p.fields = append(p.fields, member)
		case len(at) < len(p.fields[old].index):
			p.fields[old] = member
		}
	}
}
