package rules

import (
	"errors"
	"fmt"
	"slices"
)

// A Formula is a parsed operational_status expression. It consists of quoted process names and patterns, the
// operators "and", "or" and "not", the functions any() and all(), and parentheses. A Formula is immutable.
type Formula struct {
	text string
	root expr
}

// String returns the formula as written in the rules file, or "" if f is nil.
func (f *Formula) String() string {
	if f == nil {
		return ""
	}
	return f.text
}

// Eval evaluates the formula for an application. The names are all of its processes, and up reports whether a
// process is operational.
//
// An operand is a process name or, failing that, a pattern that must match at least one whole name. Only any()
// and all() accept a pattern that matches several processes. Eval does not short-circuit, so it reports errors
// in any operand.
func (f *Formula) Eval(names []string, up func(name string) bool) (bool, error) {
	values, err := f.root.eval(names, up)
	if err != nil {
		return false, err
	}
	return singleValue(values, "the formula")
}

// expr is a node in a formula's syntax tree. Its eval method returns one value, or one value per matching
// process for a pattern.
type expr interface {
	eval(names []string, up func(string) bool) ([]bool, error)
}

type operand struct {
	text    string
	pattern *Pattern // pattern is text compiled with anchors at both ends.
}

type call struct {
	all bool // all is true for all() and false for any().
	arg expr
}

type junction struct {
	and   bool // and is true for the operator "and" and false for "or".
	terms []expr
}

type negation struct{ term expr }

var errNoMatch = errors.New("matches no process")

func (o operand) eval(names []string, up func(string) bool) ([]bool, error) {
	if slices.Contains(names, o.text) {
		return []bool{up(o.text)}, nil
	}
	var values []bool
	for _, name := range names {
		if _, ok := o.pattern.find(name); ok {
			values = append(values, up(name))
		}
	}
	if values == nil {
		return nil, fmt.Errorf("%q %w", o.text, errNoMatch)
	}
	return values, nil
}

func (c call) eval(names []string, up func(string) bool) ([]bool, error) {
	values, err := c.arg.eval(names, up)
	if err != nil {
		return nil, err
	}
	if c.all {
		return []bool{!slices.Contains(values, false)}, nil
	}
	return []bool{slices.Contains(values, true)}, nil
}

func (j junction) eval(names []string, up func(string) bool) ([]bool, error) {
	result := j.and
	for _, term := range j.terms {
		values, err := term.eval(names, up)
		if err != nil {
			return nil, err
		}
		value, err := singleValue(values, "an operand of 'and' or 'or'")
		if err != nil {
			return nil, err
		}
		if j.and {
			result = result && value
		} else {
			result = result || value
		}
	}
	return []bool{result}, nil
}

func (n negation) eval(names []string, up func(string) bool) ([]bool, error) {
	values, err := n.term.eval(names, up)
	if err != nil {
		return nil, err
	}
	value, err := singleValue(values, "the operand of 'not'")
	if err != nil {
		return nil, err
	}
	return []bool{!value}, nil
}

func singleValue(values []bool, what string) (bool, error) {
	if len(values) != 1 {
		return false, fmt.Errorf("%s matches %d processes: wrap it in any() or all()", what, len(values))
	}
	return values[0], nil
}
