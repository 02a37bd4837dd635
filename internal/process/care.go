package process

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Care is what a program section says about the life of its processes beyond Supervisor. Without any of it, a process lives by Supervisor's rules. What
// only has a meaning beside another value is zero without that one. Paths are those of a log file: a relative one counts from where the daemon is.
type Care struct {
	Ready         Check         `json:"Ready"`        // ready_check: ends STARTING, in place of StartSecs
	ReadyTimeout  time.Duration `json:"ReadyTimeout"` // from the spawn; then the start has failed
	Alive         Check         `json:"Alive"`        // alive_check: asked while the process is RUNNING
	AlivePeriod   time.Duration `json:"AlivePeriod"`
	AliveTimeout  time.Duration `json:"AliveTimeout"`  // for one try, of Ready too
	AliveFailures int           `json:"AliveFailures"` // in a row that count
	AliveAction   AliveAction   `json:"AliveAction"`
	Watchdog      time.Duration `json:"Watchdog"` // watchdog_secs: the longest time between two WATCHDOG=1; 0 for none

	Needs []Need `json:"Needs"` // depends_on and restart_with

	RestartDelay    time.Duration `json:"RestartDelay"`    // 0 is Supervisor's way
	RestartDelayMax time.Duration `json:"RestartDelayMax"` // at least RestartDelay
	RestartLimit    RestartLimit  `json:"RestartLimit"`
	RetryFatal      time.Duration `json:"RetryFatal"` // 0 leaves a FATAL process alone

	Hooks       [HookKinds]string `json:"Hooks"` // command lines by Hook, "" for none
	HookTimeout time.Duration     `json:"HookTimeout"`
	EnvFiles    []EnvFile         `json:"EnvFiles"`
	Secrets     []Secret          `json:"Secrets"`
	OnChange    []string          `json:"OnChange"`  // restart_on_change: files, and patterns of filepath.Match
	ChangeSig   syscall.Signal    `json:"ChangeSig"` // restart_on_change_signal; 0 restarts

	// EnvFilesOverride makes the variables of EnvFiles override those of Spec.Environment.
	EnvFilesOverride bool `json:"EnvFilesOverride,omitempty"`

	Sockets []Socket `json:"Sockets"` // held for the process, and handed over in this order

	Services  []Service `json:"Services,omitempty"`
	Addresses []Address `json:"Addresses,omitempty"`

	// AllowExtraArgs lets callers with the role operate add arguments to the command line.
	AllowExtraArgs bool `json:"AllowExtraArgs,omitempty"`

	// TakeoverCheck is a command line that must succeed before the node asks for the lease of the process.
	TakeoverCheck   string        `json:"TakeoverCheck,omitempty"`
	TakeoverTimeout time.Duration `json:"TakeoverTimeout,omitempty"`

	Stdin Stdin `json:"Stdin,omitempty"`
}

// TakeoverCheckOption is the name of the option that sets Care.TakeoverCheck.
const TakeoverCheckOption = "takeover_check"

// ParseSeconds reads a number of seconds, which may have a fraction.
func ParseSeconds(s string) (time.Duration, error) {
	return parseSeconds(s, 0)
}

// ParsePeriod is ParseSeconds for a time that something needs.
func ParsePeriod(s string) (time.Duration, error) {
	return parseSeconds(s, 0.1)
}

func parseSeconds(s string, least float64) (time.Duration, error) {
	const most = 1e9 // 31 years
	n, err := strconv.ParseFloat(s, 64)
	if err != nil || !(n >= least && n <= most) { // NaN is not
		return 0, fmt.Errorf("%q is not %v or more seconds, such as 90 or 0.5", s, least)
	}
	return time.Duration(math.Round(n * float64(time.Second))), nil
}

// list returns what stands between the commas of a value, without blanks and empty items.
func list(s string) (items []string) {
	for item := range strings.SplitSeq(s, ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			items = append(items, item)
		}
	}
	return items
}

// AliveAction is what becomes of a process that is not alive any more.
type AliveAction int

// The actions.
const (
	AliveRestart AliveAction = 0
	AliveStop    AliveAction = 1
	AliveNone    AliveAction = 2
)

var aliveActionNames = []string{"restart", "stop", "none"}

// String returns the value of alive_action.
func (a AliveAction) String() string { return aliveActionNames[a] }

// ParseAliveAction reads a value of alive_action, in any case.
func ParseAliveAction(s string) (AliveAction, error) {
	return parseWord[AliveAction](aliveActionNames, s)
}

// Need is what must be there before each spawn of a process.
type Need struct {
	Name   string `json:"Name"`   // of a program, a process (group:process) or a group (group:*)
	Exited bool   `json:"Exited"` // it must have ended with an expected exit status; else it must be RUNNING
	Along  bool   `json:"Along"`  // restart_with: when it leaves RUNNING, this process is stopped, and waits for it
}

// Means reports whether the need names a process of a program.
func (n Need) Means(program string, ns Namespec) bool {
	group, name, long := strings.Cut(n.Name, ":")
	return n.Name == program || group == ns.Group &&
		(long && (name == "*" || name == ns.Process) || !long && group == ns.Process)
}

// String returns the need as it is written.
func (n Need) String() string {
	if n.Exited {
		return n.Name + "(exited)"
	}
	return n.Name
}

// ParseNeeds reads a value of depends_on.
func ParseNeeds(s string) (needs []Need, err error) {
	for _, item := range list(s) {
		n := Need{Name: item}
		if name, how, ok := strings.Cut(item, "("); ok {
			if !strings.EqualFold(strings.TrimSpace(how), "exited)") {
				return nil, fmt.Errorf("%q: only (exited) may follow a name", item)
			}
			n = Need{Name: strings.TrimSpace(name), Exited: true}
		}
		if !slices.Contains(needs, n) {
			needs = append(needs, n)
		}
	}
	return needs, nil
}

// RestartLimit makes a process FATAL in place of one more automatic restart, when there were Count within a time. Zero is no limit.
type RestartLimit struct {
	Count  int           `json:"Count"`
	Within time.Duration `json:"Within"`
}

// ParseRestartLimit reads a value of restart_limit: the number of restarts and the seconds, with a slash between them.
func ParseRestartLimit(s string) (RestartLimit, error) {
	count, within, _ := strings.Cut(s, "/")
	n, err := strconv.Atoi(strings.TrimSpace(count))
	d, bad := ParsePeriod(strings.TrimSpace(within))
	if err != nil || bad != nil || n < 1 {
		return RestartLimit{}, fmt.Errorf("%q is not a number of restarts and of seconds, such as 5/600", s)
	}
	return RestartLimit{Count: n, Within: d}, nil
}

// Hook is a command around the life of a process.
type Hook int

// The hooks.
const (
	PreStart    Hook = 0 // before each spawn; if it fails, so has the start
	PostStart   Hook = 1 // once the process is RUNNING
	PreStop     Hook = 2 // before the stop signal
	PostStop    Hook = 3 // after every end
	StopCommand Hook = 4 // in place of the stop signal
	HookKinds   Hook = 5 // how many there are
)

var hookNames = [HookKinds]string{"pre_start", "post_start", "pre_stop", "post_stop", "stop_command"}

// String returns the option that the hook is configured by.
func (h Hook) String() string { return hookNames[h] }

// EnvFile is a file with variables, read at each start.
type EnvFile struct {
	Path     string `json:"Path"`
	Optional bool   `json:"Optional"` // it may be missing
}

// ParseEnvFiles reads a value of env_files. A minus sign before a path says that the file may be missing.
func ParseEnvFiles(s string) (files []EnvFile, err error) {
	for _, path := range list(s) {
		path, optional := strings.CutPrefix(path, "-")
		path = strings.TrimSpace(path)
		if path == "" {
			return nil, fmt.Errorf("there is no path after the minus sign")
		}
		files = append(files, EnvFile{Path: path, Optional: optional})
	}
	return files, nil
}

// Secret is a variable whose value is read from a file at each start, and shown nowhere.
type Secret struct {
	Name string `json:"Name"`
	Path string `json:"Path"`
}

// ParseSecrets reads a value of secret_env.
func ParseSecrets(s string) (secrets []Secret, err error) {
	for _, item := range list(s) {
		name, path, _ := strings.Cut(item, ":")
		name, path = strings.TrimSpace(name), strings.TrimSpace(path)
		if name == "" || path == "" || strings.ContainsAny(name, "= \t\n") {
			return nil, fmt.Errorf("%q is not NAME:PATH", item)
		}
		secrets = append(secrets, Secret{Name: name, Path: path})
	}
	return secrets, nil
}

// ParsePatterns reads a value of restart_on_change. A directory is written with a slash at its end, and stands for the files in it.
func ParsePatterns(s string) (patterns []string, err error) {
	for _, pattern := range list(s) {
		if strings.HasSuffix(pattern, "/") {
			pattern += "*"
		}
		if _, err := filepath.Match(pattern, ""); err != nil {
			return nil, fmt.Errorf("%q is no pattern: a [ is not closed", pattern)
		}
		patterns = append(patterns, filepath.Clean(pattern))
	}
	return patterns, nil
}
