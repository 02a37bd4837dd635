package importer

import (
	"slices"
	"strings"
	"time"
)

// The defaults of systemd-system.conf(5).
const (
	unitTimeout      = 90 * time.Second
	unitRestartDelay = 100 * time.Millisecond
	unitLimitPeriod  = 10 * time.Second
	unitLimitBurst   = "5"
)

func (v *service) setType() {
	s := v.last("Type")
	switch s.or("simple") {
	case "notify", "notify-reload":
		v.p.set("ready_check", "notify", s)
	case "simple", "exec", "idle", "oneshot":
		v.p.set("startsecs", "0", s)
	case "forking":
		v.p.set("autostart", "false", s)
		s.leaveOut(stayInForeground)
	default:
		s.differ("the program counts as ready after one second. Add a ready_check if others depend on it")
	}
}

func (v *service) setRestart() {
	s := v.last("Restart")
	policy := s.or("no")
	switch policy {
	case "always":
		v.p.set("autorestart", "true", s)
	case "on-failure":
		v.p.set("autorestart", "unexpected", s)
	case "on-abnormal", "on-abort", "on-watchdog":
		v.p.set("autorestart", "unexpected", s)
		s.differ("the daemon restarts the program after every failure. List final exit statuses in exitcodes")
	default:
		if v.p.set("autorestart", "false", s); policy != "no" {
			s.leaveOut("autorestart has no such value. Choose true or unexpected")
		}
		policy = "no"
	}
	v.setExitCodes(policy)
	both := v.section("Unit", "Service")
	delay, longest := v.last("RestartSec"), v.last("RestartMaxDelaySec")
	burst, interval := both.last("StartLimitBurst"), both.last("StartLimitIntervalSec", "StartLimitInterval")
	if policy == "no" {
		v.p.set("startretries", "0")
		settings{delay, longest, burst, interval}.judge(same, "the program does not restart")
		return
	}
	if v.p.has("ready_check") || v.p.has("pre_start") { // only restart_limit ends the retries
		v.p.set("startretries", unlimited)
	}
	v.p.set("restart_delay", seconds(max(delay.span(unitRestartDelay), 0)), delay)
	if steps := v.last("RestartSteps"); steps != nil && longest.span(0) > 0 {
		v.p.set("restart_delay_max", seconds(longest.span(0)), longest, steps)
		steps.differ("the delay doubles with each restart")
	}
	switch period := interval.span(unitLimitPeriod); {
	case period == 0 || burst.or("") == "0":
		settings{burst, interval}.judge(same, "no limit")
	case period == forever:
		v.p.set("restart_limit", burst.or(unitLimitBurst)+"/"+unlimited, burst, interval)
	default:
		v.p.set("restart_limit", burst.or(unitLimitBurst)+"/"+seconds(period), burst, interval)
	}
}

// setExitCodes lists the statuses after which autorestart=unexpected leaves the program down.
func (v *service) setExitCodes(policy string) {
	all, final := v.list("SuccessExitStatus"), v.list("RestartPreventExitStatus")
	codes := []string{"0"}
	if policy == "always" && final != nil {
		v.p.set("autorestart", "unexpected")
		all.judge(differs, "the program restarts after these statuses, so they count as unexpected")
		all, codes = nil, nil
	}
	final.judge(differs, "these statuses count as expected")
	for _, s := range append(all, final...) {
		for _, word := range strings.Fields(s.value) {
			if !consistsOf(word, digits) {
				s.leaveOut("exitcodes takes only numbers, not %s. Add the number if it is an exit status", word)
			} else if !slices.Contains(codes, word) {
				codes = append(codes, word)
			}
		}
		if codes != nil {
			v.p.set("exitcodes", strings.Join(codes, ","), s)
		}
	}
}

func (v *service) setTimeouts() {
	timeout := func(s *setting) time.Duration {
		if d := s.span(unitTimeout); d > 0 {
			return d
		}
		longest, _ := parseSpan(unlimited)
		return longest
	}
	start, stop := v.last("TimeoutStartSec", "TimeoutSec"), v.last("TimeoutStopSec", "TimeoutSec")
	v.p.setWholeSeconds("stopwaitsecs", timeout(stop), stop)
	if v.p.has("ready_check") {
		v.p.set("ready_timeout", seconds(timeout(start)), start)
	}
	var hooks time.Duration
	if v.p.has("pre_start") || v.p.has("post_start") {
		hooks = timeout(start)
	}
	if v.p.has("pre_stop") || v.p.has("post_stop") {
		hooks = max(hooks, timeout(stop))
	}
	if hooks > 0 {
		v.p.set("hook_timeout", seconds(hooks))
	}
	start.keep("the start waits for nothing else")
	limit := v.last("RuntimeMaxSec")
	if limit.keep("no limit"); v.p.oneShot {
		limit = start
	}
	if d := limit.span(0); d > 0 {
		v.p.set("time_limit", seconds(d), limit)
	}
	watchdog := v.last("WatchdogSec")
	if d := watchdog.span(0); d <= 0 {
		watchdog.keep("no watchdog")
	} else if v.p.set("watchdog_secs", seconds(d), watchdog); v.p.option("autorestart").value == "false" {
		v.p.set("alive_action", "stop")
	}
}

func (v *service) setStop() {
	if s := v.last("KillSignal"); s.or("") != "" {
		v.p.set("stopsignal", strings.TrimPrefix(s.value, "SIG"), s)
	}
	switch s := v.last("KillMode"); s.or("control-group") {
	case "mixed":
		v.p.set("kill_tree", "true", s)
	case "process":
		s.keep("the default")
	case "none":
		s.differ("the daemon sends the stop signal to the main process")
	default:
		v.p.stopTree(s)
	}
	if v.last("RemainAfterExit").isTrue() { // what the command has started must go on
		v.p.remove("kill_tree", "the daemon cannot stop what a program leaves behind. Keep that in the foreground")
	}
	if s := v.last("SendSIGKILL"); s.isTrue() {
		s.keep("the default")
	} else {
		s.leaveOut("the daemon always sends SIGKILL after stopwaitsecs. Raise that value")
	}
}
