package compose

import (
	"cmp"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

func (c *composeProcess) setAvailability() {
	s := c.Last("availability.restart")
	delay := c.Last("availability.backoff_seconds")
	limit := c.Last("availability.max_restarts")
	c.p.RunOnce()
	switch policy := s.Or("no"); policy {
	case "always", "on_failure":
		c.p.Set("autorestart", "true", s)
		if policy == "on_failure" {
			c.p.Set("autorestart", "unexpected")
		}
		c.p.Set("startretries", draft.Unlimited)
		c.p.Set("restart_delay", strconv.Itoa(max(delay.Number(1), 1)), delay)
		limit.Keep("no limit")
		if limit.Number(0) > 0 {
			c.p.Set("restart_limit", limit.Value+"/"+draft.Unlimited, limit)
		}
	case "exit_on_failure":
		s.LeaveOut("the daemon and its other programs go on. To end them too, add end_daemon=fatal")
	case "no":
		s.Keep("autorestart")
	}
	draft.Settings{delay, limit}.JudgeRest([]draft.Verdict{{
		Names:  "*",
		Result: draft.Same,
		Text:   "the program does not restart",
	}})
	if end := c.Last("availability.exit_on_end"); end.IsTrue() {
		c.p.Set("end_daemon", "exited", end)
		end.Differ("the daemon ends with this program, and stops the programs of other files too")
	} else {
		end.Keep("the default")
	}
	if codes := c.Last("success_exit_codes"); codes != nil {
		c.p.Set("exitcodes", strings.Join(append([]string{"0"}, codes.Words()...), ","), codes)
	}
}

func (c *composeProcess) setSchedule() {
	cron := c.Last("schedule.cron")
	interval := c.Last("schedule.interval")
	atStart := c.Last("schedule.run_on_start")
	if cron == nil && interval == nil {
		return
	}
	c.p.Set("schedule", cron.Or("@every "+interval.Or("")), cmp.Or(cron, interval))
	c.p.Copy("schedule_timezone", c.Last("schedule.timezone"))
	if c.p.Has("autostart") {
		c.p.Remove("schedule", "the process is disabled. Add schedule to run it")
	} else {
		c.p.Set("autostart", strconv.FormatBool(atStart.IsTrue()), atStart)
	}
}

func (c *composeProcess) setProbes() {
	if c.setCheck("ready_check", "readiness_probe.") {
		delay := c.Last("readiness_probe.initial_delay_seconds")
		period := c.Last("readiness_probe.period_seconds")
		failures := c.Last("readiness_probe.failure_threshold")
		patience := delay.Number(0) + max(period.Number(10), 1)*max(failures.Number(3), 1)
		c.p.Set("ready_timeout", strconv.Itoa(patience), delay, period, failures)
		c.p.Option("ready_check").From[0].Differ("the check runs every second, and only until it succeeds")
	} else if s := c.Last("ready_log_line"); s.Or("") != "" {
		c.p.Set("ready_check", "log:"+regexp.QuoteMeta(s.Value), s)
		c.p.Set("ready_timeout", draft.Unlimited)
	}
	if c.setCheck("alive_check", "liveness_probe.") {
		c.p.Copy("alive_period", c.Last("liveness_probe.period_seconds"))
		c.p.Copy("alive_failures", c.Last("liveness_probe.failure_threshold"))
		c.Last("liveness_probe.initial_delay_seconds").Differ("the first check comes one alive_period after the start")
		action := "restarts"
		if c.p.Option("autorestart").Value == "false" {
			c.p.Set("alive_action", "stop")
			action = "stops"
		}
		if !c.Last("is_daemon").IsTrue() {
			c.p.Option("alive_check").From[0].Differ("the daemon %s the program if the check fails. process-compose "+
				"only logs that, except with is_daemon", action)
		}
	}
	timeouts := c.Named("readiness_probe.timeout_seconds", "liveness_probe.timeout_seconds")
	longest := 1
	for _, s := range timeouts {
		longest = max(longest, s.Number(1))
	}
	if c.p.Has("ready_check") || c.p.Has("alive_check") {
		c.p.Set("alive_timeout", strconv.Itoa(longest), timeouts...)
	}
	for _, s := range timeouts {
		if s.Number(1) != longest {
			s.Differ("ready_check and alive_check share one timeout, so both use the longer of the two")
		}
	}
	for _, s := range c.Named("readiness_probe.success_threshold", "liveness_probe.success_threshold") {
		if s.Number(1) <= 1 {
			s.Keep("the check passes at its first success")
		}
	}
}

// setCheck translates the command or URL of a probe into the option key. It reports whether the probe has
// either.
func (c *composeProcess) setCheck(key, probe string) bool {
	if s := c.Last(probe + "exec.command"); s.Or("") != "" {
		c.p.Set(key, draft.ShellCommand(c.shell(), c.setup, c.script(s)), s)
		return true
	}
	get := probe + "http_get."
	from := c.Named(get+"scheme", get+"host", get+"port", get+"path")
	if len(from) == 0 {
		return false
	}
	host := c.Last(get + "host").Or("127.0.0.1")
	if ip := net.ParseIP(host); ip != nil && ip.To4() == nil {
		host = "[" + host + "]"
	}
	url := fmt.Sprintf("%s://%s/%s", strings.ToLower(c.Last(get+"scheme").Or("http")),
		strings.TrimSuffix(host+":"+c.Last(get+"port").Or(""), ":"), strings.TrimPrefix(c.Last(get+"path").Or(""), "/"))
	url, variable := c.literal(c.render(url, from[0]))
	if variable {
		url = draft.ShellCommand("/bin/sh", c.setup, "curl -fsk "+url)
		from[0].Differ("the address has variables, so the check needs curl")
	}
	c.p.Set(key, url, from...)
	return true
}

func (c *composeProcess) setShutdown() {
	c.p.Copy("stopsignal", c.Last("shutdown.signal"))
	timeout := c.Last("shutdown.timeout_seconds")
	timeout.Keep("stopwaitsecs")
	if timeout.Number(0) > 0 {
		c.p.Copy("stopwaitsecs", timeout)
	} else {
		c.p.Set("stopwaitsecs", draft.Unlimited) // Without a timeout or a command, process-compose never sends SIGKILL.
	}
	if s := c.Last("shutdown.command"); s.Or("") != "" {
		c.setShutdownCommand(s, timeout)
	}
	alone := c.Last("shutdown.parent_only")
	alone.Keep("stopasgroup")
	if !alone.IsTrue() {
		c.p.StopTree()
	}
}

// defaultShutdownTimeout is the number of seconds that process-compose gives a shutdown command.
const defaultShutdownTimeout = "10"

// setShutdownCommand translates a shutdown command, which changes the defaults of a stop. If the command fails or
// times out, process-compose kills the process group, even without timeout_seconds and with parent_only.
func (c *composeProcess) setShutdownCommand(command, timeout *draft.Setting) {
	c.p.Set("stop_command", draft.ShellCommand(c.shell(), c.setup, c.script(command)), command)
	if c.Last("shutdown.parent_only").IsTrue() {
		c.p.Set("killasgroup", "true")
	}
	if timeout.Number(0) > 0 {
		c.p.Copy("hook_timeout", timeout)
		return
	}
	c.p.Set("hook_timeout", defaultShutdownTimeout)
	c.p.Set("stopwaitsecs", defaultShutdownTimeout)
	command.Differ("the daemon kills the program after %s seconds even if the command has succeeded. If the program "+
		"needs longer, raise stopwaitsecs", defaultShutdownTimeout)
}
