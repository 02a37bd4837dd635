package config

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// deviceAllow are the words of the option allow.
var deviceAllow = []string{"purge", "reboot", "shutdown", "host-config", "fleet"}

// Injection says which groups get variables into the environment of their processes (inject_env).
type Injection struct {
	InjectAll    bool
	InjectGroups []string // unless all do
}

// Injects reports whether a group gets them.
func (i Injection) Injects(group string) bool {
	return i.InjectAll || slices.Contains(i.InjectGroups, group)
}

// Device are the options of [device].
type Device struct {
	UUID string         // 32 lower-case hex digits; "" is made of the machine and the identifier, and kept
	Name string         // device_name; "" is the name of the host
	Apps map[string]int // app_ids: numbers of groups in place of the computed ones, 1 to 2^31-1

	DataDirs map[string]string // data_dirs: absolute path by group, what a purge empties
	DataRoot string            // absolute path that all of them must be below; "" for none

	LockDir      string // absolute; "" is the usual one
	Flock        bool   // lock_mode = flock; else a lock is a file that exists
	LegacyLocks  bool   // the files of balena lock the whole node
	OverrideLock bool   // every operation is forced
	Injection           // of the variables that tell of the API

	UpdatePollInterval time.Duration // update_poll_interval, whole seconds; 0 updates on demand only

	Allow  []string // of purge, reboot, shutdown, host-config and fleet
	DryRun bool     // actions on the host are logged instead of carried out

	// Commands are words without a shell; none is nil. In the one of the host name, {hostname} stands for it.
	RebootCommand   []string
	ShutdownCommand []string
	BlinkCommand    []string
	HostnameCommand []string
	ProxyCommand    []string // after the proxy file was written or removed
	LEDPath         string   // brightness file of a LED (sysfs); "" for none
	ProxyFile       string   // absolute, for redsocks; the addresses that go without a proxy are in no_proxy beside it

	ConnectivityCheck    bool          // the reachability probe is on from the beginning
	ConnectivityTargets  []string      // host:port; none are the peers
	ConnectivityInterval time.Duration // between two probes; 0 is 60 s
}

// options returns the options of [device].
func (d *Device) options(s *section) []option {
	return []option{
		row("uuid", "0123456789abcdef0123456789abcdef",
			"e.g. the identity of the device; without it, the daemon creates one", &d.UUID, parseUUID),
		row("device_name", "press", "e.g. the name of the device; without it, the host name", &d.Name, plain),
		row("app_ids", "site:1001", "e.g. numbers of applications; without it, they are derived from the names",
			&d.Apps, pairs(parseApp)),
		row("data_dirs", "site:/var/lib/site", "e.g. directories that a purge empties", &d.DataDirs, pairs(absolute)),
		row("data_root", "/var/lib", "e.g. the directory that must contain all data_dirs", &d.DataRoot, absolute),
		row("lock_dir", "/run/supvisors/locks", "e.g. the directory for update locks", &d.LockDir, s.ownFile),
		row("lock_mode", "exists", "exists or flock", &d.Flock, either("exists", "flock")),
		row("legacy_locks", "false", "balena's lock files lock the whole node", &d.LegacyLocks, ini.Bool),
		row("override_lock", "false", "ignore update locks", &d.OverrideLock, ini.Bool),
		row("inject_env", "false", injected, &d.Injection, parseInjection),
		row("update_poll_interval", "0", "seconds between scheduled updates; 0 for none", &d.UpdatePollInterval,
			parseSeconds),
		row("allow", "purge,reboot", "e.g. what clients can do: purge, reboot, shutdown, host-config and fleet",
			&d.Allow, oneOrMore(deviceAllow)),
		row("dry_run", "false", "log actions on the host instead of carrying them out", &d.DryRun, ini.Bool),
		row("reboot_command", "systemctl reboot", "e.g. restarts the host", &d.RebootCommand, process.SplitCommand),
		row("shutdown_command", "systemctl poweroff", "e.g. stops the host", &d.ShutdownCommand, process.SplitCommand),
		row("blink_command", "/bin/true", "e.g. makes the host identify itself", &d.BlinkCommand, process.SplitCommand),
		row("led_path", "/sys/class/leds/led0/brightness", "e.g. a LED that blinks for it", &d.LEDPath, absolute),
		row("hostname_command", "hostnamectl set-hostname {hostname}", "e.g. sets the host name", &d.HostnameCommand,
			process.SplitCommand),
		row("proxy_file", "/etc/proxy.json", "e.g. the file for the proxy settings", &d.ProxyFile, absolute),
		row("proxy_command", "/bin/true", "e.g. runs when the proxy settings have changed", &d.ProxyCommand,
			process.SplitCommand),
		row("connectivity_check", "true", "probe from the start whether other hosts can be reached",
			&d.ConnectivityCheck, ini.Bool),
		row("connectivity_targets", "127.0.0.1:443", "e.g. the addresses for the probe; without it, the other nodes",
			&d.ConnectivityTargets, parseTargets),
		row("connectivity_interval", "60", "seconds between two probes", &d.ConnectivityInterval, parseSeconds),
	}
}

const injected = "true, false, or the applications whose processes get the variables of the API"

var deviceUUID = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[0-9a-f]{32}$`) })

func parseUUID(text string) (string, error) {
	if !deviceUUID().MatchString(text) {
		return "", fmt.Errorf("%s is not 32 hexadecimal digits", ini.Repr(text))
	}
	return text, nil
}

func parseApp(text string) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > 1<<31-1 {
		return 0, fmt.Errorf("%s is not a number from 1 to 2147483647", ini.Repr(text))
	}
	return n, nil
}

func parseTargets(text string) ([]string, error) {
	list, _ := parseNames(text)
	for _, target := range list {
		if host, _, err := inetAddress(target); err != nil || host == "" {
			return nil, fmt.Errorf("%s is not host:port", ini.Repr(target))
		}
	}
	return list, nil
}

// parseInjection reads inject_env: a boolean for all groups, or the names of some.
func parseInjection(text string) (i Injection, err error) {
	i.InjectAll, err = ini.Bool(text)
	if err != nil {
		i.InjectGroups, _ = parseNames(text)
	}
	return i, nil
}

// pairs reads a list of name:value.
func pairs[T any](parse func(string) (T, error)) func(string) (map[string]T, error) {
	return func(text string) (map[string]T, error) {
		all := map[string]T{}
		items, _ := parseNames(text)
		for _, item := range items {
			name, value, ok := strings.Cut(item, ":")
			name, value = strings.TrimSpace(name), strings.TrimSpace(value)
			if _, twice := all[name]; !ok || name == "" || twice {
				return nil, fmt.Errorf("%s is not name:value of another name", ini.Repr(item))
			}
			parsed, err := parse(value)
			if err != nil {
				return nil, err
			}
			all[name] = parsed
		}
		return all, nil
	}
}

func absolute(path string) (string, error) {
	if !filepath.IsAbs(path) || filepath.Clean(path) != path {
		return "", fmt.Errorf("%s is not an absolute path without detours", ini.Repr(path))
	}
	return path, nil
}
