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

	"github.com/supvisors/supvisors/internal/lib/timespec"
)

// Lifecycle holds the program options that extend Supervisor's process lifecycle: health checks, dependencies,
// restart policy and hooks. With the zero value, a process behaves as in Supervisor.
//
// An option that depends on another option is zero if that option is not set. Relative paths are resolved
// against the working directory of the daemon, like the paths of log files.
type Lifecycle struct {
	// Ready is the ready_check. If it is set, it replaces startsecs as the condition for entering RUNNING.
	Ready Check `json:"Ready"`
	// ReadyTimeout is the time after the spawn at which a start fails if the process is not ready.
	ReadyTimeout time.Duration `json:"ReadyTimeout"`
	// Alive is the alive_check, a health check that runs while the process is RUNNING.
	Alive       Check         `json:"Alive"`
	AlivePeriod time.Duration `json:"AlivePeriod"`
	// AliveTimeout limits a single attempt of the alive check or the ready check.
	AliveTimeout time.Duration `json:"AliveTimeout"`
	// AliveFailures is the number of consecutive failed checks that triggers AliveAction.
	AliveFailures int         `json:"AliveFailures"`
	AliveAction   AliveAction `json:"AliveAction"`
	// CheckHeaders are sent with each HTTP check.
	CheckHeaders []Header `json:"CheckHeaders,omitempty"`
	// Watchdog (watchdog_secs) is the longest time allowed between two WATCHDOG=1 messages. Zero disables it.
	Watchdog time.Duration `json:"Watchdog"`

	// Dependencies combines the options depends_on and restart_with.
	Dependencies []Dependency `json:"Needs"`

	// RestartDelay is the initial delay before an automatic restart. Zero selects Supervisor's timing.
	RestartDelay time.Duration `json:"RestartDelay"`
	// RestartDelayMax caps the growing restart delay. It is at least RestartDelay.
	RestartDelayMax time.Duration `json:"RestartDelayMax"`
	RestartLimit    RestartLimit  `json:"RestartLimit"`
	// RetryFatal is the delay after which a FATAL process is started again. Zero means never.
	RetryFatal time.Duration `json:"RetryFatal"`

	// Hooks holds the command line of each Hook, or "" if that hook is not configured.
	Hooks       [HookKinds]string `json:"Hooks"`
	HookTimeout time.Duration     `json:"HookTimeout"`
	EnvFiles    []EnvFile         `json:"EnvFiles"`
	Secrets     []Secret          `json:"Secrets"`
	// OnChange (restart_on_change) lists the files to watch, as paths or filepath.Match patterns.
	OnChange []string `json:"OnChange"`
	// ChangeSignal (restart_on_change_signal) is sent when a watched file changes. Zero restarts the process
	// instead.
	ChangeSignal syscall.Signal `json:"ChangeSig"`

	// EnvFilesOverride makes the variables of EnvFiles override those of Spec.Environment.
	EnvFilesOverride bool `json:"EnvFilesOverride,omitempty"`

	// Sockets are listening sockets that the daemon keeps open and passes to the process in this order.
	Sockets []Socket `json:"Sockets"`

	Services  []Service `json:"Services,omitempty"`
	Addresses []Address `json:"Addresses,omitempty"`

	// Shell makes /bin/sh run the command, the hooks and the check commands.
	Shell bool `json:"Shell,omitempty"`

	// AllowExtraArgs lets callers with the "operate" role add arguments to the command line.
	AllowExtraArgs bool `json:"AllowExtraArgs,omitempty"`

	// TakeoverCheck is a command line that must succeed before the node asks for the lease of the process.
	TakeoverCheck   string        `json:"TakeoverCheck,omitempty"`
	TakeoverTimeout time.Duration `json:"TakeoverTimeout,omitempty"`

	// PrepareOnce is a command line that one node runs before the roll-out of a set adds or changes the program.
	PrepareOnce    string        `json:"PrepareOnce,omitempty"`
	PrepareTimeout time.Duration `json:"PrepareTimeout,omitempty"`

	Stdin Stdin `json:"Stdin,omitempty"`
}

// TakeoverCheckOption is the name of the option that sets Lifecycle.TakeoverCheck.
const TakeoverCheckOption = "takeover_check"

// ParseSeconds parses a number of seconds, which may have a fraction or a unit.
func ParseSeconds(s string) (time.Duration, error) {
	return parseSeconds(s, 0)
}

// ParsePeriod is like ParseSeconds, but requires at least 0.1 seconds.
func ParsePeriod(s string) (time.Duration, error) {
	return parseSeconds(s, 0.1)
}

func parseSeconds(s string, least float64) (time.Duration, error) {
	const most = 1e9 // The limit is about 31 years.
	n, err := timespec.ParseSeconds(s)
	// The comparison is negated so that NaN is rejected too.
	if err != nil || !(n >= least && n <= most) {
		return 0, fmt.Errorf("%q is not a duration of at least %v s, such as 90, 0.5, 10m or 1h", s, least)
	}
	return time.Duration(math.Round(n * float64(time.Second))), nil
}

// splitList splits a comma-separated value. It trims white space and drops empty items.
func splitList(s string) (items []string) {
	for item := range strings.SplitSeq(s, ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			items = append(items, item)
		}
	}
	return items
}

// AliveAction selects what the daemon does with a process that fails its health check (alive_action).
type AliveAction int

// The values of AliveAction.
const (
	AliveRestart AliveAction = 0
	AliveStop    AliveAction = 1
	AliveNone    AliveAction = 2
)

var aliveActionNames = []string{"restart", "stop", "none"}

// String returns the value of alive_action.
func (a AliveAction) String() string { return aliveActionNames[a] }

// ParseAliveAction parses the alive_action option, ignoring case.
func ParseAliveAction(s string) (AliveAction, error) {
	return parseWord[AliveAction](aliveActionNames, s)
}

// Dependency is a condition on another process that must hold before each spawn of a process.
type Dependency struct {
	// Name is the name of a program, a process (group:process) or a group (group:*).
	Name string `json:"Name"`
	// Exited requires the dependency to have exited with an expected status. Otherwise it must be RUNNING.
	Exited bool `json:"Exited"`
	// RestartWith stops the dependent process when the dependency leaves RUNNING. The dependent process then
	// waits for the dependency and starts again.
	RestartWith bool `json:"Along"`
}

// Matches reports whether the dependency refers to the process ns of the given program.
func (n Dependency) Matches(program string, ns Namespec) bool {
	group, name, long := strings.Cut(n.Name, ":")
	return n.Name == program || group == ns.Group &&
		(long && (name == "*" || name == ns.Process) || !long && group == ns.Process)
}

// String returns the dependency in the syntax of depends_on.
func (n Dependency) String() string {
	if n.Exited {
		return n.Name + "(exited)"
	}
	return n.Name
}

// ParseDependencies parses the depends_on option.
func ParseDependencies(s string) (needs []Dependency, err error) {
	for _, item := range splitList(s) {
		n := Dependency{Name: item}
		if name, how, ok := strings.Cut(item, "("); ok {
			if !strings.EqualFold(strings.TrimSpace(how), "exited)") {
				return nil, fmt.Errorf("%q: only (exited) may follow a name", item)
			}
			n = Dependency{Name: strings.TrimSpace(name), Exited: true}
		}
		if !slices.Contains(needs, n) {
			needs = append(needs, n)
		}
	}
	return needs, nil
}

// RestartLimit allows at most Count automatic restarts in the period Within. A process that exceeds the limit
// becomes FATAL. The zero value means no limit.
type RestartLimit struct {
	Count  int           `json:"Count"`
	Within time.Duration `json:"Within"`
}

// ParseRestartLimit parses the restart_limit option: the number of restarts and the seconds, with a slash between them.
func ParseRestartLimit(s string) (RestartLimit, error) {
	count, within, _ := strings.Cut(s, "/")
	n, err := strconv.Atoi(strings.TrimSpace(count))
	d, parseErr := ParsePeriod(strings.TrimSpace(within))
	if err != nil || parseErr != nil || n < 1 {
		return RestartLimit{}, fmt.Errorf("%q is not a number of restarts and of seconds, such as 5/600", s)
	}
	return RestartLimit{Count: n, Within: d}, nil
}

// Hook identifies a command that the daemon runs when it starts or stops a process.
type Hook int

// The values of Hook.
const (
	PreStart    Hook = 0 // PreStart runs before each spawn. If it fails, the start fails.
	PostStart   Hook = 1 // PostStart runs when the process enters RUNNING.
	PreStop     Hook = 2 // PreStop runs before the stop signal is sent.
	PostStop    Hook = 3 // PostStop runs after every exit of the child process.
	StopCommand Hook = 4 // StopCommand runs instead of sending the stop signal.
	HookKinds   Hook = 5 // HookKinds is the number of hooks.
)

var hookNames = [HookKinds]string{"pre_start", "post_start", "pre_stop", "post_stop", "stop_command"}

// String returns the name of the option that configures the hook.
func (h Hook) String() string { return hookNames[h] }

// EnvFile is a file of environment variables that is read at each start.
type EnvFile struct {
	Path     string `json:"Path"`
	Optional bool   `json:"Optional"` // An optional file may be missing.
}

// ParseEnvFiles parses the env_files option. A minus sign before a path says that the file may be missing.
func ParseEnvFiles(s string) (files []EnvFile, err error) {
	for _, path := range splitList(s) {
		path, optional := strings.CutPrefix(path, "-")
		path = strings.TrimSpace(path)
		if path == "" {
			return nil, fmt.Errorf("there is no path after the minus sign")
		}
		files = append(files, EnvFile{Path: path, Optional: optional})
	}
	return files, nil
}

// Secret is an environment variable whose value is read from a file at each start and never displayed.
type Secret struct {
	Name string `json:"Name"`
	Path string `json:"Path"`
}

// ParseSecrets parses the secret_env option.
func ParseSecrets(s string) (secrets []Secret, err error) {
	for _, item := range splitList(s) {
		name, path, _ := strings.Cut(item, ":")
		name, path = strings.TrimSpace(name), strings.TrimSpace(path)
		if name == "" || path == "" || strings.ContainsAny(name, "= \t\n") {
			return nil, fmt.Errorf("%q is not NAME:PATH", item)
		}
		secrets = append(secrets, Secret{Name: name, Path: path})
	}
	return secrets, nil
}

// ParsePatterns parses the restart_on_change option. A path with a trailing slash matches all files in that
// directory.
func ParsePatterns(s string) (patterns []string, err error) {
	for _, pattern := range splitList(s) {
		if strings.HasSuffix(pattern, "/") {
			pattern += "*"
		}
		if _, err := filepath.Match(pattern, ""); err != nil {
			return nil, fmt.Errorf("%q is not a pattern: a [ is not closed", pattern)
		}
		patterns = append(patterns, filepath.Clean(pattern))
	}
	return patterns, nil
}
