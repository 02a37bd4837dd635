package systemd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// The defaults of systemd-system.conf(5).
const (
	unitTimeout      = 90 * time.Second
	unitRestartDelay = 100 * time.Millisecond
	unitLimitPeriod  = 10 * time.Second
	unitLimitBurst   = 5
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
		if !v.p.OneShot {
			s.Differ("the daemon also restarts a program that SIGHUP, SIGINT, SIGTERM or SIGPIPE has killed, unless " +
				"the daemon has stopped it")
		}
	case "on-abnormal", "on-abort", "on-watchdog":
		v.p.Set("autorestart", "unexpected", s)
		s.Differ("the daemon restarts the program after every failure. List final exit statuses in exitcodes")
	default:
		v.p.Set("autorestart", "false", s)
		if policy != "no" {
			s.LeaveOut("autorestart has no such value. Choose true or unexpected")
		}
		policy = "no"
	}
	v.setExitCodes(policy)
	both := v.section("Unit", "Service")
	delay := v.Last("RestartSec")
	longest := v.Last("RestartMaxDelaySec")
	burst := both.Last("StartLimitBurst")
	interval := both.Last("StartLimitIntervalSec", "StartLimitInterval")
	if policy == "no" {
		v.p.Set("startretries", "0")
		draft.Settings{delay, longest, burst, interval}.Judge(draft.Same, "the program does not restart")
		return
	}
	v.p.Set("startretries", draft.Unlimited) // Only restart_limit ends the retries.
	// With restart_delay=0, the daemon would wait a second longer after each failed start.
	pause := max(delay.Span(unitRestartDelay), time.Millisecond)
	v.p.Set("restart_delay", draft.Seconds(pause), delay)
	if steps := v.Last("RestartSteps"); steps != nil && longest.Span(0) > 0 {
		v.p.Set("restart_delay_max", draft.Seconds(longest.Span(0)), longest, steps)
		steps.Differ("the delay doubles with each restart")
	}
	v.setRestartLimit(burst, interval, pause)
}

// setRestartLimit translates the start limit of a service that pauses before each restart.
func (v *service) setRestartLimit(burst, interval *draft.Setting, pause time.Duration) {
	count := burst.Number(unitLimitBurst)
	switch period := interval.Span(unitLimitPeriod); {
	case period == 0 || count == 0:
		draft.Settings{burst, interval}.Judge(draft.Same, "no limit")
	case period == draft.Forever:
		v.p.Set("restart_limit", fmt.Sprintf("%d/%s", count, draft.Unlimited), burst, interval)
	case pause.Seconds()*float64(count) >= period.Seconds():
		// The daemon shortens some delays by up to a tenth, so it could reach a limit that systemd cannot.
		draft.Settings{burst, interval}.Judge(draft.Same, "the restarts are too slow to reach the limit")
	default:
		v.p.Set("restart_limit", fmt.Sprintf("%d/%s", count, draft.Seconds(period)), burst, interval)
	}
}

// setExitCodes lists the statuses after which autorestart=unexpected leaves the program down.
func (v *service) setExitCodes(policy string) {
	all := v.List("SuccessExitStatus")
	final := v.List("RestartPreventExitStatus")
	codes := []string{"0"}
	if policy == "always" && final != nil {
		v.p.Set("autorestart", "unexpected")
		all.Judge(draft.Differs, "the program restarts after these statuses, so they count as unexpected")
		all = nil
		codes = nil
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

// timeout returns the span of a setting such as TimeoutSec. Zero and infinity become a very long time.
func timeout(s *draft.Setting, fallback time.Duration) time.Duration {
	if d := s.Span(fallback); d > 0 {
		return d
	}
	longest, _ := draft.ParseSpan(draft.Unlimited)
	return longest
}

// setHookTimeout gives the hooks the longest time that systemd gives to one of them.
func (v *service) setHookTimeout() {
	startDefault := unitTimeout
	if v.p.OneShot {
		startDefault = draft.Forever
	}
	var longest time.Duration
	if v.p.Has("pre_start") || v.p.Has("post_start") {
		longest = timeout(v.Last("TimeoutStartSec", "TimeoutSec"), startDefault)
	}
	if v.p.Has("pre_stop") || v.p.Has("post_stop") {
		longest = max(longest, timeout(v.Last("TimeoutStopSec", "TimeoutSec"), unitTimeout))
	}
	if longest > 0 {
		v.p.Set("hook_timeout", draft.Seconds(longest))
	}
}

func (v *service) setTimeouts() {
	start := v.Last("TimeoutStartSec", "TimeoutSec")
	stop := v.Last("TimeoutStopSec", "TimeoutSec")
	v.p.SetWholeSeconds("stopwaitsecs", timeout(stop, unitTimeout), stop)
	if v.p.Has("ready_check") {
		v.p.Set("ready_timeout", draft.Seconds(timeout(start, unitTimeout)), start)
	}
	v.setHookTimeout()
	start.Keep("the start has no step to which this timeout applies")
	limit := v.Last("RuntimeMaxSec")
	limit.Keep("no limit")
	if v.p.OneShot {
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
	// With RemainAfterExit, the processes that the command has started must keep running.
	if v.Last("RemainAfterExit").IsTrue() {
		v.p.Remove("kill_tree", "the daemon cannot stop background processes that remain after the command exits. "+
			"Run them in the foreground")
	}
	if s := v.Last("SendSIGKILL"); s.IsTrue() {
		s.Keep("the default")
	} else {
		s.LeaveOut("the daemon always sends SIGKILL after stopwaitsecs. Raise that value")
	}
}
