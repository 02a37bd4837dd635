package config

import (
	"reflect"
	"slices"
	"strings"
)

// option defines one configuration option. The definition drives parsing, the sample configuration,
// docs/reference/options.md, the suggestions of "supvisors check" and the option names that "supervisorctl plan" prints.
// To add an option, add a newOption call to the table of its section.
type option struct {
	name string
	// value is the default or an example, depending on kind. It is written as in a file.
	value string
	kind  valueKind
	// text is the help sentence. If it is empty, the sample configuration and the manual omit the option.
	text string
	// fallback describes what applies when an option of the kind exampleValue is not set. It may be empty.
	fallback string
	field
	// prerequisites lists other options. If it is not nil, this option has an effect only when one of them is
	// set.
	prerequisites []string
	// prerequisiteFields caches the fields of the prerequisites.
	prerequisiteFields []field
	// canonicalName is set for an alias, and names the option that the alias stands for.
	canonicalName string
	// isReadElsewhere is true if dedicated code parses the value, so that section.read skips the option.
	isReadElsewhere bool
	// operator says how a user with the role operate may change the option in an app.
	operator operatorRule
}

// valueKind says what the value in an option's definition means.
type valueKind int

const (
	defaultValue  valueKind = iota // The value applies when the option is not set.
	exampleValue                   // The value is an example, and the option may be omitted.
	requiredValue                  // The value is an example, and the option must be set.
)

// field stores the parsed value of an option.
type field interface {
	// set parses text and stores the result.
	set(text string) error
	get() reflect.Value
}

// newOption returns an option whose value is converted by parse and stored in *target. An invalid value leaves
// *target unchanged.
func newOption[T any](name, value, text string, target *T, parse func(string) (T, error)) option {
	return option{name: name, value: value, text: text, field: variable[T]{target: target, parse: parse}}
}

type variable[T any] struct {
	target *T
	parse  func(string) (T, error)
}

func (v variable[T]) get() reflect.Value { return reflect.ValueOf(v.target).Elem() }

func (v variable[T]) set(text string) error {
	value, err := v.parse(text)
	if err == nil {
		*v.target = value
	}
	return err
}

// funcField is a field with custom accessors, for options that do not map to exactly one variable.
type funcField struct {
	write func(text string) error
	read  func() any
}

func (p funcField) get() reflect.Value    { return reflect.ValueOf(p.read()) }
func (p funcField) set(text string) error { return p.write(text) }

// manualOption returns an option that is documented and compared like any other, but parsed by dedicated code.
func manualOption[T any](name, value, text string, target *T) option {
	return option{name: name, value: value, text: text, field: variable[T]{target: target}, isReadElsewhere: true}
}

// withoutDefault returns a copy of o whose value is only an example.
func (o option) withoutDefault() option {
	o.kind = exampleValue
	return o
}

// defaultingTo returns a copy of o whose value is only an example, because other code computes the default.
// The help text and the manual print the description of that default.
func (o option) defaultingTo(description string) option {
	o.fallback = description
	return o.withoutDefault()
}

// required returns a copy of o that is documented as required, and whose value is only an example.
// The code that reads the section must report a missing value.
func (o option) required() option {
	o.kind = requiredValue
	return o
}

// requiring returns a copy of o that has an effect only if one of the space-separated options is set.
func (o option) requiring(options string) option {
	o.prerequisites = strings.Fields(options)
	return o
}

// aliasOf returns a copy of o that is an alias of the named option.
func (o option) aliasOf(name string) option {
	o.canonicalName = name
	return o
}

// defaultText returns the default value as it is written in a file, or "" if the option has no default.
func (o option) defaultText() string {
	if o.kind != defaultValue {
		return ""
	}
	return o.value
}

// help returns the help sentence, followed by the description of a computed default.
func (o option) help() string {
	if o.fallback == "" {
		return o.text
	}
	return o.text + "; default: " + o.fallback
}

// reset sets the field to the option's default, if there is one.
func (o option) reset() {
	if value := o.defaultText(); value != "" && !o.isReadElsewhere {
		_ = o.set(value) // TestSample checks that every default is valid.
	}
}

// read sets each option in the table to its value from the section, or to its default.
func (s *section) read(table []option) {
	for _, o := range table {
		o.reset()
	}
	s.readGiven(table)
}

// readGiven sets only the options that appear in the section. An invalid value is recorded as a problem.
func (s *section) readGiven(table []option) {
	for i := range table {
		o := &table[i]
		if o.isReadElsewhere || o.canonicalName != "" && !s.shouldReadAlias(o) {
			continue
		}
		v, ok := s.lookupExpanded(o.name)
		if !ok || s.ignoresEmpty && strings.TrimSpace(v.Text) == "" {
			continue
		}
		if err := o.set(v.Text); err != nil {
			s.reportInvalid(v.Pos, o.name, err)
		}
	}
	for i := range table {
		if o := &table[i]; o.prerequisites != nil && o.isIneffective(table) {
			o.clearDefault()
		}
	}
}

// shouldReadAlias reports whether the section sets the alias o but not its canonical option. If both are set,
// it warns that the alias is ignored.
func (s *section) shouldReadAlias(o *option) bool {
	v, given := s.lookup(o.name)
	if !given {
		return false
	}
	_, both := s.lookup(o.canonicalName)
	if both {
		s.warnAt(v.Pos, o.name, "it is ignored, as "+o.canonicalName+" is given too")
	}
	return !both
}

// isIneffective reports whether the option has no effect because none of its prerequisites is set.
func (o *option) isIneffective(table []option) bool {
	if o.prerequisiteFields == nil {
		for _, other := range table {
			if slices.Contains(o.prerequisites, other.name) {
				o.prerequisiteFields = append(o.prerequisiteFields, other.field)
			}
		}
	}
	return !slices.ContainsFunc(o.prerequisiteFields, func(f field) bool { return !f.get().IsZero() })
}

// clearDefault zeroes the field if it holds the default, so that an unused default does not make two programs
// differ.
func (o *option) clearDefault() {
	value := o.get()
	if o.defaultText() == "" || value.IsZero() {
		return
	}
	given := reflect.ValueOf(value.Interface())
	o.reset()
	if value.Equal(given) {
		value.SetZero()
	} else {
		value.Set(given)
	}
}
