package rpc

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Bind checks the parameters of a call that comes by another way than the table, and fills in what is left out.
func (m *Method) Bind(params ...any) (Args, error) { return m.bind(params) }

// bind checks the actual parameters against the formal ones and fills in what is left out. The faults are Supervisor's:
// INCORRECT_PARAMETERS, with the name of the parameter when a value is of no use for it.
func (m *Method) bind(params []any) (Args, error) {
	if len(params) > len(m.Params) {
		return nil, NewFault(IncorrectParameters)
	}
	args := make(Args, len(m.Params))
	for i := range m.Params {
		p := &m.Params[i]
		var value any
		switch {
		case i < len(params):
			value = params[i]
		case !p.Optional:
			return nil, NewFault(IncorrectParameters)
		}
		if value == nil && p.Optional {
			args[i] = p.Default // NewTable has made it a value of the kind
			continue
		}
		var ok bool
		args[i], ok = p.Kind.coerce(value)
		if !ok {
			return nil, p.wrong()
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

func (p *Param) wrong() error {
	return NewFault(IncorrectParameters, fmt.Sprintf("%s is not of type %s", p.Name, p.TypeWord()))
}

// bindMembers returns all members that the parameter may have, in their order.
func (p *Param) bindMembers(given Map) (Map, error) {
	for _, m := range given {
		if !slices.ContainsFunc(p.Members, func(known Param) bool { return known.Name == m.Name }) {
			return nil, NewFault(IncorrectParameters, "there is no "+m.Name)
		}
	}
	all := make(Map, len(p.Members))
	for i := range p.Members {
		known := &p.Members[i]
		value, ok := given.Get(known.Name)
		if !ok {
			all[i] = Member{Name: known.Name, Value: known.Default}
			continue
		}
		if text, isText := value.(string); isText && known.Kind == Array {
			value = words(text)
		}
		value, ok = known.Kind.coerce(value)
		if _, wide := value.(int64); !ok || wide && known.Kind == Int { // which rows read as an int
			return nil, known.wrong()
		}
		all[i] = Member{Name: known.Name, Value: value}
	}
	return all, nil
}

// words returns what stands between commas.
func words(text string) []any {
	list := []any{}
	for _, word := range SplitList(text) {
		word = strings.TrimSpace(word)
		if word != "" {
			list = append(list, word)
		}
	}
	return list
}

// SplitList returns the parts of a text in which commas divide names. A comma within a name has a backslash before it.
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

// JoinList makes a text that SplitList divides again.
func JoinList(list []string) string {
	parts := make([]string, len(list))
	for i, name := range list {
		parts[i] = strings.ReplaceAll(name, ",", `\,`)
	}
	return strings.Join(parts, ",")
}

// coerce makes value one of the kind, as far as Python would use it without a word: numbers and booleans stand for each
// other, base64 is text. A boolean may also be written as a word or digit.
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

// Integer returns a number as decoded documents have it: an int, or an int64 if it is too large for one in a 32-bit build.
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
		// a JSON client has no other numbers; 2^53 is where they stop being exact
		return Integer(int64(v)), v == math.Trunc(v) && math.Abs(v) <= 1<<53
	case string:
		// Supervisor's rows call int() on what they get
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

// zero is the value of an optional parameter without default.
func (k Kind) zero() any {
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
