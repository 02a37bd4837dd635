package config

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/process"
)

// hashValue is a configuration value prepared for hashing. Its layout makes the hash independent of the names
// and order of Go fields.
type hashValue struct {
	value  reflect.Value
	layout *layout
	// defaultValue is the value when no option sets it. An invalid reflect.Value stands for the zero value of
	// the type.
	defaultValue reflect.Value
}

func (h hashValue) dereference() hashValue {
	return hashValue{value: h.value.Elem(), layout: h.layout}
}

// members returns the members of a struct or map: first those that the layout lists, then the others that differ from
// their defaults.
func (h hashValue) members() []hashValue {
	if h.value.Kind() == reflect.Map {
		return h.entries()
	}
	fields := fieldsOf(h.value.Type())
	standard := h.defaults()
	member := func(l *layout) hashValue {
		m := hashValue{value: h.value.FieldByIndex(fields[l.name]), layout: l}
		if standard.IsValid() {
			m.defaultValue = standard.FieldByIndex(fields[l.name])
		}
		return m
	}
	members := make([]hashValue, 0, len(fields))
	for i := range h.layout.members {
		if listed := &h.layout.members[i]; fields[listed.name] != nil {
			members = append(members, member(listed))
		}
	}
	if len(members) == len(fields) {
		return members
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if slices.ContainsFunc(h.layout.members, func(l layout) bool { return l.name == name }) {
			continue
		}
		if m := member(&layout{name: name, isUnlisted: true}); !m.isDefault() {
			members = append(members, m)
		}
	}
	return members
}

// entries returns the entries of a map, in the order of their keys.
func (h hashValue) entries() []hashValue {
	var entries []hashValue
	for key, value := range h.value.Seq2() {
		name := fmt.Sprint(hashValue{value: key}.scalar())
		entries = append(entries, hashValue{value: value, layout: &layout{name: name, isUnlisted: true}})
	}
	slices.SortFunc(entries, func(a, b hashValue) int { return strings.Compare(a.layout.name, b.layout.name) })
	return entries
}

// defaults returns a struct with the defaults of the members of h, or the invalid Value if all of them are zero.
func (h hashValue) defaults() reflect.Value {
	switch h.value.Type() {
	case reflect.TypeFor[process.Spec]():
		spec, _ := reflect.TypeAssert[process.Spec](h.value)
		return reflect.ValueOf(defaultSpec(&spec))
	case reflect.TypeFor[Listener]():
		return reflect.ValueOf(defaultListener())
	}
	return h.defaultValue
}

// elements returns the elements of a slice or array.
func (h hashValue) elements() []hashValue {
	length := h.value.Len()
	for h.value.Kind() == reflect.Array && length > h.layout.length && h.value.Index(length-1).IsZero() {
		length--
	}
	elements := make([]hashValue, length)
	for i := range elements {
		elements[i] = hashValue{value: h.value.Index(i), layout: h.layout}
	}
	return elements
}

// scalar returns a string, boolean or number without its named type, whose methods could format it differently. A
// secret.String, for example, would format itself as a mask, and a new password would go unnoticed.
func (h hashValue) scalar() any {
	switch v := h.value; {
	case v.Kind() == reflect.String:
		return v.String()
	case v.CanInt():
		return v.Int()
	case v.CanUint():
		return v.Uint()
	case v.CanFloat():
		return v.Float()
	default:
		return v.Bool()
	}
}

func (h hashValue) isDefault() bool {
	if h.value.Kind() == reflect.Struct {
		return len(h.members()) == 0
	}
	if !h.defaultValue.IsValid() || h.defaultValue.IsZero() {
		return h.isEmpty()
	}
	return reflect.DeepEqual(h.value.Interface(), h.defaultValue.Interface())
}

// isZero reports whether h is zero, apart from unlisted members that have their defaults.
func (h hashValue) isZero() bool {
	if h.value.Kind() != reflect.Struct {
		return h.value.IsZero()
	}
	return !slices.ContainsFunc(h.members(), func(m hashValue) bool { return m.layout.isUnlisted || !m.isZero() })
}

func (h hashValue) isEmpty() bool {
	kind := h.value.Kind()
	return h.isZero() || (kind == reflect.Slice || kind == reflect.Map) && h.value.Len() == 0
}

// fieldCache holds the result of fieldsOf for each reflect.Type.
var fieldCache sync.Map

// fieldsOf returns the indexes of the exported fields of a struct by their JSON names. The fields of an embedded struct
// count as fields of the outer struct, as in JSON. The result is read-only.
func fieldsOf(t reflect.Type) map[string][]int {
	if cached, ok := fieldCache.Load(t); ok {
		return cached.(map[string][]int)
	}
	fields := map[string][]int{}
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if field.Anonymous && name == "" && field.Type.Kind() == reflect.Struct {
			for inner, index := range fieldsOf(field.Type) {
				fields[inner] = slices.Concat(field.Index, index)
			}
		} else if field.IsExported() && name != "-" {
			fields[cmp.Or(name, field.Name)] = field.Index
		}
	}
	fieldCache.Store(t, fields)
	return fields
}

// defaultSpec returns the values that the options of spec have if they are not given. An option without effect, such
// as ready_timeout without ready_check, is zero.
func defaultSpec(spec *process.Spec) process.Spec {
	r := programReaders.Get().(*programReader)
	defer programReaders.Put(r)
	r.Spec = *spec
	var idle []*option
	for _, table := range [][]option{r.shared, r.perProcess, r.extensions} {
		for i := range table {
			if o := &table[i]; o.prerequisites != nil && o.isIneffective(table) {
				idle = append(idle, o)
			}
		}
	}
	r.programSpec = r.defaults
	for _, o := range idle {
		o.clearDefault()
	}
	r.copyLogOptions()
	return r.Spec
}

// defaultListener returns the values that the options of an event listener have if they are not given.
func defaultListener() Listener {
	var listener Listener
	for _, o := range listener.options(blankSection()) {
		o.reset()
	}
	return listener
}
