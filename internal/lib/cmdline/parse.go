package cmdline

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

var (
	// ErrMissingArgument is wrapped by the error for an option that is given without its value.
	ErrMissingArgument = errors.New("requires argument")
	// ErrUnknownFlag is wrapped by the error for an option that the command does not have.
	ErrUnknownFlag = errors.New("not recognized")
	// ErrHelp is returned by Parse if the command line asks for help.
	ErrHelp = errors.New("help requested")
)

// UnknownFlagError is the error for a long option that the command does not have. It wraps [ErrUnknownFlag].
type UnknownFlagError struct {
	// Name is the option, and Known lists the long options of the command. All lack their dashes.
	Name  string
	Known []string
}

func newUnknownFlagError(name string, flags []Flag) error {
	e := &UnknownFlagError{Name: name}
	for _, f := range flags {
		if f.Long != "" {
			e.Known = append(e.Known, f.Long)
		}
	}
	return e
}

// Error implements error.
func (e *UnknownFlagError) Error() string { return "option --" + e.Name + " " + ErrUnknownFlag.Error() }

// Unwrap returns ErrUnknownFlag.
func (e *UnknownFlagError) Unwrap() error { return ErrUnknownFlag }

// Parse is like Getopt, but flags may also follow other words, up to "--". If --help is among the flags, Parse returns
// ErrHelp even if the line has a mistake.
func Parse(args []string, flags []Flag) (given []Given, words []string, err error) {
	for len(args) > 0 {
		if args[0] == "--" {
			words = append(words, args[1:]...)
			break
		}
		if !IsFlag(args[0]) {
			words = append(words, args[0])
			args = args[1:]
			continue
		}
		found, rest, flagErr := Next(args[0], args[1:], flags)
		given = append(given, found...)
		args = rest
		err = cmp.Or(err, flagErr)
	}
	if slices.ContainsFunc(given, func(g Given) bool { return g.Long == HelpFlag.Long }) {
		err = ErrHelp
	}
	if err != nil {
		return nil, nil, err
	}
	return given, words, nil
}

// IsFlag reports whether a word has the form of a flag. A single dash does not, because it names a standard stream.
func IsFlag(word string) bool { return strings.HasPrefix(word, "-") && word != "-" }

// Next parses one word for which IsFlag is true: a long flag, or one or more short flags. If a value is needed and not
// attached, Next takes it from args. It returns the unread words, also after an error.
func Next(word string, args []string, flags []Flag) (given []Given, rest []string, err error) {
	if long, ok := strings.CutPrefix(word, "--"); ok {
		given, rest, err = longOption(long, args, flags)
	} else {
		given, rest, err = shortOptions(word[1:], args, flags)
	}
	if err != nil {
		return nil, args, err
	}
	return given, rest, nil
}

// Getopt parses a command line as Python's getopt does, with the same error messages. Short flags may be
// combined, long flags may be abbreviated to a unique prefix, and parsing stops at the first argument that is
// not a flag.
func Getopt(args []string, flags []Flag) (given []Given, rest []string, err error) {
	for len(args) > 0 && IsFlag(args[0]) {
		first := args[0]
		args = args[1:]
		if first == "--" {
			break
		}
		var found []Given
		found, args, err = Next(first, args, flags)
		if err != nil {
			return nil, nil, err
		}
		given = append(given, found...)
	}
	return given, args, nil
}

func shortOptions(letters string, args []string, flags []Flag) ([]Given, []string, error) {
	var given []Given
	for letters != "" {
		letter := string([]rune(letters)[0])
		i := slices.IndexFunc(flags, func(f Flag) bool { return f.Short == letter })
		if i < 0 {
			return nil, nil, fmt.Errorf("option -%s %w", letter, ErrUnknownFlag)
		}
		letters = letters[len(letter):]
		g := Given{Flag: flags[i], Name: "-" + letter}
		if flags[i].TakesValue() {
			if letters == "" {
				if len(args) == 0 {
					return nil, nil, fmt.Errorf("option %s %w", g.Name, ErrMissingArgument)
				}
				letters = args[0]
				args = args[1:]
			}
			g.Arg = letters
			letters = ""
		}
		given = append(given, g)
	}
	return given, args, nil
}

func longOption(text string, args []string, flags []Flag) ([]Given, []string, error) {
	name, arg, hasArg := strings.Cut(text, "=")
	i, err := findLong(name, flags)
	if err != nil {
		return nil, nil, err
	}
	f := flags[i]
	g := Given{Flag: flags[i], Name: "--" + f.Long, Arg: arg}
	switch {
	case !f.TakesValue() && hasArg:
		return nil, nil, fmt.Errorf("option %s must not have an argument", g.Name)
	case f.TakesValue() && !hasArg && len(args) == 0:
		return nil, nil, fmt.Errorf("option %s %w", g.Name, ErrMissingArgument)
	case f.TakesValue() && !hasArg:
		g.Arg = args[0]
		args = args[1:]
	}
	return []Given{g}, args, nil
}

// findLong returns the index of the long flag with the given name, or of the only flag that has the name as a
// prefix.
func findLong(name string, flags []Flag) (int, error) {
	var found []int
	for i, f := range flags {
		switch {
		case f.Long == "", !strings.HasPrefix(f.Long, name), len(name) < len(f.Shortest):
		case f.Long == name:
			return i, nil
		default:
			found = append(found, i)
		}
	}
	switch len(found) {
	case 0:
		return 0, newUnknownFlagError(name, flags)
	case 1:
		return found[0], nil
	}
	return 0, fmt.Errorf("option --%s not a unique prefix", name)
}
