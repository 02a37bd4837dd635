package config

import "github.com/supvisors/supvisors/internal/process"

// These are the defaults of stopwaitsecs. Queue workers such as Sidekiq need 25 seconds to put their jobs back.
const (
	supervisorStopWaitSecs = 10
	appStopWaitSecs        = 30
)

// applyAppDefaults gives the process of an app the defaults that differ from Supervisor's. isSet reports whether the
// app's file sets an option for the program.
func applyAppDefaults(spec *process.Spec, isSet func(option string) bool) {
	spec.AppDefaults = process.AppDefaults{
		StopsTree:       !isSet("kill_tree"),
		HasLongStopWait: !isSet("stopwaitsecs"),
		RetriesFatal:    !isSet("retry_fatal") && !mayGiveUp(spec),
	}
	if spec.AppDefaults.HasLongStopWait {
		// An update that an upgrade has interrupted may leave a process of a version that asked for more time.
		spec.StopWaitSecs = max(spec.StopWaitSecs, appStopWaitSecs)
	}
}

// mayGiveUp reports whether the options of a program say that it need not run all the time.
func mayGiveUp(spec *process.Spec) bool {
	return spec.Schedule != "" || spec.RestartLimit.Count > 0 || spec.Autorestart == process.RestartNever
}

// changedAppDefaults returns the options that only one of two specs sets, even if their fields have equal values.
func changedAppDefaults(old, new *process.Spec) (names []string) {
	if old.AppDefaults.StopsTree != new.AppDefaults.StopsTree {
		names = append(names, "kill_tree")
	}
	if old.AppDefaults.RetriesFatal != new.AppDefaults.RetriesFatal && mayGiveUp(old) == mayGiveUp(new) {
		names = append(names, "retry_fatal")
	}
	return names
}

// removeAppDefaults undoes applyAppDefaults. Hashes omit these defaults, because users have stored hashes from
// releases that lack them.
func removeAppDefaults(spec *process.Spec) {
	if spec.AppDefaults.HasLongStopWait {
		spec.StopWaitSecs = supervisorStopWaitSecs
	}
	spec.AppDefaults = process.AppDefaults{}
}

// RestoreAppDefaults applies the defaults of an app to a spec of the group that was decoded from JSON, which omits
// them. It does nothing if spec is nil or belongs to no app.
func (g *Group) RestoreAppDefaults(spec *process.Spec) {
	if spec == nil || !spec.IsInApp() {
		return
	}
	for _, t := range g.Replicated {
		if t.Program == spec.Program {
			applyAppDefaults(spec, func(option string) bool {
				_, isSet := t.Source.Options[option]
				return isSet
			})
		}
	}
}
