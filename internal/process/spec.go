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

	"github.com/supvisors/supvisors/internal/lib/secret"
)

// Autorestart says when an exited process is started again (Supervisor's autorestart option).
type Autorestart int

// The values of Autorestart.
const (
	RestartNever      Autorestart = 0 // autorestart=false
	RestartUnexpected Autorestart = 1 // autorestart=unexpected restarts if the exit code is not in ExitCodes.
	RestartAlways     Autorestart = 2 // autorestart=true
)

// EndDaemon selects when the exit of a process also shuts down the daemon (end_daemon). It is meant for
// containers.
type EndDaemon int

// The values of EndDaemon.
const (
	EndNever    EndDaemon = 0
	EndOnFatal  EndDaemon = 1 // The daemon shuts down when the process is FATAL.
	EndOnExited EndDaemon = 2 // The daemon also shuts down when the process is EXITED and will not restart.
)

var endDaemonNames = []string{"never", "fatal", "exited"}

// String returns the value of end_daemon.
func (e EndDaemon) String() string { return endDaemonNames[e] }

// ParseEndDaemon parses the end_daemon option, ignoring case.
func ParseEndDaemon(s string) (EndDaemon, error) {
	return parseWord[EndDaemon](endDaemonNames, s)
}

// parseWord returns the index of s in words, ignoring case.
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
	Resource int    `json:"Resource"` // Resource is an RLIMIT_* constant.
	Soft     uint64 `json:"Soft"`
	Hard     uint64 `json:"Hard"`
}

// Spec is the complete configuration of one process, after string expansion. A program has one Spec for each of
// its numprocs. Use Equal to detect changes.
//
// The JSON names of the fields are hashed to detect configuration changes (see config/hashlayout.go), so they
// must not change.
type Spec struct {
	Program string `json:"Program"` // Program is the name of the [program:x] section.
	Group   string `json:"Group"`   // Group is the name of the process group.
	Name    string `json:"Name"`    // Name is the expanded process_name.
	Index   int    `json:"Index"`   // Index is process_num minus numprocs_start.

	// Command is the expanded command line. It is only split into words when the process is spawned.
	Command string `json:"Command"`
	// Directory is the working directory, or "" to inherit that of the daemon.
	Directory string `json:"Directory"`
	// User is the user as configured, or "" to run as the daemon's user.
	User string `json:"User"`
	// UID is the numeric ID of User, or -1 if User is empty.
	UID int `json:"UID"`
	// Umask is -1 to inherit the umask of the daemon.
	Umask int `json:"Umask"`
	// Limits lists the resource limits of the child. Other limits are inherited from the daemon.
	Limits   []Limit `json:"Limits"`
	Priority int     `json:"Priority"`
	// Autostart has Supervisor's default, because it is hashed. Supervisor.Autostarts returns the effective value.
	Autostart    bool           `json:"Autostart"`
	Autorestart  Autorestart    `json:"Autorestart"`
	StartSecs    int            `json:"StartSecs"`
	StartRetries int            `json:"StartRetries"`
	ExitCodes    []int          `json:"ExitCodes"`
	StopSignal   syscall.Signal `json:"StopSignal"`
	// StopWaitSecs is the time between the stop signal and SIGKILL.
	StopWaitSecs int       `json:"StopWaitSecs"`
	StopAsGroup  bool      `json:"StopAsGroup"`
	KillAsGroup  bool      `json:"KillAsGroup"`
	EndDaemon    EndDaemon `json:"EndDaemon"`
	Lifecycle
	Resources
	Job
	Web
	Static     Static     `json:"Static,omitzero"`
	Protection Protection `json:"Protection,omitzero"`
	// Replica is nil unless the process is a replica.
	Replica *Replica `json:"Replica,omitempty"`
	// IsTask is true for a replica of a manual task. Like AppDefaults, it is neither encoded nor hashed.
	IsTask bool `json:"-"`
	App    App  `json:"App,omitzero"`
	// AppDefaults is derived from the options of the program, and is neither encoded nor hashed with the spec.
	AppDefaults AppDefaults `json:"-"`
	// OptOuts is neither encoded, hashed nor compared.
	OptOuts OptOuts `json:"-"`

	RedirectStderr bool    `json:"RedirectStderr"`
	Stdout         LogSpec `json:"Stdout"`
	Stderr         LogSpec `json:"Stderr"`
	// Environment holds the variables of [supervisord], then those of the program section. Each name occurs
	// once.
	Environment []EnvVar `json:"Environment"`
	// ServerURL is the value of SUPERVISOR_SERVER_URL. It is empty if serverurl=AUTO found no server.
	ServerURL string `json:"ServerURL"`
	// AutoServerURL is true if ServerURL comes from serverurl=AUTO. getAllConfigInfo then shows "none".
	AutoServerURL bool `json:"AutoServerURL"`

	// Listener marks a process of an [eventlistener:x]: its stdin and stdout carry the listener protocol.
	Listener bool `json:"Listener"`
	// FastCGI is the socket of a [fcgi-program:x] that is handed to the child as descriptor 0, "" otherwise.
	FastCGI string `json:"FastCGI"`
}

// Namespec returns the name of the process.
func (s *Spec) Namespec() Namespec { return Namespec{Group: s.Group, Process: s.Name} }

// StartTimeout returns the longest time from a start request until the process is RUNNING or the attempt fails.
// It excludes time spent waiting for dependencies, leases or addresses.
func (s *Spec) StartTimeout() time.Duration {
	d := Seconds(s.StartSecs)
	if s.Ready.Kind != NoCheck {
		d = s.readyLimit()
	}
	if s.HasDomain() {
		d += s.ReadyTimeout + maxPageVerdict
	}
	// A start may have to wait for the post_stop hook of the previous run.
	for _, h := range []Hook{PreStart, PostStop} {
		d += s.hookTime(h)
	}
	return d
}

// StopTimeout returns how long a stop may take before SIGKILL. It excludes the time for dependent processes,
// which stop first.
func (s *Spec) StopTimeout() time.Duration {
	return max(s.stopDelay(), s.RequestTimeout) + s.hookTime(PreStop) + Seconds(s.StopWaitSecs)
}

func (s *Spec) hookTime(h Hook) time.Duration {
	if s.Hooks[h] == "" {
		return 0
	}
	return s.HookTimeout
}

// Expects reports whether an exit with this code is an expected one. Death by a signal has the code -1.
func (s *Spec) Expects(code int) bool { return slices.Contains(s.ExitCodes, code) }

// Restarts reports whether autorestart restarts a RUNNING process that exits with this code.
func (s *Spec) Restarts(code int) bool {
	return s.Autorestart == RestartAlways || s.Autorestart == RestartUnexpected && !s.Expects(code)
}

// EndsDaemon reports whether end_daemon requires a shutdown, given the status i. That is only the case if the
// process will not be started again automatically.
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
	// These slices were compared above, where nil equals empty. Copy them so that DeepEqual ignores them.
	s.ExitCodes = o.ExitCodes
	s.Environment = o.Environment
	s.Limits = o.Limits
	return same && reflect.DeepEqual(s, o)
}

// DefaultPath is the search path for commands if PATH is not set. Supervisor uses the same default.
const DefaultPath = "/bin:/usr/bin:/usr/local/bin"

// ErrNoClosingQuotation is the error for a command line with a quote that is never closed.
var ErrNoClosingQuotation = errors.New("No closing quotation") //nolint:staticcheck // Python's words, shown to users

// ErrNoEscapedCharacter is the error for a command line that ends with a backslash.
var ErrNoEscapedCharacter = errors.New("No escaped character") //nolint:staticcheck // Python's words, shown to users

// SplitCommand splits a command line into words the way Supervisor does (Python's shlex.split): blanks separate, quotes
// group, a backslash keeps the next character, inside double quotes only before a quote or a backslash. There are no
// variables, wildcards or comments.
func SplitCommand(line string) ([]string, error) {
	var words []string
	var word strings.Builder
	started := false // The flag distinguishes an empty quoted word from no word.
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
				return nil, ErrNoEscapedCharacter
			}
			word.WriteByte(line[i])
		case '\'', '"':
			n, err := readQuoted(line[i+1:], c, &word)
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

// ParseCommand checks that a command line can be split into words, and returns it unchanged. The line may be
// empty.
func ParseCommand(line string) (string, error) {
	_, err := SplitCommand(line)
	return line, err
}

// readQuoted appends the text up to the closing quote to word. It returns the number of bytes consumed,
// including the quote.
func readQuoted(s string, quote byte, word *strings.Builder) (int, error) {
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c == quote:
			return i + 1, nil
		case c == '\\' && quote == '"':
			i++
			if i == len(s) {
				return 0, ErrNoEscapedCharacter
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
