package rpc

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Bind validates params against the method's parameters and fills in the defaults of omitted ones. It is for
// callers that invoke a method without [Table.Call], which does this itself.
func (m *Method) Bind(params ...any) (Args, error) { return m.bind(params) }

// bind implements Bind. Like Supervisor, it returns an INCORRECT_PARAMETERS fault for invalid arguments. The
// fault names the parameter if a value has the wrong type.
func (m *Method) bind(params []any) (Args, error) {
	if !m.takes(len(params)) {
		return nil, NewFault(IncorrectParameters)
	}
	args := make(Args, len(m.Params))
	for i := range m.Params {
		p := &m.Params[i]
		var value any
		if i < len(params) {
			value = params[i]
		}
		if value == nil && p.Optional {
			args[i] = p.Default // NewTable has already converted the default to the parameter's kind.
			continue
		}
		var ok bool
		args[i], ok = p.Kind.coerce(value)
		if !ok {
			return nil, p.typeFault()
		}
		if p.Members != nil {
			var err error
			args[i], err = p.bindMembers(args[i].(Map))
			if err != nil {
				return nil, err
			}
		}
	}
	return args, nil
}

// takes reports whether the method accepts this number of arguments.
func (m *Method) takes(count int) bool {
	isRequired := func(p Param) bool { return !p.Optional }
	return count <= len(m.Params) && !slices.ContainsFunc(m.Params[count:], isRequired)
}

// usage returns the name of the method with its parameters. The optional parameters are in brackets.
func (m *Method) usage() string {
	names := make([]string, len(m.Params))
	for i, p := range m.Params {
		names[i] = p.Name
		if p.Optional {
			names[i] = "[" + p.Name + "]"
		}
	}
	return m.Name + "(" + strings.Join(names, ", ") + ")"
}

func (p *Param) typeFault() error {
	return NewFault(IncorrectParameters, fmt.Sprintf("%s is not of type %s", p.Name, p.TypeWord()))
}

func (p *Param) unknownMemberFault(name string) error {
	known := make([]string, len(p.Members))
	for i, m := range p.Members {
		known[i] = m.Name
	}
	text := fmt.Sprintf("unknown option %.60q; the options are %s", name, strings.Join(known, ", "))
	return NewFault(IncorrectParameters, text)
}

// bindMembers validates the members of a struct argument. It returns every declared member in the order of
// p.Members, with defaults for the omitted ones, except those with StaysOmitted.
func (p *Param) bindMembers(given Map) (Map, error) {
	for _, m := range given {
		if !slices.ContainsFunc(p.Members, func(known Param) bool { return known.Name == m.Name }) {
			return nil, p.unknownMemberFault(m.Name)
		}
	}
	all := make(Map, 0, len(p.Members))
	for i := range p.Members {
		known := &p.Members[i]
		value, ok := given.Get(known.Name)
		if !ok {
			if !known.StaysOmitted {
				all = append(all, Member{Name: known.Name, Value: known.Default})
			}
			continue
		}
		if text, isText := value.(string); isText && known.Kind == Array {
			value = splitWords(text)
		}
		value, ok = known.Kind.coerce(value)
		// Methods read an Int member as an int, so a value that needs an int64 is rejected.
		_, isInt64 := value.(int64)
		if !ok || isInt64 && known.Kind == Int {
			return nil, known.typeFault()
		}
		all = append(all, Member{Name: known.Name, Value: value})
	}
	return all, nil
}

// splitWords splits a comma-separated list, trims white space from the elements, and drops the empty ones.
func splitWords(text string) []any {
	list := []any{}
	for _, word := range SplitList(text) {
		word = strings.TrimSpace(word)
		if word != "" {
			list = append(list, word)
		}
	}
	return list
}

// SplitList splits a comma-separated list of names. A comma that is preceded by a backslash is part of a name.
func SplitList(text string) []string {
	var list []string
	for part := range strings.SplitSeq(text, ",") {
		if last := len(list) - 1; last >= 0 && strings.HasSuffix(list[last], `\`) {
			list[last] = strings.TrimSuffix(list[last], `\`) + "," + part
		} else {
			list = append(list, part)
		}
	}
	return list
}

// JoinList joins names with commas and escapes the commas within them. It is the inverse of [SplitList].
func JoinList(list []string) string {
	parts := make([]string, len(list))
	for i, name := range list {
		parts[i] = strings.ReplaceAll(name, ",", `\,`)
	}
	return strings.Join(parts, ",")
}

// coerce converts value to the kind k, and reports whether that is possible. It allows the conversions that
// Python makes implicitly: numbers and booleans are interchangeable, and base64 data counts as a string. A
// boolean may also be one of the strings "true", "false", "1" and "0".
func (k Kind) coerce(value any) (any, bool) {
	if data, ok := value.([]byte); ok {
		value = string(data)
	}
	ok := true
	switch k {
	case Boolean:
		return toBool(value)
	case Int:
		return toInt(value)
	case Double:
		return toFloat(value)
	case String:
		_, ok = value.(string)
	case Array:
		_, ok = value.([]any)
	case Struct:
		_, ok = value.(Map)
	}
	return value, ok
}

func toBool(value any) (any, bool) {
	switch v := value.(type) {
	case bool:
		return v, true
	case int:
		return v != 0, true
	case int64:
		return v != 0, true
	case float64:
		return v != 0, true
	case string:
		b, err := parseBool(v)
		return b, err == nil
	}
	return nil, false
}

// Integer returns n with the type that the decoder uses for it: int, or int64 if n overflows the int of a
// 32-bit platform.
func Integer(n int64) any {
	if small := int(n); int64(small) == n {
		return small
	}
	return n
}

func toInt(value any) (any, bool) {
	switch v := value.(type) {
	case int, int64:
		return v, true
	case bool:
		if v {
			return 1, true
		}
		return 0, true
	case float64:
		// JSON clients may send integers as floats, which are exact up to 2^53.
		return Integer(int64(v)), v == math.Trunc(v) && math.Abs(v) <= 1<<53
	case string:
		// Supervisor's methods call int() on their arguments, so they accept numeric strings.
		n, err := strconv.ParseInt(strings.TrimSpace(v), 10, 64)
		return Integer(n), err == nil
	}
	return nil, false
}

func toFloat(value any) (any, bool) {
	switch v := value.(type) {
	case float64:
		return v, true
	case int:
		return float64(v), true
	case int64:
		return float64(v), true
	}
	return nil, false
}

// zeroValue returns the value of an omitted optional parameter that has no default.
func (k Kind) zeroValue() any {
	switch k {
	case Boolean:
		return false
	case Int:
		return 0
	case Double:
		return 0.0
	case String:
		return ""
	case Array:
		return []any{}
	case Struct:
		return Map{}
	}
	return nil
}
