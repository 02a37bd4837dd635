package systemd

import (
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cmd/importer/draft"
)

// The defaults of systemd-system.conf(5).
const (
	unitTimeout      = 90 * time.Second
	unitRestartDelay = 100 * time.Millisecond
	unitLimitPeriod  = 10 * time.Second
	unitLimitBurst   = "5"
)

func (v *service) setType() {
	s := v.Last("Type")
	switch s.Or("simple") {
	case "notify", "notify-reload":
		v.p.Set("ready_check", "notify", s)
	case "simple", "exec", "idle", "oneshot":
		v.p.Set("startsecs", "0", s)
	case "forking":
		v.p.Set("autostart", "false", s)
		s.LeaveOut(draft.StayInForeground)
	default:
		s.Differ("the program counts as ready after one second. Add a ready_check if others depend on it")
	}
}

func (v *service) setRestart() {
	s := v.Last("Restart")
	policy := s.Or("no")
	switch policy {
	case "always":
		v.p.Set("autorestart", "true", s)
	case "on-failure":
		v.p.Set("autorestart", "unexpected", s)
	case "on-abnormal", "on-abort", "on-watchdog":
		v.p.Set("autorestart", "unexpected", s)
		s.Differ("the daemon restarts the program after every failure. List final exit statuses in exitcodes")
	default:
		if v.p.Set("autorestart", "false", s); policy != "no" {
			s.LeaveOut("autorestart has no such value. Choose true or unexpected")
		}
		policy = "no"
	}
	v.setExitCodes(policy)
	both := v.section("Unit", "Service")
	delay, longest := v.Last("RestartSec"), v.Last("RestartMaxDelaySec")
	burst, interval := both.Last("StartLimitBurst"), both.Last("StartLimitIntervalSec", "StartLimitInterval")
	if policy == "no" {
		v.p.Set("startretries", "0")
		draft.Settings{delay, longest, burst, interval}.Judge(draft.Same, "the program does not restart")
		return
	}
	if v.p.Has("ready_check") || v.p.Has("pre_start") { // only restart_limit ends the retries
		v.p.Set("startretries", draft.Unlimited)
	}
	v.p.Set("restart_delay", draft.Seconds(max(delay.Span(unitRestartDelay), 0)), delay)
	if steps := v.Last("RestartSteps"); steps != nil && longest.Span(0) > 0 {
		v.p.Set("restart_delay_max", draft.Seconds(longest.Span(0)), longest, steps)
		steps.Differ("the delay doubles with each restart")
	}
	switch period := interval.Span(unitLimitPeriod); {
	case period == 0 || burst.Or("") == "0":
		draft.Settings{burst, interval}.Judge(draft.Same, "no limit")
	case period == draft.Forever:
		v.p.Set("restart_limit", burst.Or(unitLimitBurst)+"/"+draft.Unlimited, burst, interval)
	default:
		v.p.Set("restart_limit", burst.Or(unitLimitBurst)+"/"+draft.Seconds(period), burst, interval)
	}
}

// setExitCodes lists the statuses after which autorestart=unexpected leaves the program down.
func (v *service) setExitCodes(policy string) {
	all, final := v.List("SuccessExitStatus"), v.List("RestartPreventExitStatus")
	codes := []string{"0"}
	if policy == "always" && final != nil {
		v.p.Set("autorestart", "unexpected")
		all.Judge(draft.Differs, "the program restarts after these statuses, so they count as unexpected")
		all, codes = nil, nil
	}
	final.Judge(draft.Differs, "these statuses count as expected")
	for _, s := range append(all, final...) {
		for _, word := range strings.Fields(s.Value) {
			if !draft.ConsistsOf(word, draft.Digits) {
				s.LeaveOut("exitcodes takes only numbers, not %s. Add the number if it is an exit status", word)
			} else if !slices.Contains(codes, word) {
				codes = append(codes, word)
			}
		}
		if codes != nil {
			v.p.Set("exitcodes", strings.Join(codes, ","), s)
		}
	}
}

func (v *service) setTimeouts() {
	timeout := func(s *draft.Setting) time.Duration {
		if d := s.Span(unitTimeout); d > 0 {
			return d
		}
		longest, _ := draft.ParseSpan(draft.Unlimited)
		return longest
	}
	start, stop := v.Last("TimeoutStartSec", "TimeoutSec"), v.Last("TimeoutStopSec", "TimeoutSec")
	v.p.SetWholeSeconds("stopwaitsecs", timeout(stop), stop)
	if v.p.Has("ready_check") {
		v.p.Set("ready_timeout", draft.Seconds(timeout(start)), start)
	}
	var hooks time.Duration
	if v.p.Has("pre_start") || v.p.Has("post_start") {
		hooks = timeout(start)
	}
	if v.p.Has("pre_stop") || v.p.Has("post_stop") {
		hooks = max(hooks, timeout(stop))
	}
	if hooks > 0 {
		v.p.Set("hook_timeout", draft.Seconds(hooks))
	}
	start.Keep("the start waits for nothing else")
	limit := v.Last("RuntimeMaxSec")
	if limit.Keep("no limit"); v.p.OneShot {
		limit = start
	}
	if d := limit.Span(0); d > 0 {
		v.p.Set("time_limit", draft.Seconds(d), limit)
	}
	watchdog := v.Last("WatchdogSec")
	if d := watchdog.Span(0); d <= 0 {
		watchdog.Keep("no watchdog")
	} else if v.p.Set("watchdog_secs", draft.Seconds(d), watchdog); v.p.Option("autorestart").Value == "false" {
		v.p.Set("alive_action", "stop")
	}
}

func (v *service) setStop() {
	if s := v.Last("KillSignal"); s.Or("") != "" {
		v.p.Set("stopsignal", strings.TrimPrefix(s.Value, "SIG"), s)
	}
	switch s := v.Last("KillMode"); s.Or("control-group") {
	case "mixed":
		v.p.Set("kill_tree", "true", s)
	case "process":
		s.Keep("the default")
	case "none":
		s.Differ("the daemon sends the stop signal to the main process")
	default:
		v.p.StopTree(s)
	}
	if v.Last("RemainAfterExit").IsTrue() { // what the command has started must go on
		v.p.Remove("kill_tree", "the daemon cannot stop what a program leaves behind. Keep that in the foreground")
	}
	if s := v.Last("SendSIGKILL"); s.IsTrue() {
		s.Keep("the default")
	} else {
		s.LeaveOut("the daemon always sends SIGKILL after stopwaitsecs. Raise that value")
	}
}
