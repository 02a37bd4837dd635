package config

import (
	"cmp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// operatorRule says how a user with the role operate may change an option of an app. With the zero value, the option
// must stay as the admin wrote it.
type operatorRule struct {
	// text describes the rule in the manual.
	text string
	// permission completes "an operator may" in a refusal. It is empty if the rule refuses nothing.
	permission string
	// allows reports whether a change is safe, whatever the placeholders in the new value expand to.
	allows func(optionChange) bool
}

// optionChange holds the unexpanded values of one option in two versions. An unset option has the value "".
type optionChange struct {
	admin, proposed *section
	old, new        string
}

// open returns a copy of o that operators may change freely, because it needs none of the daemon's privileges.
func (o option) open() option {
	return o.openIf(operatorRule{text: "any value", allows: func(optionChange) bool { return true }})
}

// openIf returns a copy of o that operators may change as far as the rule allows.
func (o option) openIf(rule operatorRule) option {
	o.operator = rule
	return o
}

// removed is the rule for an option that grants something.
func removed() operatorRule {
	return operatorRule{
		text:       "remove",
		permission: "only remove this option",
		allows:     func(c optionChange) bool { return c.new == "" },
	}
}

// lowered is the rule for an upper limit. fallback is its default, or "" if the default is no limit.
func lowered[T cmp.Ordered](parse func(string) (T, error), fallback string) operatorRule {
	return operatorRule{
		text:       "lower",
		permission: "only lower this limit",
		allows: func(c optionChange) bool {
			oldText := strings.ReplaceAll(cmp.Or(c.old, fallback), "%%", "%")
			old, oldErr := parse(oldText)
			new, newErr := parse(strings.ReplaceAll(cmp.Or(c.new, fallback), "%%", "%"))
			var zero T // Zero would disable the limit.
			return oldText == "" || oldErr == nil && newErr == nil && new > zero && (new <= old || old == zero)
		},
	}
}

// raised is the rule for a number such as nice, where a higher value gives the program a lower priority.
func raised() operatorRule {
	return operatorRule{
		text:       "raise",
		permission: "only raise this number",
		allows: func(c optionChange) bool {
			old, oldErr := ini.Int(cmp.Or(c.old, "0"))
			new, newErr := ini.Int(cmp.Or(c.new, "0"))
			return oldErr == nil && newErr == nil && new >= old
		},
	}
}

// rlimitLowered is the rule for a resource limit. A new limit is refused, because it may exceed the inherited one.
func rlimitLowered(resource int) operatorRule {
	return operatorRule{
		text:       "lower, if set",
		permission: "only lower a limit that an admin has set",
		allows: func(c optionChange) bool {
			old, oldErr := parseRlimit(resource, c.old)
			new, newErr := parseRlimit(resource, c.new)
			return oldErr == nil && newErr == nil && new.Soft <= old.Soft && new.Hard <= old.Hard
		},
	}
}

// adminSetsAny reports whether the admin's version enables one of the options.
func (c optionChange) adminSetsAny(keys ...string) bool {
	return slices.ContainsFunc(keys, func(key string) bool {
		return c.admin.text(key) != "" && !isFalse(c.admin.text(key))
	})
}

// enabled is the rule for a restriction that is on or off. widened lists the options that it would loosen.
func enabled(widened ...string) operatorRule {
	return operatorRule{
		text:       "turn on",
		permission: "only turn this option on, and only if that loosens no other restriction",
		allows: func(c optionChange) bool {
			isOn, _ := ini.Bool(c.new) // An invalid value counts as off.
			return (isOn || c.old == "" || isFalse(c.old)) && !c.adminSetsAny(widened...)
		},
	}
}

// narrowed is the rule for a list of the only paths that a program may use. widened lists the options that a new list
// would loosen.
func narrowed(widened ...string) operatorRule {
	return operatorRule{
		text:       "narrow",
		permission: "only narrow the access to files",
		allows: func(c optionChange) bool {
			if c.old == "" {
				return !c.adminSetsAny(widened...)
			}
			old, new := splitItems(c.old), splitItems(c.new)
			return len(new) > 0 && !slices.ContainsFunc(new, func(item string) bool {
				rest := strings.TrimPrefix(strings.TrimPrefix(item, "%(here)s"), "%(shared)s")
				return !slices.Contains(old, item) || strings.Contains(rest, "%")
			})
		},
	}
}

func fewerCapabilities() operatorRule {
	return operatorRule{
		text:       "narrow",
		permission: "only drop capabilities",
		allows: func(c optionChange) bool {
			old, oldErr := process.ParseCapabilities(cmp.Or(c.old, "none"))
			new, newErr := process.ParseCapabilities(c.new)
			return c.new != "" && oldErr == nil && newErr == nil && *new&^*old == 0
		},
	}
}

func userOfApp() operatorRule {
	return operatorRule{
		text:       "the app's user",
		permission: "only name the app's user",
		allows: func(c optionChange) bool {
			return !c.proposed.runsAsOtherUser() && !strings.Contains(c.new, "%")
		},
	}
}

// unprotected is the rule for the working directory, which protect makes writable.
func unprotected() operatorRule {
	return operatorRule{
		text:       "any value without protect",
		permission: "not change this option under protect=true",
		allows: func(c optionChange) bool {
			return !c.adminSetsAny("protect")
		},
	}
}

// defaultLog is the rule for a log file, which the daemon writes with its own rights.
func defaultLog() operatorRule {
	return operatorRule{
		text:       "AUTO or NONE",
		permission: "only choose AUTO or NONE",
		allows: func(c optionChange) bool {
			return slices.Contains([]string{"", "auto", "none"}, strings.ToLower(c.new))
		},
	}
}

// noUnixSocket is the rule for a health check. The daemon would connect to a Unix socket with its own rights.
func noUnixSocket() operatorRule {
	return operatorRule{
		text:       "any but a Unix socket",
		permission: "not check a Unix socket, or begin the check with a placeholder",
		allows: func(c optionChange) bool {
			text := strings.NewReplacer("%(here)s", "/", "%(shared)s", "/").Replace(strings.ToLower(c.new))
			if end := strings.IndexAny(text, ":/ "); end >= 0 {
				text = text[:end]
			}
			return !strings.Contains(text, "unix") && !strings.Contains(text, "%")
		},
	}
}

// withinApp is the rule for dependencies, because the start of a program also starts those.
func withinApp() operatorRule {
	return operatorRule{
		text:       "programs of the app",
		permission: "only name programs of the app",
		allows: func(c optionChange) bool {
			old, _ := process.ParseDependencies(c.old) // An invalid value allows nothing more.
			new, err := process.ParseDependencies(c.new)
			isForeign := func(need process.Dependency) bool {
				name := strings.TrimPrefix(need.Name, sectionName(c.proposed.app().name)+":")
				isOwn := name != need.Name || c.proposed.doc.Has(Programs.String()+":"+name)
				wasForeign := slices.Contains(old, need) && !c.admin.doc.Has(Programs.String()+":"+name)
				return !isOwn && !wasForeign
			}
			return err == nil && !strings.Contains(c.new, "%") && !slices.ContainsFunc(new, isForeign)
		},
	}
}
