package config

import (
	"reflect"
	"slices"
	"strings"
)

// option is a row of a table, and all that the product knows of an option. The row reads the value, and is the source of the sample, of docs/options.md, of
// the suggestions of `supvisors check`, and of the names that plan prints. To add an option, add a row, and use its field.
type option struct {
	name string
	// value is the default as it is written in a file. If the text begins with "e.g.", it is an example, and there is no default.
	value string
	text  string // what the option does; "" hides it from the sample and the manual
	field
	needs  []string // options without any of which this one has no effect
	needed []field  // their fields, once they were looked up
	other  string   // the option that this one is another name for
	apart  bool     // other code reads the value
}

// field is where the value of an option goes.
type field interface {
	set(text string) error // an error changes nothing
	get() reflect.Value
}

// row returns an option that a parser reads into a variable.
func row[T any](name, value, text string, at *T, parse func(string) (T, error)) option {
	return option{name: name, value: value, text: text, field: variable[T]{at: at, parse: parse}}
}

type variable[T any] struct {
	at    *T
	parse func(string) (T, error)
}

func (v variable[T]) get() reflect.Value { return reflect.ValueOf(v.at).Elem() }

func (v variable[T]) set(text string) error {
	value, err := v.parse(text)
	if err == nil {
		*v.at = value
	}
	return err
}

// part is a field that shares its variables with others.
type part struct {
	write func(text string) error
	read  func() any
}

func (p part) get() reflect.Value    { return reflect.ValueOf(p.read()) }
func (p part) set(text string) error { return p.write(text) }

// apart returns an option that other code reads into a variable.
func apart[T any](name, value, text string, at *T) option {
	return option{name: name, value: value, text: text, field: variable[T]{at: at}, apart: true}
}

func (o option) needing(options string) option { o.needs = strings.Fields(options); return o }
func (o option) insteadOf(name string) option  { o.other = name; return o }

// standard returns the default, "" for none.
func (o option) standard() string {
	if strings.HasPrefix(o.text, "e.g.") {
		return ""
	}
	return o.value
}

// reset gives the field the default, if there is one.
func (o option) reset() {
	if value := o.standard(); value != "" && !o.apart {
		_ = o.set(value) // TestSample reads all defaults
	}
}

// read gives the fields of a table what the section says, or their defaults.
func (s *section) read(table []option) {
	for _, o := range table {
		o.reset()
	}
	s.readGiven(table)
}

// readGiven sets the fields that the section has options for. An option that is wrong becomes a problem and changes nothing.
func (s *section) readGiven(table []option) {
	for i := range table {
		o := &table[i]
		if o.apart || o.other != "" && !s.counts(o) {
			continue
		}
		v, ok := s.expanded(o.name)
		if !ok || s.none && strings.TrimSpace(v.Text) == "" {
			continue
		}
		if err := o.set(v.Text); err != nil {
			s.wrong(v.Pos, o.name, err)
		}
	}
	for i := range table {
		if o := &table[i]; o.needs != nil && o.isIdle(table) {
			o.leaveOut()
		}
	}
}

// counts reports whether an option is given by its other name alone. Beside the usual name, the other one is ignored.
func (s *section) counts(o *option) bool {
	v, given := s.lookup(o.name)
	if !given {
		return false
	}
	_, both := s.lookup(o.other)
	if both {
		s.warnAt(v.Pos, o.name, "it is ignored, as "+o.other+" is given too")
	}
	return !both
}

// isIdle reports whether the option has no effect, because none of those that it needs is given.
func (o *option) isIdle(table []option) bool {
	if o.needed == nil {
		for _, other := range table {
			if slices.Contains(o.needs, other.name) {
				o.needed = append(o.needed, other.field)
			}
		}
	}
	return !slices.ContainsFunc(o.needed, func(f field) bool { return !f.get().IsZero() })
}

// leaveOut makes a default zero that has no effect, so that it does not count as a difference between two programs.
func (o *option) leaveOut() {
	value := o.get()
	given := reflect.ValueOf(value.Interface())
	o.reset()
	if o.standard() != "" && value.Equal(given) {
		value.SetZero()
	} else {
		value.Set(given)
	}
}
