package config

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// cures say what to do about Supervisor's messages, whose words stay as they are because scripts read them.
var cures = map[ini.Kind]string{
	ini.KindBadFormat:              "a percent sign is written %%",
	ini.KindBadEnvironment:         `expected KEY="value",KEY2="value"`,
	ini.KindUnclosedQuote:          "a quote is never closed",
	ini.KindUnknownProgram:         "there is no [program:x] section of that name",
	ini.KindAmbiguousProgram:       "rename one of the two sections",
	ini.KindBadBool:                "expected true or false",
	ini.KindBadAutorestart:         "expected true, false or unexpected",
	ini.KindBadInt:                 "expected a whole number",
	ini.KindBadExitCodes:           "expected numbers of 0 to 255 with commas between them",
	ini.KindBadSignal:              "expected TERM, HUP, INT, QUIT, KILL, USR1 or USR2; stop_command can send several",
	ini.KindBadLogLevel:            "expected critical, error, warn, info, debug, trace or blather",
	ini.KindBadOctal:               "expected digits of 0 to 7, as in 022",
	ini.KindBadMode:                "expected digits of 0 to 7, as in 0700",
	ini.KindBadAddress:             "expected 9001, 127.0.0.1:9001 or [::1]:9001",
	ini.KindBadSocket:              "expected unix:///path or tcp://host:port",
	ini.KindMissingDirectory:       "make it, or name another one",
	ini.KindUnknownUser:            "add the user, or name another one",
	ini.KindMissingProcessNum:      "add process_name=%(program_name)s_%(process_num)02d",
	ini.KindMissingCommand:         "add command=",
	ini.KindMissingSupervisord:     "add [supervisord]",
	ini.KindMissingSectionHeader:   "a section such as [supervisord] must come first",
	ini.KindBadLine:                "expected key=value, [section] or a comment",
	ini.KindStopWithoutKillAsGroup: "remove killasgroup",
}

// cure returns what to do about a problem, "" when its text says it.
func (p Problem) cure() string {
	// These two cures repeat a part of the value.
	if cure := cmp.Or(p.letter(), p.unit()); cure != "" && !p.Sensitive {
		return cure
	}
	switch {
	case p.Kind == ini.KindBadFormat && strings.HasSuffix(p.Key, "_logfile"): // Supervisor expands these options twice.
		return "a percent sign is written %%%% here"
	case p.Kind == ini.KindBadMode && p.Key == "log_mode":
		return "expected digits of 0 to 7, as in 0640"
	case p.lacksEnvironmentVariable():
		return "the environment of the daemon has no such variable; [supervisord] environment= can set it"
	}
	return cures[p.Kind]
}

// expansion is a variable, with what says how it is printed: s for a text, d with or without a width for a number.
var expansion = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`%\((\w+)\)([sd]|0?[0-9]+[sd])?`) })

// letter finds a variable without a letter after its bracket. Python's message does not name it.
func (p Problem) letter() string {
	if p.Kind != ini.KindBadFormat {
		return ""
	}
	for _, found := range expansion().FindAllStringSubmatch(p.Subject, -1) {
		name, kind := found[1], found[2]
		if number := strings.HasSuffix(name, "process_num") || name == "numprocs"; kind == "" ||
			!number && strings.HasSuffix(kind, "d") {
			return "a letter for the kind of value follows the bracket: write %(" + name + ")s"
		}
	}
	return ""
}

// number matches a number with a unit.
var number = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)^([0-9]+) *([a-z]+)$`)
})

// unit returns the cure for a number with a unit that the option does not take.
func (p Problem) unit() string {
	found := number().FindStringSubmatch(p.Subject)
	if p.Kind != ini.KindBadInt || found == nil {
		return ""
	}
	count, unit := found[1], strings.ToLower(found[2])
	if strings.Contains(p.Key, "maxbytes") {
		if size := strings.TrimSuffix(strings.TrimSuffix(unit, "b"), "i"); size == "k" || size == "m" || size == "g" {
			return "write " + count + strings.ToUpper(size) + "B"
		}
		return ""
	}
	seconds := map[string]int{
		"s":       1,
		"sec":     1,
		"secs":    1,
		"seconds": 1,
		"m":       60,
		"min":     60,
		"mins":    60,
		"minutes": 60,
		"h":       3600,
		"hours":   3600,
	}[unit]
	if n, err := strconv.Atoi(count); err == nil && seconds > 0 && strings.HasSuffix(p.Key, "secs") {
		return "the unit is seconds: write " + strconv.Itoa(n*seconds)
	}
	return ""
}
