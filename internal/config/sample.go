package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

const sampleHead = `; A configuration for supvisors, which reads the files of Supervisor as they are. Take away the ";" before a section and the options that
; you need, then run "supvisors check -c FILE".
;
; After a ";" stands the default of an option. Where there is none, the value is an example and its comment says "e.g.".
;
; - A comment in a line needs a blank before its ";": this cuts a command like "sh -c 'a ; b'" short, too.
; - %(here)s is the directory of this file, %(ENV_HOME)s a variable of the environment; "~" and "$HOME" mean nothing in a value.
; - Some systems empty /tmp from time to time. Choose other places for the socket and the files there before you rely on them.
`

// Sample returns a sample configuration file with every option. Options that are not needed are commented out.
func Sample() string {
	var b strings.Builder
	b.WriteString(sampleHead)
	for _, k := range sectionTypes {
		if SectionKind(k.header) == appKind {
			continue
		}
		b.WriteByte('\n')
		if k.text != "" {
			fmt.Fprintf(&b, "; %s\n", k.text)
		}
		fmt.Fprintf(&b, "%s[%s]\n", commentUnless(k.enabledInSample != ""), k.header)
		for _, o := range k.documentedOptions() {
			line := commentUnless(slices.Contains(strings.Fields(k.enabledInSample), o.name)) + o.name + "=" + o.value
			fmt.Fprintf(&b, "%-32s ; %s\n", line, o.text)
		}
	}
	return b.String()
}

// documentedOptions returns the options that appear in the sample configuration and the manual, required
// options first.
func (k sectionType) documentedOptions() []option {
	all := slices.DeleteFunc(k.options(blankSection()), func(o option) bool { return o.text == "" })
	order := func(o option) int {
		if strings.HasPrefix(o.text, "e.g. needed") {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(all, func(a, b option) int { return cmp.Compare(order(a), order(b)) })
	return all
}

// commentUnless returns the comment character ";", or "" if the line is enabled.
func commentUnless(isEnabled bool) string {
	if isEnabled {
		return ""
	}
	return ";"
}
