package balena

import (
	"cmp"
	"net/url"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/access/auth/key"
	"github.com/supvisors/supvisors/internal/frontend/edge/balena/lock"
	"github.com/supvisors/supvisors/internal/frontend/edge/host"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

// hiddenVariables are the environment variables that the API never returns.
var hiddenVariables = map[string]bool{
	"RESIN_SUPERVISOR_API_KEY":  true,
	"RESIN_API_KEY":             true,
	"BALENA_SUPERVISOR_API_KEY": true,
	"BALENA_API_KEY":            true,
}

// masked replaces a secret value in responses.
const masked = "********"

// architecture returns balena's name for the CPU architecture of this binary.
func architecture() string {
	names := map[string]string{"arm64": "aarch64", "arm": "armv7hf", "386": "i386"}
	return cmp.Or(names[runtime.GOARCH], runtime.GOARCH)
}

// deviceType returns balena's device type for generic hardware of this architecture.
func deviceType() string { return "generic-" + architecture() }

// Environment returns the variables that inject_env adds to a process, as "NAME=value", or nil if the group
// gets none. They are the BALENA_ variables of a balena service and their older RESIN_ equivalents. Call it for
// each start, because the API key may have changed. It also creates the directory of the update lock.
func (d *Device) Environment(ns process.Namespec) []string {
	if d.options.Injects(ns.Group) {
		if err := d.locks.Prepare(lock.App{Name: ns.Group}); err != nil {
			d.log.Warn("device: the application cannot take its update lock", "application", ns.Group, "error", err)
		}
	}
	return d.injectedVariables(ns)
}

// injectedVariables is like Environment, but creates nothing.
func (d *Device) injectedVariables(ns process.Namespec) []string {
	if !d.options.Injects(ns.Group) {
		return nil
	}
	lockPath := d.locks.Path(ns.Group)
	own := d.keys.Key(key.AppScope(ns.Group))
	vars := [][2]string{
		{"", "1"},
		{"_APP_ID", strconv.Itoa(d.appIDs.of(ns.Group))},
		{"_APP_NAME", ns.Group},
		{"_APP_UUID", appUUID(ns.Group)},
		{"_SERVICE_NAME", ns.Process},
		{"_APP_LOCK_PATH", lockPath},
		{"_SUPERVISOR_API_KEY", own},
		{"_API_KEY", own},
		{"_DEVICE_UUID", d.uuid},
		{"_DEVICE_NAME_AT_INIT", d.name()},
		{"_DEVICE_ARCH", architecture()},
		{"_DEVICE_TYPE", deviceType()},
		{"_HOST_OS_VERSION", host.OSVersion()},
	}
	if address, err := url.Parse(d.cfg.Address); err == nil && address.Host != "" {
		vars = append(vars, [2]string{"_SUPERVISOR_ADDRESS", d.cfg.Address},
			[2]string{"_SUPERVISOR_HOST", address.Hostname()},
			[2]string{"_SUPERVISOR_PORT", address.Port()})
	}
	var env []string
	for _, prefix := range []string{"RESIN", "BALENA"} {
		for _, v := range vars {
			env = append(env, prefix+v[0]+"="+v[1])
		}
	}
	// On balena, a program writes this file when it has taken over from its predecessor. This daemon does not
	// wait for the file.
	handover := filepath.Join(filepath.Dir(lockPath), "handover-complete")
	return append(env, "RESIN_SERVICE_KILL_ME_PATH="+handover, "BALENA_SERVICE_HANDOVER_COMPLETE_PATH="+handover,
		"SUPVISORS_UPDATE_LOCK="+lockPath)
}

// redactedEnvironment returns the configured and injected variables of a process, without API keys. Values that
// look secret are masked unless secrets is true.
func (d *Device) redactedEnvironment(s *process.Spec, secrets bool) map[string]string {
	env := map[string]string{}
	for _, v := range d.injectedVariables(s.Namespec()) {
		name, value, _ := strings.Cut(v, "=")
		env[name] = value
	}
	for _, v := range s.Environment {
		env[v.Name] = v.Value.Reveal()
	}
	for name, value := range env {
		switch {
		case hiddenVariables[name]:
			delete(env, name)
		case !secrets && (secret.IsSuspectName(name) || secret.HasURLPassword(value)):
			env[name] = masked
		}
	}
	return env
}
