package rules

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// field describes an XML element that sets one field of T, which is Application or Program.
type field[T any] struct {
	name   string
	read   func(text string) (func(*T), error) // read parses the element's text and returns a setter.
	format func(T) string                      // format returns the field's current value as text.
}

// errIgnored marks a value that the XML schema allows but Supvisors ignores. It causes a warning, and the
// default applies.
var errIgnored = errors.New("the value is ignored")

var applicationFields = []field[Application]{
	newField("distribution", ParseDistribution, func(a *Application) *Distribution { return &a.Distribution }),
	newField("identifiers", parseIdentifiers, func(a *Application) *Identifiers { return &a.Identifiers }),
	newField("start_sequence", parseSequence, func(a *Application) *int { return &a.StartSequence }),
	newField("stop_sequence", parseSequence, func(a *Application) *int { return &a.StopSequence }),
	newField("starting_strategy", ParseStartingStrategy,
		func(a *Application) *StartingStrategy { return &a.StartingStrategy }),
	newField("starting_failure_strategy", ParseStartingFailureStrategy,
		func(a *Application) *StartingFailureStrategy { return &a.StartingFailure }),
	newField("running_failure_strategy", ParseRunningFailureStrategy,
		func(a *Application) *RunningFailureStrategy { return &a.RunningFailure }),
	newField("partition_policy", ParsePartitionPolicy, func(a *Application) *PartitionPolicy { return &a.Partition }),
	newField("operational_status", parseStatus, func(a *Application) **Formula { return &a.Formula }),
}

// programFields lists the rule elements that are allowed in program and model elements.
var programFields = []field[Program]{
	newField("identifiers", parseIdentifiers, func(p *Program) *Identifiers { return &p.Identifiers }),
	newField("start_sequence", parseSequence, func(p *Program) *int { return &p.StartSequence }),
	newField("stop_sequence", parseSequence, func(p *Program) *int { return &p.StopSequence }),
	newField("required", parseBoolean, func(p *Program) *bool { return &p.Required }),
	newField("wait_exit", parseBoolean, func(p *Program) *bool { return &p.WaitExit }),
	newField("step_scope", ParseStepScope, func(p *Program) *StepScope { return &p.Scope }),
	newField("expected_loading", parseLoading, func(p *Program) *int { return &p.ExpectedLoad }),
	newField("starting_failure_strategy", ParseStartingFailureStrategy,
		func(p *Program) *StartingFailureStrategy { return &p.StartingFailure }),
	newField("running_failure_strategy", ParseRunningFailureStrategy,
		func(p *Program) *RunningFailureStrategy { return &p.RunningFailure }),
	newField("partition_policy", ParsePartitionPolicy, func(p *Program) *PartitionPolicy { return &p.Partition }),
}

func fieldNames[T any](fields []field[T]) (names []string) {
	for _, f := range fields {
		names = append(names, f.name)
	}
	return names
}

// isRule reports whether an application or a program has a rule with this name.
func isRule(name string) bool {
	return slices.Contains(fieldNames(applicationFields), name) || slices.Contains(fieldNames(programFields), name)
}

// newField builds a field from a parser and a function that returns the address at which to store the parsed
// value.
func newField[T, V any](name string, parse func(string) (V, error), at func(*T) *V) field[T] {
	read := func(text string) (func(*T), error) {
		v, err := parse(text)
		if err != nil {
			return nil, err
		}
		return func(t *T) { *at(t) = v }, nil
	}
	return field[T]{name: name, read: read, format: func(t T) string { return fmt.Sprint(*at(&t)) }}
}

// xmlSpace lists the white space characters that XML Schema strips from numbers and booleans.
const xmlSpace = " \t\r\n"

// parseSequence parses a start or stop sequence, which is an xs:byte. Supvisors ignores negative values.
func parseSequence(text string) (int, error) {
	n, err := strconv.ParseInt(strings.Trim(text, xmlSpace), 10, 8)
	if err != nil {
		return 0, fmt.Errorf("%q is not an integer from 0 to 127", text)
	}
	if n < 0 {
		return 0, fmt.Errorf("a sequence cannot be negative, %w: %d", errIgnored, n)
	}
	return int(n), nil
}

func parseLoading(text string) (int, error) {
	n, err := strconv.Atoi(strings.Trim(text, xmlSpace))
	if err != nil || n < 0 || n > 100 {
		return 0, fmt.Errorf("%q is not an integer from 0 to 100", text)
	}
	return n, nil
}

// parseBoolean parses an xs:boolean, and the other spellings that Supvisors accepts when it runs without schema
// validation.
func parseBoolean(text string) (bool, error) {
	switch strings.ToLower(strings.Trim(text, xmlSpace)) {
	case "true", "yes", "on", "1":
		return true, nil
	case "false", "no", "off", "0":
		return false, nil
	}
	return false, fmt.Errorf("%q is not a boolean, expected true or false", text)
}

// parseIdentifiers splits a list of node names. Set.resolveIdentifiers interprets aliases, "*", "#" and "@"
// after all files are read.
func parseIdentifiers(text string) (Identifiers, error) {
	if text == "" {
		return Identifiers{}, fmt.Errorf("an empty list stands for the default, so %w", errIgnored)
	}
	return Identifiers{Names: splitNames(text)}, nil
}

func parseStatus(text string) (*Formula, error) {
	if text == "" {
		return nil, fmt.Errorf("the formula is empty, so %w", errIgnored)
	}
	f, err := ParseFormula(text)
	if err != nil {
		return nil, fmt.Errorf("%w, %w", err, errIgnored)
	}
	return f, nil
}

func splitNames(text string) []string {
	names := strings.Split(text, ",")
	for i, name := range names {
		names[i] = strings.TrimSpace(name)
	}
	return names
}
