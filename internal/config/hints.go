package config

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// hints holds advice to append to Supervisor's error messages. The messages themselves must not change, because
// scripts parse them.
var hints = map[ini.Kind]string{
	ini.KindBadFormat:              "a percent sign is written %%",
	ini.KindBadEnvironment:         `expected KEY="value",KEY2="value"`,
	ini.KindUnclosedQuote:          "a quote is never closed",
	ini.KindUnknownProgram:         "there is no [program:x] section of that name",
	ini.KindAmbiguousProgram:       "rename one of the two sections",
	ini.KindBadBool:                "expected true or false",
	ini.KindBadAutorestart:         "expected true, false or unexpected",
	ini.KindBadInt:                 "expected a whole number",
	ini.KindBadExitCodes:           "expected numbers from 0 to 255, separated by commas",
	ini.KindBadSignal:              "expected TERM, HUP, INT, QUIT, KILL, USR1 or USR2; stop_command can send several",
	ini.KindBadLogLevel:            "expected critical, error, warn, info, debug, trace or blather",
	ini.KindBadOctal:               "expected octal digits, as in 022",
	ini.KindBadMode:                "expected octal digits, as in 0700",
	ini.KindBadAddress:             "expected 9001, 127.0.0.1:9001 or [::1]:9001",
	ini.KindBadSocket:              "expected unix:///path or tcp://host:port",
	ini.KindMissingDirectory:       "create the directory, or choose another one",
	ini.KindUnknownUser:            "add the user, or name another one",
	ini.KindMissingProcessNum:      "add process_name=%(program_name)s_%(process_num)02d",
	ini.KindMissingCommand:         "add command=",
	ini.KindMissingSupervisord:     "add [supervisord]",
	ini.KindMissingSectionHeader:   "a section such as [supervisord] must come first",
	ini.KindBadLine:                "expected key=value, [section] or a comment",
	ini.KindStopWithoutKillAsGroup: "remove killasgroup",
}

// hint returns advice on how to fix the problem, or "" if there is none.
func (p Problem) hint() string {
	// These two hints quote part of the value, so sensitive problems do not get them.
	if hint := cmp.Or(p.formatVerbHint(), p.unitHint()); hint != "" && !p.Sensitive {
		return hint
	}
	switch {
	case p.Kind == ini.KindBadFormat && strings.HasSuffix(p.Key, "_logfile"): // Supervisor expands these options twice.
		return "a percent sign is written %%%% here"
	case p.Kind == ini.KindBadMode && p.Key == "log_mode":
		return "expected octal digits, as in 0640"
	case p.Kind == ini.KindUnknownVariable && p.Subject == "port":
		return "%(port)d needs the options replicas and port, and works only in options that can differ between processes"
	case p.Kind == ini.KindUnknownVariable && p.Subject == "numprocs":
		return "%(numprocs)d works only without replicas, and only in options that can differ between processes"
	case p.lacksEnvironmentVariable():
		return "the environment of the daemon has no such variable; [supervisord] environment= can set it"
	}
	return hints[p.Kind]
}

// expansion matches a placeholder such as %(name)s or %(process_num)02d. It captures the name and the optional
// format verb.
var expansion = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`%\((\w+)\)([sd]|0?[0-9]+[sd])?`) })

// formatVerbHint returns a hint for a placeholder whose format verb is missing or wrong, as in "%(here)/log".
// Python's error message does not name the placeholder.
func (p Problem) formatVerbHint() string {
	if p.Kind != ini.KindBadFormat {
		return ""
	}
	for _, found := range expansion().FindAllStringSubmatch(p.Subject, -1) {
		name, kind := found[1], found[2]
		isNumber := strings.HasSuffix(name, "process_num") || name == "numprocs" || name == "port"
		if kind == "" || !isNumber && strings.HasSuffix(kind, "d") {
			return "the placeholder needs the letter s after its closing parenthesis: write %(" + name + ")s"
		}
	}
	return ""
}

// numberWithUnit matches a number followed by a unit, such as "10s" or "5 MiB".
var numberWithUnit = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)^([0-9]+) *([a-z]+)$`)
})

// unitHint returns a hint for a number with a unit that the option does not accept, or "".
func (p Problem) unitHint() string {
	found := numberWithUnit().FindStringSubmatch(p.Subject)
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
