package draft

import (
	"fmt"
	"slices"
	"strings"
)

// Result is the outcome of the translation of one setting. A larger one is worse.
type Result int

const (
	Unjudged Result = iota
	Same
	Differs
	LeftOut
)

func (r Result) String() string { return [...]string{"unjudged", "same", "differs", "left out"}[r] }

// Setting is one thing that a source file says, and one row of the report. Its methods accept nil, which stands for a
// default of the source.
type Setting struct {
	File        string
	Line        int
	Section     string // of a systemd unit
	Name, Value string
	Children    Settings // of a mapping or a list in JSON or YAML; the items of a list have no name
	InPlace     bool     // its note is part of an edited supervisord.conf

	// Covered means that the note of another setting explains this one too, so it appears only in the report.
	Covered bool

	Result Result
	Text   string
}

// judge keeps the worst result, with all its reasons.
func (s *Setting) judge(r Result, format string, args ...any) {
	text := OneLine(fmt.Sprintf(format, args...))
	switch {
	case s == nil || r < s.Result:
	case r > s.Result:
		s.Result = r
		s.Text = text
	case !strings.Contains(s.Text, text):
		s.Text += "; " + text
	}
}

// Keep records that the setting has the same effect, unless it has a worse result.
func (s *Setting) Keep(format string, args ...any) { s.judge(Same, format, args...) }

// Differ records that the translation has a similar effect, and how it differs.
func (s *Setting) Differ(format string, args ...any) { s.judge(Differs, format, args...) }

// LeaveOut records that the setting is not translated, with the reason and the remedy.
func (s *Setting) LeaveOut(format string, args ...any) { s.judge(LeftOut, format, args...) }

// Or returns the value, or a default if there is none.
func (s *Setting) Or(fallback string) string {
	if s == nil || s.Value == "" {
		return fallback
	}
	return s.Value
}

// IsTrue reports whether the value is a word for yes. A missing setting is neither true nor false.
func (s *Setting) IsTrue() bool {
	return slices.Contains([]string{"1", "y", "yes", "true", "on"}, strings.ToLower(s.Or("")))
}

// IsFalse reports whether the value is a word for no.
func (s *Setting) IsFalse() bool {
	return slices.Contains([]string{"0", "n", "no", "false", "off"}, strings.ToLower(s.Or("")))
}

// Errorf returns an error that begins with the place of the setting.
func (s *Setting) Errorf(format string, args ...any) error {
	return fmt.Errorf("%s:%d: %s", s.File, s.Line, fmt.Sprintf(format, args...))
}

// Note returns the comment line for the output, "" if the setting needs none.
func (s *Setting) Note() string {
	if s == nil || s.Result == Same {
		return ""
	}
	return fmt.Sprintf("; %s: %s: %s\n", s.Result, OneLine(s.Name+"="+s.Value), s.Text)
}

// OneLine makes a text fit for a comment by replacing each run of white space with a blank.
func OneLine(text string) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(text, percent, "%")), " ")
}

// Settings is a list of settings in the order of their files.
type Settings []*Setting

// Named returns the settings that have one of the names.
func (all Settings) Named(names ...string) Settings {
	var found Settings
	for _, s := range all {
		if slices.Contains(names, s.Name) {
			found = append(found, s)
		}
	}
	return found
}

// LastByName returns the last setting of each name. A loop over settings uses it in place of named and last.
func (all Settings) LastByName() map[string]*Setting {
	last := make(map[string]*Setting, len(all))
	for _, s := range all {
		last[s.Name] = s
	}
	return last
}

// Last returns the setting that counts among those with one of the names, nil if there is none.
func (all Settings) Last(names ...string) *Setting {
	found := all.Named(names...)
	if len(found) == 0 {
		return nil
	}
	last := found[len(found)-1]
	found[:len(found)-1].ReplacedBy(last)
	return last
}

// ReplacedBy records that a later setting takes the place of these.
func (all Settings) ReplacedBy(later *Setting) {
	all.Judge(Same, "%s:%d replaces it", later.File, later.Line)
}

// Judge gives each setting a result, unless it has a worse one.
func (all Settings) Judge(r Result, format string, args ...any) {
	for _, s := range all {
		s.judge(r, format, args...)
	}
}

// Verdict is the fixed result of settings that become no option. A name that ends with a star is a prefix.
type Verdict struct {
	Names  string // separated by blanks
	Result Result
	Text   string
}

// JudgeRest gives each setting without a result the first verdict that names it.
func (all Settings) JudgeRest(verdicts []Verdict) {
	for _, v := range verdicts {
		for _, s := range all {
			if s != nil && s.Result == Unjudged && Among(s.Name, v.Names) {
				s.judge(v.Result, "%s", v.Text)
			}
		}
	}
}

// Among reports whether a name is in a list that blanks separate. An item that ends with a star is a prefix.
func Among(name, list string) bool {
	for item := range strings.FieldsSeq(list) {
		if prefix, open := strings.CutSuffix(item, "*"); name == item || open && strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}

// List returns the settings of a list that count: those after the last empty one.
func (all Settings) List(names ...string) (kept Settings) {
	for _, s := range all.Named(names...) {
		if s.Value != "" {
			kept = append(kept, s)
			continue
		}
		kept.ReplacedBy(s)
		s.Keep("it empties the list")
		kept = nil
	}
	return kept
}
