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
	"github.com/supvisors/supvisors/internal/lib/hostport"
	"github.com/supvisors/supvisors/internal/process"
)

// deviceAllow lists the valid values of the "allow" option of [device].
var deviceAllow = []string{"purge", "reboot", "shutdown", "host-config", "fleet"}

// Injection is the inject_env option. It selects the groups whose processes receive an API's environment
// variables.
type Injection struct {
	InjectAll bool
	// InjectGroups lists the selected groups if InjectAll is false.
	InjectGroups []string
}

// Injects reports whether the processes of the group receive the API's environment variables.
func (i Injection) Injects(group string) bool {
	return i.InjectAll || slices.Contains(i.InjectGroups, group)
}

// Device holds the options of the [device] section.
type Device struct {
	// UUID consists of 32 lower-case hex digits. If it is empty, the daemon derives one from the machine and
	// its identifier, and stores it.
	UUID string
	// Name is the device_name option. If it is empty, the host name is used.
	Name string
	// Apps maps group names to application IDs, from 1 to 2^31-1, that replace the computed IDs.
	Apps map[string]int

	// DataDirs maps each group to the absolute path of the directory that a purge empties.
	DataDirs map[string]string
	// DataRoot, if not empty, is the absolute path of a directory that must contain all DataDirs.
	DataRoot string

	// LockDir is the absolute path of the directory for update locks, or empty for the default.
	LockDir string
	// Flock is true for lock_mode=flock. Otherwise a lock is held as long as its file exists.
	Flock bool
	// LegacyLocks makes balena's lock files lock the whole node.
	LegacyLocks bool
	// OverrideLock makes every operation ignore update locks.
	OverrideLock bool
	// Injection selects the groups that receive the environment variables of the device API.
	Injection

	// UpdatePollInterval is the time between scheduled updates, in whole seconds. Zero means updates on demand
	// only.
	UpdatePollInterval time.Duration

	// Allow lists the actions that clients may request: purge, reboot, shutdown, host-config and fleet.
	Allow []string
	// DryRun makes the daemon log actions on the host instead of running them.
	DryRun bool

	// The following commands are argument lists that run without a shell. They are nil if not configured. In
	// HostnameCommand, "{hostname}" is replaced with the new host name.
	RebootCommand   []string
	ShutdownCommand []string
	BlinkCommand    []string
	HostnameCommand []string
	// ProxyCommand runs after ProxyFile was written or removed.
	ProxyCommand []string
	// LEDPath is the sysfs brightness file of an LED, or empty.
	LEDPath string
	// ProxyFile is the absolute path of the redsocks settings. The file no_proxy in the same directory lists
	// the addresses that bypass the proxy.
	ProxyFile string

	// ConnectivityCheck enables the network reachability probe at startup.
	ConnectivityCheck bool
	// ConnectivityTargets lists the host:port addresses to probe. If it is empty, the other nodes are probed.
	ConnectivityTargets []string
	// ConnectivityInterval is the time between two probes. Zero means 60 seconds.
	ConnectivityInterval time.Duration
}

// options returns the options of [device].
func (d *Device) options(s *section) []option {
	return []option{
		newOption("uuid", "0123456789abcdef0123456789abcdef",
			"the ID of the device, as 32 hexadecimal digits",
			&d.UUID, parseUUID).defaultingTo("derived from the machine and the daemon's identifier"),
		newOption("device_name", "press", "the name of the device",
			&d.Name, parseString).defaultingTo("the host name"),
		newOption("app_ids", "site:1001",
			"the numeric IDs of applications, as NAME:ID pairs",
			&d.Apps, pairsParser(parseApp)).defaultingTo("derived from the names"),
		newOption("data_dirs", "site:/var/lib/site",
			"the directory that a purge empties for each application, as NAME:PATH pairs",
			&d.DataDirs, pairsParser(parseAbsolutePath)).withoutDefault(),
		newOption("data_root", "/var/lib", "the directory that must contain all data_dirs",
			&d.DataRoot, parseAbsolutePath).withoutDefault(),
		newOption("lock_dir", "/run/supvisors/locks",
			"the directory for update locks",
			&d.LockDir, s.resolvePath).
			defaultingTo("/run/supvisors/locks for root, otherwise a folder in the temporary directory"),
		newOption("lock_mode", "exists",
			"when an update lock counts as held: exists (while its file exists) or flock (while the file is locked)",
			&d.Flock, eitherParser("exists", "flock")),
		newOption("legacy_locks", "false", "treat balena's lock files in /tmp as update locks for the whole node",
			&d.LegacyLocks, ini.Bool),
		newOption("override_lock", "false", "ignore update locks", &d.OverrideLock, ini.Bool),
		newOption("inject_env", "false", injectEnvHelp, &d.Injection, parseInjection),
		newOption("update_poll_interval", "0", "seconds between scheduled updates; 0 for none",
			&d.UpdatePollInterval, parseSeconds),
		newOption("allow", "purge,reboot",
			"the actions that clients may request: any of purge, reboot, shutdown, host-config and fleet",
			&d.Allow, wordListParser(deviceAllow)).withoutDefault(),
		newOption("dry_run", "false", "log actions on the host instead of carrying them out", &d.DryRun, ini.Bool),
		newOption("reboot_command", "systemctl reboot", "the command that reboots the host",
			&d.RebootCommand, process.SplitCommand).withoutDefault(),
		newOption("shutdown_command", "systemctl poweroff", "the command that powers off the host",
			&d.ShutdownCommand, process.SplitCommand).withoutDefault(),
		newOption("blink_command", "/bin/true", "the command that a blink request runs to identify the device",
			&d.BlinkCommand, process.SplitCommand).withoutDefault(),
		newOption("led_path", "/sys/class/leds/led0/brightness",
			"the brightness file of the LED that a blink request flashes",
			&d.LEDPath, parseAbsolutePath).withoutDefault(),
		newOption("hostname_command", "hostnamectl set-hostname {hostname}",
			"the command that sets the host name; {hostname} is replaced with the new name",
			&d.HostnameCommand, process.SplitCommand).withoutDefault(),
		newOption("proxy_file", "/etc/proxy.json",
			"the file to which host-config writes the proxy settings for redsocks",
			&d.ProxyFile, parseAbsolutePath).withoutDefault(),
		newOption("proxy_command", "/bin/true", "a command that runs when the proxy settings have changed",
			&d.ProxyCommand, process.SplitCommand).withoutDefault(),
		newOption("connectivity_check", "true", "turn on the network connectivity probe at startup",
			&d.ConnectivityCheck, ini.Bool),
		newOption("connectivity_targets", "127.0.0.1:443",
			"the host:port addresses that the connectivity probe tries",
			&d.ConnectivityTargets, parseTargets).defaultingTo("the other nodes"),
		newOption("connectivity_interval", "60", "seconds between two connectivity probes",
			&d.ConnectivityInterval, parseSeconds),
	}
}

const injectEnvHelp = "which processes get the API's environment variables: true (all), false (none) or a list of applications"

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
		if host, _, err := hostport.Parse(target); err != nil || host == "" {
			return nil, fmt.Errorf("%s is not host:port", ini.Repr(target))
		}
	}
	return list, nil
}

// parseInjection parses inject_env, which is either a boolean for all groups or a list of group names.
func parseInjection(text string) (i Injection, err error) {
	i.InjectAll, err = ini.Bool(text)
	if err != nil {
		i.InjectGroups, _ = parseNames(text)
	}
	return i, nil
}

// pairsParser returns a parser for a comma-separated list of name:value pairs.
func pairsParser[T any](parse func(string) (T, error)) func(string) (map[string]T, error) {
	return func(text string) (map[string]T, error) {
		all := map[string]T{}
		items, _ := parseNames(text)
		for _, item := range items {
			name, value, ok := strings.Cut(item, ":")
			name, value = strings.TrimSpace(name), strings.TrimSpace(value)
			if _, twice := all[name]; !ok || name == "" || twice {
				return nil, fmt.Errorf("%s must have the form name:value, and each name may occur only once",
					ini.Repr(item))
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

func parseAbsolutePath(path string) (string, error) {
	if !filepath.IsAbs(path) || filepath.Clean(path) != path {
		return "", fmt.Errorf("%s is not an absolute path in its simplest form: begin it with /, and remove any ., "+
			".., doubled or trailing /", ini.Repr(path))
	}
	return path, nil
}
