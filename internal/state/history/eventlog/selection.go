package eventlog

import (
	"fmt"
	"math"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// Selection is a parsed query of the Horizon agent API. A record matches if its attributes satisfy all
// conditions. A nil Selection matches every record. A Selection is immutable except for Limit.
type Selection struct {
	// Limit restricts the result to this many of the newest matching records. Zero means no limit.
	Limit int

	conditions map[string][]condition
	// Records with an ID up to after cannot match, so a backward scan can stop there.
	after uint64
}

// limitName is the query parameter that sets Limit instead of naming an attribute.
const limitName = "limit"

// ParseSelection parses query parameters as the Horizon agent does, with these extensions: "a=!v" and "a!=v"
// (not equal), "a=!~v" and "a!=~v" (does not contain), and "limit=N". Only an invalid limit causes an error.
func ParseSelection(query url.Values) (*Selection, error) {
	s := &Selection{conditions: make(map[string][]condition, len(query))}
	for name, values := range query {
		if name == limitName {
			n, err := strconv.Atoi(strings.Join(values, " and "))
			if err != nil || n < 1 {
				return nil, fmt.Errorf("limit must be a whole number of at least 1, not %q", values)
			}
			s.Limit = n
			continue
		}
		attribute, negated := strings.CutSuffix(name, "!")
		for _, value := range values {
			var c condition
			switch rest, marked := strings.CutPrefix(value, "!"); {
			case negated:
				c = parseNegation(value)
			case marked && rest != "":
				c = parseNegation(rest)
			default:
				c = parseCondition(value)
			}
			s.conditions[attribute] = append(s.conditions[attribute], c)
			if attribute == "record_id" && c.op == greater && c.numeric && c.number >= 0 && c.number < math.MaxUint64 {
				s.after = max(s.after, uint64(c.number))
			}
		}
	}
	return s, nil
}

// Match reports whether the record satisfies all conditions. The attribute time_since is computed relative to
// now. A condition on an attribute that the record lacks never matches. Match ignores Limit.
func (s *Selection) Match(r *Record, now time.Time) bool {
	if s == nil {
		return true
	}
	for name, conditions := range s.conditions {
		if text, ok := r.attribute(name, now); ok {
			if !satisfies(text, conditions) {
				return false
			}
			continue
		}
		values, ok := r.Source.attribute(name)
		if !ok || !anySatisfies(values, conditions) {
			return false
		}
	}
	return true
}

// attribute returns the text of an attribute that all records have, or false for any other name.
func (r *Record) attribute(name string, now time.Time) (string, bool) {
	switch name {
	case "source_type":
		return r.Source.Type(), true
	case "severity":
		return r.Severity.String(), true
	case "message":
		return r.Message, true
	case "event_code":
		return r.Code, true
	case "record_id":
		return strconv.FormatUint(r.ID, 10), true
	case "timestamp":
		return strconv.FormatInt(r.Time.Unix(), 10), true
	// The attribute time_since is the age of the record in whole hours.
	case "time_since":
		return strconv.FormatInt(max(0, now.Unix()-r.Time.Unix())/3600, 10), true
	}
	return "", false
}

func anySatisfies(values []string, conditions []condition) bool {
	for _, v := range values {
		if satisfies(v, conditions) {
			return true
		}
	}
	return false
}

func satisfies(value string, conditions []condition) bool {
	for _, c := range conditions {
		if c.matches(value) == c.negated {
			return false
		}
	}
	return true
}

// operator compares an attribute with the value of a condition.
type operator byte

const (
	equal    operator = '='
	contains operator = '~'
	greater  operator = '>'
	less     operator = '<'
)

// A condition is one comparison in a Selection.
type condition struct {
	op      operator
	negated bool
	text    string
	// numeric is true if the condition compares number instead of text.
	numeric bool
	number  float64
	// never is true for a comparison with a boolean, which cannot match because no attribute is a boolean.
	never bool
}

// parseCondition parses a value as the Horizon agent does. If the value has several characters, the first may
// be an operator. A numeric value is compared as a number. The words true and false are booleans, which match
// no attribute.
func parseCondition(value string) condition {
	c := condition{op: equal, text: value}
	if len(value) > 1 {
		switch op := operator(value[0]); op {
		case contains:
			return condition{op: op, text: value[1:]}
		case greater, less:
			c = condition{op: op, text: value[1:]}
		}
	}
	if c.op == equal && (value == "true" || value == "TRUE" || value == "false" || value == "FALSE") {
		c.never = true
		return c
	}
	if n, err := strconv.ParseFloat(c.text, 64); err == nil {
		c.numeric = true
		c.number = n
	}
	return c
}

// parseNegation parses the value after a "!". A leading "~" means "does not contain", and anything else means
// "does not equal".
func parseNegation(value string) condition {
	c := condition{op: equal, text: value}
	if rest, ok := strings.CutPrefix(value, "~"); ok && rest != "" {
		c = condition{op: contains, text: rest}
	} else if n, err := strconv.ParseFloat(value, 64); err == nil {
		c.numeric = true
		c.number = n
	}
	c.negated = true
	return c
}

// matches compares value with the condition, ignoring negation. Every numeric comparison with NaN is false.
func (c condition) matches(value string) bool {
	if c.never {
		return false
	}
	if c.numeric {
		n, err := strconv.ParseFloat(value, 64)
		if err != nil {
			return false
		}
		switch c.op {
		case greater:
			return n > c.number
		case less:
			return n < c.number
		}
		return n == c.number
	}
	switch c.op {
	case contains:
		return strings.Contains(value, c.text)
	case greater:
		return value > c.text
	case less:
		return value < c.text
	}
	return value == c.text
}
