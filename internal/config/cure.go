package config

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
	"sync"
)

// cures say what to do about Supervisor's messages, whose words stay as they are because scripts read them. The first entry whose words are in a message
// counts.
var cures = []struct{ words, cure string }{
	{"_logfile' is badly formatted", "a percent sign is written %%%% here"},
	{"is badly formatted", "a percent sign is written %%"},
	{"contains names ('ENV_", "the environment of the daemon has no such variable; [supervisord] environment= can set it"},
	{"Unexpected end of key/value pairs", `expected KEY="value",KEY2="value"`},
	{"No closing quotation", "a quote is never closed"},
	{"names unknown program", "there is no [program:x] section of that name"},
	{"is ambiguous (exists", "rename one of the two sections"},
	{"not a valid boolean value", "expected true or false"},
	{"invalid 'autorestart' value", "expected true, false or unexpected"},
	{"invalid literal for int()", "expected a whole number"},
	{"not a valid list of exit codes", "expected numbers of 0 to 255 with commas between them"},
	{"not a valid signal", "expected TERM, HUP, INT, QUIT, KILL, USR1 or USR2; stop_command can send several"},
	{"bad logging level name", "expected critical, error, warn, info, debug, trace or blather"},
	{"can not be converted to an octal type", "expected digits of 0 to 7, as in 022"},
	{"Invalid chmod value", "expected digits of 0 to 7, as in 0700"},
	{"Invalid socket_mode value", "expected digits of 0 to 7, as in 0700"},
	{"Invalid log_mode value", "expected digits of 0 to 7, as in 0640"},
	{"not a valid port number", "expected 9001, 127.0.0.1:9001 or [::1]:9001"},
	{"no port number specified", "expected 9001, 127.0.0.1:9001 or [::1]:9001"},
	{"not a valid address", "expected 9001, 127.0.0.1:9001 or [::1]:9001"},
	{"Bad socket format", "expected unix:///path or tcp://host:port"},
	{"is not an existing directory", "make it, or name another one"},
	{"The directory named as part", "make it, or name another one"},
	{"Invalid user name", "add the user, or name another one"},
	{"must be present within process_name", "add process_name=%(program_name)s_%(process_num)02d"},
	{"does not specify a command", "add command="},
	{"does not include supervisord section", "add [supervisord]"},
	{"contains no section headers", "a section such as [supervisord] must come first"},
	{"contains parsing errors", "expected key=value, [section] or a comment"},
	{"Cannot set stopasgroup=true", "remove killasgroup"},
}

// cure returns what to do about a problem, "" when its text says it.
func (p Problem) cure() string {
	// These two cures repeat a part of the value.
	if cure := cmp.Or(p.letter(), p.unit()); cure != "" && !p.Sensitive {
		return cure
	}
	for _, c := range cures {
		if strings.Contains(p.Text, c.words) {
			return c.cure
		}
	}
	return ""
}

// expansion is a variable, with what says how it is printed: s for a text, d with or without a width for a number.
var expansion = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`%\((\w+)\)([sd]|0?[0-9]+[sd])?`) })

// letter finds a variable without a letter after its bracket. Python's message does not name it.
func (p Problem) letter() string {
	if !strings.Contains(p.Text, "is badly formatted") {
		return ""
	}
	for _, found := range expansion().FindAllStringSubmatch(p.Text, -1) {
		name, kind := found[1], found[2]
		if number := strings.HasSuffix(name, "process_num") || name == "numprocs"; kind == "" || !number && strings.HasSuffix(kind, "d") {
			return "a letter for the kind of value follows the bracket: write %(" + name + ")s"
		}
	}
	return ""
}

// number is a number with a unit, in the error of Python.
var number = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)invalid literal for int\(\) with base 10: '([0-9]+) *([a-z]+)'`)
})

// unit returns the cure for a number with a unit that the option does not take.
func (p Problem) unit() string {
	found := number().FindStringSubmatch(p.Text)
	if found == nil {
		return ""
	}
	count, unit := found[1], strings.ToLower(found[2])
	if strings.Contains(p.Key, "maxbytes") {
		if size := strings.TrimSuffix(strings.TrimSuffix(unit, "b"), "i"); size == "k" || size == "m" || size == "g" {
			return "write " + count + strings.ToUpper(size) + "B"
		}
		return ""
	}
	seconds := map[string]int{"s": 1, "sec": 1, "secs": 1, "seconds": 1, "m": 60, "min": 60, "mins": 60, "minutes": 60, "h": 3600, "hours": 3600}[unit]
	if n, err := strconv.Atoi(count); err == nil && seconds > 0 && strings.HasSuffix(p.Key, "secs") {
		return "the unit is seconds: write " + strconv.Itoa(n*seconds)
	}
	return ""
}
