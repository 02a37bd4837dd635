package ini

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Vars holds the variables for %(name)s placeholders. A value is a string or an int. Ints allow formats such as
// %(process_num)02d.
type Vars map[string]any

// EnvVars converts NAME=value strings into variables named ENV_NAME.
func EnvVars(environ []string) Vars {
	vars := Vars{}
	for _, pair := range environ {
		if name, value, ok := strings.Cut(pair, "="); ok && name != "" {
			vars["ENV_"+name] = value
		}
	}
	return vars
}

// maxWidth bounds the width and precision of a conversion, so that one line cannot fill the memory.
const maxWidth = 4096

// Expand replaces %(name)s and Python's other format conversions in text. The values of variables are not
// expanded again. If several maps define a name, the first wins. option is the name to show in errors, whose
// messages match Supervisor's.
//
// A single %s without a name, as in "date +%s", is left unchanged. Supervisor also accepts it, but substitutes
// its whole dictionary of variables.
func Expand(text, option string, vars ...Vars) (string, error) {
	if !strings.Contains(text, "%") {
		return text, nil
	}
	e := expander{rest: text, vars: vars}
	for e.rest != "" {
		if err := e.next(); err != nil {
			if missing, ok := err.(missingName); ok {
				brief := fmt.Sprintf("Format string %s for %s contains names (%s) which cannot be expanded",
					Repr(text), Repr(option), Repr(string(missing)))
				return "", &Error{
					Kind:    KindUnknownVariable,
					Subject: string(missing),
					Brief:   brief,
					Text:    brief + ". Available names: " + strings.Join(variableNames(vars), ", "),
				}
			}
			return "", &Error{
				Kind:    KindBadFormat,
				Subject: text,
				Text:    fmt.Sprintf("Format string %s for %s is badly formatted: %v", Repr(text), Repr(option), err),
			}
		}
	}
	return e.out.String(), nil
}

// variableNames returns the sorted names of all variables.
func variableNames(vars []Vars) []string {
	all := Vars{}
	for _, v := range vars {
		maps.Copy(all, v)
	}
	return slices.Sorted(maps.Keys(all))
}

// missingName is the error for a variable that does not exist.
type missingName string

func (m missingName) Error() string { return string(m) }

type expander struct {
	rest string
	// at counts the characters consumed so far, for the index in Python's error messages.
	at   int
	vars []Vars
	out  strings.Builder
	// used is true after the first conversion. As in Python, a later conversion without a name is an error.
	used bool
}

// next copies the text up to the next '%' and expands the conversion that begins there.
func (e *expander) next() error {
	plain, rest, found := strings.Cut(e.rest, "%")
	e.out.WriteString(plain)
	e.rest = rest
	e.at += utf8.RuneCountInString(plain)
	if !found {
		return nil
	}
	e.at++
	return e.expandConversion()
}

func (e *expander) take() (rune, error) {
	if e.rest == "" {
		return 0, fmt.Errorf("incomplete format")
	}
	r, size := utf8.DecodeRuneInString(e.rest)
	e.rest = e.rest[size:]
	e.at++
	return r, nil
}

func (e *expander) takeWhile(set string) string {
	n := len(e.rest) - len(strings.TrimLeft(e.rest, set))
	s := e.rest[:n]
	e.rest = e.rest[n:]
	e.at += n
	return s
}

// expandConversion expands the part after a '%': name, flags, width, precision, an ignored length modifier and
// the verb.
func (e *expander) expandConversion() error {
	if strings.HasPrefix(e.rest, "%") {
		e.rest = e.rest[1:]
		e.at += 1
		e.out.WriteByte('%')
		return nil
	}
	start := e.rest
	value, named, err := e.readVariable()
	if err != nil {
		return err
	}
	flags := e.takeWhile("-+ #0")
	width := e.takeWhile("0123456789")
	precision := ""
	if strings.HasPrefix(e.rest, ".") {
		e.rest = e.rest[1:]
		e.at += 1
		precision = "." + e.takeWhile("0123456789")
	}
	for _, n := range []string{width, strings.TrimLeft(precision, ".")} {
		// The prefix "0" makes a missing number parse as zero.
		if i, err := strconv.Atoi("0" + n); err != nil || i > maxWidth {
			return fmt.Errorf("width too big")
		}
	}
	if e.rest != "" && strings.IndexByte("hlL", e.rest[0]) >= 0 {
		e.rest = e.rest[1:]
		e.at += 1
	}
	verb, err := e.take()
	if err != nil {
		return err
	}
	if !named {
		if e.used {
			return fmt.Errorf("not enough arguments for format string")
		}
		value = nameless("%" + start[:len(start)-len(e.rest)])
	}
	e.used = true
	text, err := convert(value, verb, flags, width, precision)
	if err == errUnknownVerb {
		return fmt.Errorf("unsupported format character %s (0x%x) at index %d", quoteVerb(verb), verb, e.at-1)
	}
	e.out.WriteString(text)
	return err
}

// nameless is the value of a conversion without a name. It holds the conversion's own text, where Python would
// use the whole dictionary.
type nameless string

// quoteVerb quotes a format verb for an error message. As in Python, a character outside printable ASCII
// becomes "?".
func quoteVerb(verb rune) string {
	if verb < 0x20 || verb > 0x7e {
		verb = '?'
	}
	return "'" + string(verb) + "'"
}

// readVariable consumes the "(name)" of a conversion and returns the variable's value. The name may contain
// balanced parentheses.
func (e *expander) readVariable() (value any, ok bool, err error) {
	if !strings.HasPrefix(e.rest, "(") {
		return nil, false, nil
	}
	depth := 0
	for i, r := range e.rest {
		switch r {
		case '(':
			depth++
		case ')':
			depth--
		}
		if depth == 0 {
			name := e.rest[1:i]
			e.at += utf8.RuneCountInString(name) + 2
			e.rest = e.rest[i+1:]
			for _, vars := range e.vars {
				value, ok = vars[name]
				if ok {
					return value, true, nil
				}
			}
			return nil, false, missingName(name)
		}
	}
	return nil, false, fmt.Errorf("incomplete format key")
}

// errUnknownVerb reports an unsupported format verb.
var errUnknownVerb = fmt.Errorf("unsupported format character")

func convert(value any, verb rune, flags, width, precision string) (string, error) {
	number, isNumber := value.(int)
	written, isNameless := value.(nameless)
	kind := "str"
	if isNameless {
		kind = "dict"
	}
	switch verb {
	case 's', 'r', 'a':
		if isNameless {
			return string(written), nil
		}
		text := fmt.Sprint(value)
		if verb != 's' && !isNumber {
			text = Repr(text)
		}
		return fmt.Sprintf("%"+filterFlags(flags, "-")+width+precision+"s", text), nil
	case 'd', 'i', 'u':
		if !isNumber {
			return "", fmt.Errorf("%%%c format: a real number is required, not %s", verb, kind)
		}
		return fmt.Sprintf("%"+filterFlags(flags, "-+ 0")+width+precision+"d", number), nil
	case 'x', 'X', 'o':
		if !isNumber {
			return "", fmt.Errorf("%%%c format: an integer is required, not %s", verb, kind)
		}
		if verb == 'o' && strings.Contains(flags, "#") {
			verb, flags = 'O', strings.ReplaceAll(flags, "#", "")
		}
		return fmt.Sprintf("%"+flags+width+precision+string(verb), number), nil
	case 'e', 'E', 'f', 'F', 'g', 'G':
		if !isNumber {
			return "", fmt.Errorf("must be real number, not %s", kind)
		}
		if verb == 'g' || verb == 'G' {
			flags = strings.ReplaceAll(flags, "#", "")
			if precision == "" {
				precision = ".6"
			}
		}
		return fmt.Sprintf("%"+flags+width+precision+string(verb), float64(number)), nil
	case 'c':
		text, isText := value.(string)
		switch {
		case isNumber && number >= 0 && number <= utf8.MaxRune:
			text = string(rune(number))
		case isNumber:
			return "", fmt.Errorf("%%c arg not in range(0x110000)")
		case !isText || utf8.RuneCountInString(text) != 1:
			return "", fmt.Errorf("%%c requires int or char")
		}
		return fmt.Sprintf("%"+filterFlags(flags, "-")+width+"s", text), nil
	default:
		return "", errUnknownVerb
	}
}

// filterFlags returns the characters of flags that are also in set.
func filterFlags(flags, set string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(set, r) {
			return r
		}
		return -1
	}, flags)
}
