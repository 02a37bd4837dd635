package draft

import (
	"fmt"
	"slices"
	"strings"
)

// Result is the outcome of translating one setting. Larger values are worse outcomes.
type Result int

const (
	Unjudged Result = iota
	Same
	Differs
	LeftOut
)

func (r Result) String() string { return [...]string{"unjudged", "same", "differs", "left out"}[r] }

// Setting is one setting in a source file, and one row of the report. Its methods accept a nil receiver, which
// stands for a default of the original process manager.
type Setting struct {
	File        string
	Line        int
	Section     string // section name, for a systemd unit
	Name, Value string
	// Children holds the entries of a JSON or YAML mapping or list. List items have no name.
	Children Settings
	// InPlace is set if the setting's note is printed inside an edited supervisord.conf.
	InPlace bool

	// Covered means that the note of another setting explains this one too, so it appears only in the report.
	Covered bool

	Result Result
	Text   string
}

// setResult records a result for the setting. The worst result wins, and all reasons for it are kept.
func (s *Setting) setResult(r Result, format string, args ...any) {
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
func (s *Setting) Keep(format string, args ...any) { s.setResult(Same, format, args...) }

// Differ records that the translation has a similar effect, and how it differs.
func (s *Setting) Differ(format string, args ...any) { s.setResult(Differs, format, args...) }

// LeaveOut records that the setting is not translated, with the reason and the remedy.
func (s *Setting) LeaveOut(format string, args ...any) { s.setResult(LeftOut, format, args...) }

// Or returns the value, or a default if there is none.
func (s *Setting) Or(fallback string) string {
	if s == nil || s.Value == "" {
		return fallback
	}
	return s.Value
}

// IsTrue reports whether the value is a word such as "yes" or "true". A missing setting is neither true nor
// false.
func (s *Setting) IsTrue() bool {
	return slices.Contains([]string{"1", "y", "yes", "true", "on"}, strings.ToLower(s.Or("")))
}

// IsFalse reports whether the value is a word such as "no" or "false".
func (s *Setting) IsFalse() bool {
	return slices.Contains([]string{"0", "n", "no", "false", "off"}, strings.ToLower(s.Or("")))
}

// Errorf returns an error that starts with the file and line of the setting.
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

// LastByName maps each name to its last setting. Loops use it to avoid repeated linear searches with Named or
// Last.
func (all Settings) LastByName() map[string]*Setting {
	last := make(map[string]*Setting, len(all))
	for _, s := range all {
		last[s.Name] = s
	}
	return last
}

// Last returns the last setting that has one of the names, or nil if there is none.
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

// Judge records the result r for each setting that does not already have a worse result.
func (all Settings) Judge(r Result, format string, args ...any) {
	for _, s := range all {
		s.setResult(r, format, args...)
	}
}

// Verdict is the predefined result for settings that have no equivalent option. A name that ends with * is a
// prefix.
type Verdict struct {
	Names  string // separated by blanks
	Result Result
	Text   string
}

// JudgeRest applies the first matching verdict to each setting that has no result yet.
func (all Settings) JudgeRest(verdicts []Verdict) {
	for _, v := range verdicts {
		for _, s := range all {
			if s != nil && s.Result == Unjudged && Among(s.Name, v.Names) {
				s.setResult(v.Result, "%s", v.Text)
			}
		}
	}
}

// Among reports whether name is in a space-separated list. An item that ends with * matches as a prefix.
func Among(name, list string) bool {
	for item := range strings.FieldsSeq(list) {
		if prefix, open := strings.CutSuffix(item, "*"); name == item || open && strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}

// List returns the effective entries of a list setting. An empty value resets the list, as in systemd.
func (all Settings) List(names ...string) (kept Settings) {
	for _, s := range all.Named(names...) {
		if s.Value != "" {
			kept = append(kept, s)
			continue
		}
		kept.ReplacedBy(s)
		s.Keep("the empty value resets the list")
		kept = nil
	}
	return kept
}
