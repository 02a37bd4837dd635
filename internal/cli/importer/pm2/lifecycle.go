package pm2

import (
	"cmp"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// These constants are PM2's default values.
const (
	defaultKillTimeout   = 1600 * time.Millisecond
	defaultListenTimeout = 3 * time.Second
	defaultMinUptime     = time.Second
	defaultMaxRestarts   = 16
	maxBackoff           = 15 * time.Second
)

// duration reads milliseconds, or a number with the unit h, m or s. Like PM2, it takes 0 for a missing value.
func duration(s *draft.Setting, fallback time.Duration) time.Duration {
	if text := s.Or(""); strings.Trim(text, "hms") != text {
		return cmp.Or(s.Span(0), fallback)
	}
	return cmp.Or(time.Duration(s.Number(0))*time.Millisecond, fallback)
}

func (a app) setRestart() {
	restart := a.Last("autorestart")
	uptime := a.Last("min_uptime")
	limit := a.Last("max_restarts")
	codes := a.Last("stop_exit_codes")
	delay := a.Last("restart_delay")
	backoff := a.Last("exp_backoff_restart_delay")
	if restart.IsFalse() {
		a.p.RunOnce()
		a.p.Set("autorestart", "false", restart, uptime, limit, codes, delay, backoff)
		return
	}
	minUptime := duration(uptime, defaultMinUptime)
	if stopCodes := codes.Words(); len(stopCodes) > 0 {
		a.p.Set("autorestart", "unexpected", restart)
		a.p.Set("exitcodes", strings.Join(stopCodes, ","), codes)
		a.p.Set("startsecs", "0", uptime) // The daemon retries an exit within startsecs whatever its code.
		if slices.Contains(stopCodes, "0") {
			codes.Differ("the daemon restarts the program if a signal kills it, which PM2 treats as exit code 0")
		}
	} else {
		a.p.Set("autorestart", "true", restart)
		a.p.SetWholeSeconds("startsecs", minUptime, uptime)
	}
	a.setRestartLimit(limit, minUptime, a.setRestartDelay(delay, backoff))
}

// setRestartDelay returns the delay of PM2 before the first restart.
func (a app) setRestartDelay(delay, backoff *draft.Setting) time.Duration {
	draft.Settings{delay, backoff}.Judge(draft.Same, "restart_delay")
	if first := duration(backoff, 0); first > 0 {
		a.p.Set("restart_delay", draft.Seconds(first), backoff)
		a.p.Set("restart_delay_max", draft.Seconds(max(first, maxBackoff)))
		backoff.Differ("the restart delay doubles each time, while PM2 multiplies it by 1.5")
		return first
	}
	if fixed := duration(delay, 0); fixed > 0 {
		a.p.Set("restart_delay", draft.Seconds(fixed), delay)
		return fixed
	}
	// PM2 restarts at once. Without restart_delay, the daemon would wait one more second after each failed start.
	a.p.Set("restart_delay", "0.1")
	a.p.Set("restart_delay_max", "1")
	return 0
}

// setRestartLimit translates max_restarts by making the daemon retry forever. PM2 counts failed
// starts only within min_uptime * max_restarts after a user has started the app, so an app that has run that
// long is always restarted. The daemon has no option for such a time window.
func (a app) setRestartLimit(limit *draft.Setting, minUptime, delay time.Duration) {
	count := cmp.Or(limit.Number(0), defaultMaxRestarts)
	window := minUptime.Seconds() * float64(count)
	if delay.Seconds()*float64(count-1) >= window { // The delays alone fill the window, so PM2 never gives up.
		a.p.Set("startretries", draft.Unlimited, limit)
		return
	}
	if limit == nil {
		limit = a.t.NoteDefault(a.p, "max_restarts", strconv.Itoa(count))
	}
	a.p.Set("startretries", draft.Unlimited, limit)
	limit.Differ("the daemon never gives up. PM2 does if the app fails %d times in its first %.0f seconds, but never "+
		"later", count, window)
}

// launchers are commands that run the real program as their child.
const launchers = "npm npx yarn pnpm sh bash"

func (a app) setMemoryLimit() {
	limit := a.Last("max_memory_restart")
	if limit.Or("0") == "0" {
		return
	}
	size := draft.ByteSize(limit.Value)
	script := filepath.Base(findScript(a.Settings).Value)
	if draft.Among(script, launchers) || filepath.Ext(script) == ".sh" {
		limit.LeaveOut("PM2 measures only %s, not the processes that it starts. To limit them all, add "+
			"memory_restart=%s", script, size)
		return
	}
	a.p.Set("memory_restart", size, limit)
	limit.Differ("the daemon adds the memory of all descendants, and looks every 5 seconds. PM2 measures one process " +
		"every 30 seconds")
}

// isStopped reports whether "pm2 resurrect" leaves an entry of a dump stopped. It starts entries in any other
// state.
func isStopped(entry draft.Settings) bool { return entry.Last("status").Or("") == "stopped" }

func (a app) setStart() {
	autostart := a.Last("autostart")
	cron := a.Last("cron_restart", "cron")
	draft.Settings{autostart, a.Last("status")}.Judge(draft.Same, "autostart")
	starts := !autostart.IsFalse() && !(a.isDump && isStopped(a.Settings))
	hasSchedule := cron.Or("0") != "0"
	if hasSchedule && autostart.IsFalse() {
		cron.LeaveOut("PM2 does not start an app with autostart=false on its schedule. To run it, add schedule")
	} else if hasSchedule {
		a.p.Set("schedule", cron.Value, cron)
		a.p.Set("overlap", "replace")
	}
	if !starts || a.p.Has("schedule") {
		a.p.Set("autostart", strconv.FormatBool(starts))
	}

	ready := a.Last("wait_ready")
	timeout := a.Last("listen_timeout")
	draft.Settings{ready, timeout}.Judge(draft.Same, "startsecs")
	if ready.IsTrue() {
		// A program that is not always restarted must keep startsecs=0.
		if a.p.Option("autorestart").Value == "true" {
			a.p.SetWholeSeconds("startsecs", duration(timeout, defaultListenTimeout), ready)
		}
		ready.Differ("process.send does not exist here, so the program counts as ready after startsecs. Guard that " +
			"call, and add a ready_check")
	}
}

// setStdin gives a process of the cluster mode an empty input, and all others a pipe that stays open.
func (a app) setStdin(isCluster bool) {
	if isCluster {
		a.p.Set("stdin", "null")
	} else if a.p.Has("schedule") { // Scheduled jobs default to stdin=null.
		a.p.Set("stdin", "pipe")
	}
}

func (a app) setWatch() {
	switch s := a.Last("watch"); {
	case s == nil || s.IsFalse() || s.Value == draft.Nested && s.Children == nil:
		a.Named("watch", "ignore_watch", "watch_delay", "watch_options").Judge(draft.Same, "no file is watched")
	case s.IsTrue():
		s.LeaveOut("the daemon does not watch folders recursively. List files and folders in restart_on_change")
	default:
		for _, path := range s.Words() {
			path = draft.Within(a.directory, path)
			if !draft.IsFile(path) &&
				filepath.Ext(path) == "" {
				path += "/"
			}
			a.p.Extend("restart_on_change", path, s)
		}
		s.Differ("the daemon does not watch subfolders")
	}
}

// setStop takes the signal and the default timeout from the variables of PM2's own daemon, as far as a dump shows them.
func (a app) setStop() {
	var signal, fallback *draft.Setting
	if a.isDump {
		env := a.Last("env").Items()
		signal, fallback = env.Last("PM2_KILL_SIGNAL"), env.Last("PM2_KILL_TIMEOUT")
	}
	a.p.Set("stopsignal", signal.Or("INT"))
	timeout := a.Last("kill_timeout")
	tree := a.Last("treekill")
	a.p.SetWholeSeconds("stopwaitsecs", duration(timeout, duration(fallback, defaultKillTimeout)), timeout)
	tree.Keep("stopasgroup")
	if !tree.IsFalse() {
		a.p.StopTree()
	}
}
