package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

const sampleHead = `; Sample configuration for supvisors, which also reads Supervisor's files unchanged. To use a section or an option,
; remove the ";" before it. Then run "supvisors check -c FILE".
;
; Each option shows its default, unless its comment begins with "(example)" or "(required)".
;
; - A ";" after a space starts a comment, even inside quotes, so it cuts off a command such as "sh -c 'a ; b'".
; - %(here)s is the directory of this file, and %(ENV_HOME)s is the environment variable HOME. "$HOME" is not expanded.
; - Some systems clean /tmp periodically. For production, move the socket, the log and the pid file elsewhere.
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
			fmt.Fprintf(&b, "%-32s ; %s\n", line, o.sampleComment())
		}
	}
	return b.String()
}

// sampleComment returns the option's description, with a label if the value in the sample is not a default.
func (o option) sampleComment() string {
	switch o.kind {
	case requiredValue:
		return "(required) " + o.help()
	case exampleValue:
		return "(example) " + o.help()
	default:
		return o.help()
	}
}

// documentedOptions returns the options that appear in the sample configuration and the manual, required
// options first.
func (k sectionType) documentedOptions() []option {
	all := slices.DeleteFunc(k.options(blankSection()), func(o option) bool { return o.text == "" })
	order := func(o option) int {
		if o.kind == requiredValue {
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
