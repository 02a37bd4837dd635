package balena

import (
	"cmp"
	"net/url"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/auth/key"
	"github.com/supvisors/supvisors/internal/parts/host"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/secret"
)

// private are the variables that are never shown.
var private = map[string]bool{
	"RESIN_SUPERVISOR_API_KEY":  true,
	"RESIN_API_KEY":             true,
	"BALENA_SUPERVISOR_API_KEY": true,
	"BALENA_API_KEY":            true,
}

// masked stands for a value that is not told.
const masked = "********"

// architecture is that of this program, as balena calls it.
func architecture() string {
	names := map[string]string{"arm64": "aarch64", "arm": "armv7hf", "386": "i386"}
	return cmp.Or(names[runtime.GOARCH], runtime.GOARCH)
}

// deviceType is that of the image for any hardware.
func deviceType() string { return "generic-" + architecture() }

// Environment returns the variables that a process gets beside its own, "NAME=value" (inject_env): those of a service on a device of
// balena, each with its older twin. They must be asked for at each start: the key may have changed. nil for a group that gets none.
func (d *Device) Environment(ns process.Namespec) []string {
	if !d.options.Injects(ns.Group) {
		return nil
	}
	lock := d.locks.Path(ns.Group)
	own := d.keys.Key(key.Of(ns.Group))
	vars := [][2]string{
		{"", "1"},
		{"_APP_ID", strconv.Itoa(d.numbers.of(ns.Group))},
		{"_APP_NAME", ns.Group},
		{"_APP_UUID", appUUID(ns.Group)},
		{"_SERVICE_NAME", ns.Process},
		{"_APP_LOCK_PATH", lock},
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
	// programs write this file when they take over from an older one, which nothing here waits for
	handover := filepath.Join(filepath.Dir(lock), "handover-complete")
	return append(env, "RESIN_SERVICE_KILL_ME_PATH="+handover, "BALENA_SERVICE_HANDOVER_COMPLETE_PATH="+handover,
		"SUPVISORS_UPDATE_LOCK="+lock)
}

// shownEnvironment returns the variables of a process that may be shown: those of the configuration and those of this API.
func (d *Device) shownEnvironment(s *process.Spec, secrets bool) map[string]string {
	env := map[string]string{}
	for _, v := range d.Environment(s.Namespec()) {
		name, value, _ := strings.Cut(v, "=")
		env[name] = value
	}
	for _, v := range s.Environment {
		env[v.Name] = v.Value.Reveal()
	}
	for name, value := range env {
		switch {
		case private[name]:
			delete(env, name)
		case !secrets && (secret.IsSuspectName(name) || secret.HasURLPassword(value)):
			env[name] = masked
		}
	}
	return env
}
