package importer

import (
	"fmt"
	"slices"
	"strings"
)

// result is the outcome of the translation of one setting. A larger one is worse.
type result int

const (
	unjudged result = iota
	same
	differs
	leftOut
)

func (r result) String() string { return [...]string{"unjudged", "same", "differs", "left out"}[r] }

// setting is one thing that a source file says, and one row of the report. Its methods accept nil, which stands for a
// default of the source.
type setting struct {
	file        string
	line        int
	section     string // of a systemd unit
	name, value string
	children    settings // of a mapping or a list in JSON or YAML; the items of a list have no name
	inPlace     bool     // its note is part of an edited supervisord.conf

	result result
	text   string
}

// judge keeps the worst result, with all its reasons.
func (s *setting) judge(r result, format string, args ...any) {
	text := oneLine(fmt.Sprintf(format, args...))
	switch {
	case s == nil || r < s.result:
	case r > s.result:
		s.result, s.text = r, text
	case !strings.Contains(s.text, text):
		s.text += "; " + text
	}
}

func (s *setting) keep(format string, args ...any)     { s.judge(same, format, args...) }
func (s *setting) differ(format string, args ...any)   { s.judge(differs, format, args...) }
func (s *setting) leaveOut(format string, args ...any) { s.judge(leftOut, format, args...) }

// or returns the value, or a default if there is none.
func (s *setting) or(fallback string) string {
	if s == nil || s.value == "" {
		return fallback
	}
	return s.value
}

func (s *setting) isTrue() bool {
	return slices.Contains([]string{"1", "y", "yes", "true", "on"}, strings.ToLower(s.or("")))
}

func (s *setting) isFalse() bool {
	return slices.Contains([]string{"0", "n", "no", "false", "off"}, strings.ToLower(s.or("")))
}

// errorf returns an error that begins with the place of the setting.
func (s *setting) errorf(format string, args ...any) error {
	return fmt.Errorf("%s:%d: %s", s.file, s.line, fmt.Sprintf(format, args...))
}

// note returns the comment line for the output, "" if the setting needs none.
func (s *setting) note() string {
	if s == nil || s.result == same {
		return ""
	}
	return fmt.Sprintf("; %s: %s: %s\n", s.result, oneLine(s.name+"="+s.value), s.text)
}

func oneLine(text string) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(text, percent, "%")), " ")
}

type settings []*setting

// named returns the settings that have one of the names.
func (all settings) named(names ...string) settings {
	var found settings
	for _, s := range all {
		if slices.Contains(names, s.name) {
			found = append(found, s)
		}
	}
	return found
}

// lastByName returns the last setting of each name. A loop over settings uses it in place of named and last.
func (all settings) lastByName() map[string]*setting {
	last := make(map[string]*setting, len(all))
	for _, s := range all {
		last[s.name] = s
	}
	return last
}

// last returns the setting that counts among those with one of the names, nil if there is none.
func (all settings) last(names ...string) *setting {
	found := all.named(names...)
	if len(found) == 0 {
		return nil
	}
	last := found[len(found)-1]
	found[:len(found)-1].replacedBy(last)
	return last
}

func (all settings) replacedBy(later *setting) {
	all.judge(same, "%s:%d replaces it", later.file, later.line)
}

func (all settings) judge(r result, format string, args ...any) {
	for _, s := range all {
		s.judge(r, format, args...)
	}
}

// verdict is the fixed result of settings that become no option. A name that ends with a star is a prefix.
type verdict struct {
	names  string // separated by blanks
	result result
	text   string
}

// judgeRest gives each setting without a result the first verdict that names it.
func (all settings) judgeRest(verdicts []verdict) {
	for _, v := range verdicts {
		for _, s := range all {
			if s != nil && s.result == unjudged && among(s.name, v.names) {
				s.judge(v.result, "%s", v.text)
			}
		}
	}
}

// among reports whether a name is in a list that blanks separate. An item that ends with a star is a prefix.
func among(name, list string) bool {
	for item := range strings.FieldsSeq(list) {
		if prefix, open := strings.CutSuffix(item, "*"); name == item || open && strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}
