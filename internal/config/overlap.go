package config

import (
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// checkParallelRuns rejects overlap=allow in combination with options that assume only one run at a time.
func (s *section) checkParallelRuns(spec *process.Spec) {
	if spec.Overlap != process.OverlapAllow {
		return
	}
	var conflicts []string
	add := func(option string, isSet bool) {
		if isSet {
			conflicts = append(conflicts, option)
		}
	}
	add("autorestart", spec.Autorestart != process.RestartNever)
	add("startsecs", spec.StartSecs > 0)
	add("ready_check", spec.Ready.Kind != process.NoCheck)
	add("alive_check", spec.Alive.Kind != process.NoCheck)
	add("watchdog_secs", spec.Watchdog > 0)
	for hook, command := range spec.Hooks {
		add(process.Hook(hook).String(), command != "")
	}
	add("memory_restart", spec.MemoryRestart > 0)
	add("kill_tree", spec.KillTree)
	add("[eventlistener:x]", strings.HasPrefix(s.name, EventListener.String()+":"))
	if len(conflicts) > 0 {
		v, _ := s.lookup("overlap")
		s.failAt(v.Pos, "overlap", "overlap=allow does not work with "+strings.Join(conflicts, ", ")+
			", which can track only one run at a time: remove the conflicting options, or use overlap=wait")
	}
}
