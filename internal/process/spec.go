package process

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/secret"
)

// Autorestart says when an exited process is started again (Supervisor's autorestart option).
type Autorestart int

// The values of Autorestart.
const (
	RestartNever      Autorestart = 0 // autorestart=false
	RestartUnexpected Autorestart = 1 // autorestart=unexpected: when the exit code is not in ExitCodes
	RestartAlways     Autorestart = 2 // autorestart=true
)

// EndDaemon says when the end of a process also ends the daemon (end_daemon), for containers.
type EndDaemon int

// The values of EndDaemon.
const (
	EndNever    EndDaemon = 0
	EndOnFatal  EndDaemon = 1 // when it is FATAL
	EndOnExited EndDaemon = 2 // when it is FATAL, or EXITED and not started again
)

var endDaemonNames = []string{"never", "fatal", "exited"}

// String returns the value of end_daemon.
func (e EndDaemon) String() string { return endDaemonNames[e] }

// ParseEndDaemon reads a value of end_daemon, in any case.
func ParseEndDaemon(s string) (EndDaemon, error) {
	return parseWord[EndDaemon](endDaemonNames, s)
}

// parseWord returns which of some words s is, in any case.
func parseWord[T ~int](words []string, s string) (T, error) {
	i := slices.Index(words, strings.ToLower(s))
	if i < 0 {
		return 0, fmt.Errorf("%q is not one of %s", s, strings.Join(words, ", "))
	}
	return T(i), nil
}

// EnvVar is one environment variable. A slice of them keeps the order of the configuration.
type EnvVar struct {
	Name  string        `json:"Name"`
	Value secret.String `json:"Value"`
}

// MarshalJSON implements [json.Marshaler]. It writes the real value, because the JSON of a Spec is handed to the next
// binary in an upgrade and is hashed to detect changes. Never send that JSON to a client.
func (v EnvVar) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct {
		Name  string `json:"Name"`
		Value string `json:"Value"`
	}{Name: v.Name, Value: v.Value.Reveal()})
}

// Limit is one resource limit of a child, as setrlimit(2) takes it.
type Limit struct {
	Resource int    `json:"Resource"` // RLIMIT_…
	Soft     uint64 `json:"Soft"`
	Hard     uint64 `json:"Hard"`
}

// Spec is everything the configuration says about one process: options of the program section after expansion,
// one Spec for each of its numprocs. It is a value; two Specs are compared with Equal to find changed programs.
type Spec struct {
	Program string `json:"Program"` // name of the [program:x] section
	Group   string `json:"Group"`   // group the process lives in
	Name    string `json:"Name"`    // expanded process_name
	Index   int    `json:"Index"`   // process_num - numprocs_start

	Command      string         `json:"Command"`   // expanded, split by shlex only when the process is spawned
	Directory    string         `json:"Directory"` // "" keeps the directory of the daemon
	User         string         `json:"User"`      // as written; "" keeps the user of the daemon
	UID          int            `json:"UID"`       // resolved user, -1 when User is ""
	Umask        int            `json:"Umask"`     // -1 keeps the umask of the daemon
	Limits       []Limit        `json:"Limits"`    // resource limits of the child; none keeps those of the daemon
	Priority     int            `json:"Priority"`
	Autostart    bool           `json:"Autostart"`
	Autorestart  Autorestart    `json:"Autorestart"`
	StartSecs    int            `json:"StartSecs"` // seconds
	StartRetries int            `json:"StartRetries"`
	ExitCodes    []int          `json:"ExitCodes"`
	StopSignal   syscall.Signal `json:"StopSignal"`
	StopWaitSecs int            `json:"StopWaitSecs"` // seconds between the stop signal and SIGKILL
	StopAsGroup  bool           `json:"StopAsGroup"`
	KillAsGroup  bool           `json:"KillAsGroup"`
	EndDaemon    EndDaemon      `json:"EndDaemon"`
	Care
	Resources
	Job
	Protection Protection `json:"Protection,omitzero"`

	RedirectStderr bool     `json:"RedirectStderr"`
	Stdout         LogSpec  `json:"Stdout"`
	Stderr         LogSpec  `json:"Stderr"`
	Environment    []EnvVar `json:"Environment"`   // of [supervisord], then of the section; each name once
	ServerURL      string   `json:"ServerURL"`     // value of SUPERVISOR_SERVER_URL, "" when AUTO found no server
	AutoServerURL  bool     `json:"AutoServerURL"` // ServerURL was found by AUTO; getAllConfigInfo then shows "none"

	// Listener marks a process of an [eventlistener:x]: its stdin and stdout carry the listener protocol.
	Listener bool `json:"Listener"`
	// FastCGI is the socket of a [fcgi-program:x] that is handed to the child as descriptor 0, "" otherwise.
	FastCGI string `json:"FastCGI"`
}

// Namespec returns the name of the process.
func (s *Spec) Namespec() Namespec { return Namespec{Group: s.Group, Process: s.Name} }

// StartTime is how long a start may take, from the wish to RUNNING or a failure. What the process waits for does not count.
func (s *Spec) StartTime() time.Duration {
	d := Seconds(s.StartSecs)
	if s.Ready.Kind != NoCheck {
		d = s.ReadyTimeout
	}
	for _, h := range []Hook{PreStart, PostStop} { // that of the run before may go on
		d += s.hookTime(h)
	}
	return d
}

// StopTime is how long a stop may take before SIGKILL. It does not include the time for the dependents, which stop first.
func (s *Spec) StopTime() time.Duration { return Seconds(s.StopWaitSecs) + s.hookTime(PreStop) }

func (s *Spec) hookTime(h Hook) time.Duration {
	if s.Hooks[h] == "" {
		return 0
	}
	return s.HookTimeout
}

// Expects reports whether an exit with this code is an expected one. Death by a signal has the code -1.
func (s *Spec) Expects(code int) bool { return slices.Contains(s.ExitCodes, code) }

// Restarts reports whether autorestart wants the process back after it exited from RUNNING with this code.
func (s *Spec) Restarts(code int) bool {
	return s.Autorestart == RestartAlways || s.Autorestart == RestartUnexpected && !s.Expects(code)
}

// EndsDaemon reports whether the daemon ends with this process, which is as it is for good.
func (s *Spec) EndsDaemon(i Info) bool {
	if !i.NextRun.IsZero() {
		return false
	}
	return s.EndDaemon != EndNever && i.State == Fatal && s.RetryFatal == 0 ||
		s.EndDaemon == EndOnExited && i.State == Exited && !s.Restarts(i.ExitStatus)
}

// Equal reports whether two Specs configure the same process the same way.
func (s Spec) Equal(o Spec) bool {
	same := slices.Equal(s.ExitCodes, o.ExitCodes) && slices.Equal(s.Environment, o.Environment) &&
		slices.Equal(s.Limits, o.Limits)
	s.ExitCodes = o.ExitCodes
	s.Environment = o.Environment
	s.Limits = o.Limits // nil and empty are the same
	return same && reflect.DeepEqual(s, o)
}

// DefaultPath is where commands are looked for when there is no PATH, as by Supervisor.
const DefaultPath = "/bin:/usr/bin:/usr/local/bin"

// ErrNoClosingQuotation is the error for a command line with a quote that is never closed.
var ErrNoClosingQuotation = errors.New("No closing quotation") //nolint:staticcheck // Python's words, shown to users

// SplitCommand splits a command line into words the way Supervisor does (Python's shlex.split): blanks separate, quotes
// group, a backslash keeps the next character, inside double quotes only before a quote or a backslash. There are no
// variables, wildcards or comments.
func SplitCommand(line string) ([]string, error) {
	var words []string
	var word strings.Builder
	started := false // '' is a word, nothing is not
	for i := 0; i < len(line); i++ {
		switch c := line[i]; c {
		case ' ', '\t', '\r', '\n':
			if started {
				words = append(words, word.String())
				word.Reset()
				started = false
			}
			continue
		case '\\':
			i++
			if i == len(line) {
				return nil, errors.New("No escaped character") //nolint:staticcheck // Python's words, shown to users
			}
			word.WriteByte(line[i])
		case '\'', '"':
			n, err := quoted(line[i+1:], c, &word)
			if err != nil {
				return nil, err
			}
			i += n
		default:
			word.WriteByte(c)
		}
		started = true
	}
	if started {
		words = append(words, word.String())
	}
	return words, nil
}

// ParseCommand returns a command line that can be split. It may be empty.
func ParseCommand(line string) (string, error) {
	_, err := SplitCommand(line)
	return line, err
}

// quoted appends the text up to the closing quote to word and returns how many bytes it took, the quote included.
func quoted(s string, quote byte, word *strings.Builder) (int, error) {
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c == quote:
			return i + 1, nil
		case c == '\\' && quote == '"':
			i++
			if i == len(s) {
				return 0, errors.New("No escaped character") //nolint:staticcheck // Python's words, shown to users
			}
			if s[i] != '"' && s[i] != '\\' {
				word.WriteByte('\\')
			}
			word.WriteByte(s[i])
		default:
			word.WriteByte(c)
		}
	}
	return 0, ErrNoClosingQuotation
}
