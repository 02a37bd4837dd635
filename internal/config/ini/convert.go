package ini

import (
	"fmt"
	"log/slog"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/lib/posix"
)

// intText matches the syntax that Python's int function accepts, except for non-ASCII digits.
var intText = regexp.MustCompile(`^[+-]?[0-9]+(_[0-9]+)*$`)

// Int parses a decimal integer as Python's int function does.
func Int(s string) (int, error) {
	n, err := parseInt(s, strconv.IntSize)
	return int(n), err
}

// parseInt is Int for a number of the given size in bits.
func parseInt(s string, bitSize int) (int64, error) {
	text := strip(s)
	if !intText.MatchString(text) {
		return 0, &Error{Kind: KindBadInt, Subject: s, Text: "invalid literal for int() with base 10: " + Repr(s)}
	}
	n, err := strconv.ParseInt(strings.ReplaceAll(text, "_", ""), 10, bitSize)
	if err != nil {
		return 0, fmt.Errorf("number out of range: %s", Repr(s))
	}
	return n, nil
}

// Bool parses yes, true, on and 1 as true, and no, false, off and 0 as false. It ignores case.
func Bool(s string) (bool, error) {
	switch strings.ToLower(s) {
	case "yes", "true", "on", "1":
		return true, nil
	case "no", "false", "off", "0":
		return false, nil
	default:
		return false, Errorf(KindBadBool, "not a valid boolean value: %s", Repr(s))
	}
}

// List splits s at commas and trims white space from each item. Items may be empty. An empty string yields nil.
func List(s string) []string {
	if s == "" {
		return nil
	}
	items := strings.Split(s, ",")
	for i := range items {
		items[i] = strip(items[i])
	}
	return items
}

// sizeUnits maps each suffix of a byte size to its multiplier.
var sizeUnits = map[string]int64{"kb": 1 << 10, "mb": 1 << 20, "gb": 1 << 30}

// ByteSize parses a number of bytes with an optional suffix KB, MB or GB. The suffixes are powers of 1024.
func ByteSize(s string) (int64, error) {
	text, unit := strings.ToLower(s), int64(1)
	if n := len(text) - 2; n >= 0 {
		if u, ok := sizeUnits[text[n:]]; ok {
			text = text[:n]
			unit = u
		}
	}
	n, err := parseInt(text, 64)
	if err != nil {
		return 0, err
	}
	size := n * unit
	if size/unit != n {
		return 0, fmt.Errorf("number out of range: %s", Repr(s))
	}
	return size, nil
}

// ExitCodes parses a comma-separated list of exit codes from 0 to 255.
func ExitCodes(s string) ([]int, error) {
	codes := []int{}
	if s == "" {
		return codes, nil
	}
	for item := range strings.SplitSeq(s, ",") {
		n, err := Int(item)
		if err != nil || n < 0 || n > 255 {
			return nil, Errorf(KindBadExitCodes, "not a valid list of exit codes: %s", Repr(s))
		}
		codes = append(codes, n)
	}
	return codes, nil
}

// Octal parses a file mode or umask as Python's int(s, 8) does. The prefix 0o is optional.
func Octal(s string) (int, error) {
	text := strings.TrimPrefix(strings.ToLower(strip(s)), "+")
	if !strings.HasPrefix(text, "0o") && !strings.HasPrefix(text, "_") {
		text = "0o" + text
	}
	// With base 0, Go accepts underscores between digits just as Python does.
	n, err := strconv.ParseUint(text, 0, 16)
	if err != nil || n > 0o7777 {
		return 0, Errorf(KindBadOctal, "%s can not be converted to an octal type", s)
	}
	return int(n), nil
}

// signalAliases maps the alternative signal names that Python accepts to the usual names.
var signalAliases = map[string]string{"SIGCLD": "SIGCHLD", "SIGIOT": "SIGABRT", "SIGPOLL": "SIGIO"}

// Python has names for these two real-time signals, so Supervisor also accepts their numbers.
const (
	sigRTMin = syscall.Signal(34)
	sigRTMax = syscall.Signal(64)
)

// Signal parses a signal number or name. The name is case-insensitive, and the prefix SIG is optional.
func Signal(s string) (syscall.Signal, error) {
	if n, err := Int(s); err == nil {
		sig := syscall.Signal(n)
		if n == 0 || posix.SignalName(sig) != "" || sig == sigRTMin || sig == sigRTMax {
			return sig, nil
		}
		return 0, Errorf(KindBadSignal, "value %s is not a valid signal number", Repr(s))
	}
	name := strings.ToUpper(strip(s))
	if !strings.HasPrefix(name, "SIG") {
		name = "SIG" + name
	}
	switch name {
	case "SIGRTMIN":
		return sigRTMin, nil
	case "SIGRTMAX":
		return sigRTMax, nil
	}
	if usual, ok := signalAliases[name]; ok {
		name = usual
	}
	if sig := posix.SignalNum(name); sig != 0 {
		return sig, nil
	}
	return 0, Errorf(KindBadSignal, "value %s is not a valid signal name", Repr(s))
}

// levels maps Supervisor's log level names to slog levels.
var levels = map[string]slog.Level{
	"critical": slog.LevelError + 4,
	"error":    slog.LevelError,
	"warn":     slog.LevelWarn,
	"info":     slog.LevelInfo,
	"debug":    slog.LevelDebug,
	"trace":    slog.LevelDebug - 4,
	"blather":  slog.LevelDebug - 8,
}

// Level parses the name of a Supervisor log level, ignoring case.
func Level(s string) (slog.Level, error) {
	level, ok := levels[strings.ToLower(s)]
	if !ok {
		return 0, Errorf(KindBadLogLevel, "bad logging level name %s", Repr(s))
	}
	return level, nil
}
