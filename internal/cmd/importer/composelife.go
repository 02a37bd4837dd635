package importer

import (
	"cmp"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"
)

func (c *composeProcess) setAvailability() {
	s := c.last("availability.restart")
	delay, limit := c.last("availability.backoff_seconds"), c.last("availability.max_restarts")
	c.p.runOnce()
	switch policy := s.or("no"); policy {
	case "always", "on_failure":
		c.p.set("autorestart", "true", s)
		if policy == "on_failure" {
			c.p.set("autorestart", "unexpected")
		}
		c.p.set("startretries", unlimited)
		c.p.set("restart_delay", strconv.Itoa(max(delay.number(1), 1)), delay)
		if limit.keep("no limit"); limit.number(0) > 0 {
			c.p.set("restart_limit", limit.value+"/"+unlimited, limit)
		}
	case "exit_on_failure":
		s.leaveOut("the daemon and its other programs go on. To end them too, add end_daemon=fatal")
	case "no":
		s.keep("autorestart")
	}
	settings{delay, limit}.judgeRest([]verdict{{"*", same, "the program does not restart"}})
	if end := c.last("availability.exit_on_end"); end.isTrue() {
		c.p.set("end_daemon", "exited", end)
		end.differ("the daemon ends with this program, and stops the programs of other files too")
	} else {
		end.keep("the default")
	}
	if codes := c.last("success_exit_codes"); codes != nil {
		c.p.set("exitcodes", strings.Join(append([]string{"0"}, codes.words()...), ","), codes)
	}
}

func (c *composeProcess) setSchedule() {
	cron, interval, atStart := c.last("schedule.cron"), c.last("schedule.interval"), c.last("schedule.run_on_start")
	if cron == nil && interval == nil {
		return
	}
	c.p.set("schedule", cron.or("@every "+interval.or("")), cmp.Or(cron, interval))
	c.p.copy("schedule_timezone", c.last("schedule.timezone"))
	if c.p.has("autostart") {
		c.p.remove("schedule", "the process is disabled. Add schedule to run it")
	} else {
		c.p.set("autostart", strconv.FormatBool(atStart.isTrue()), atStart)
	}
}

func (c *composeProcess) setProbes() {
	if c.setCheck("ready_check", "readiness_probe.") {
		delay, period := c.last("readiness_probe.initial_delay_seconds"), c.last("readiness_probe.period_seconds")
		failures := c.last("readiness_probe.failure_threshold")
		patience := delay.number(0) + max(period.number(10), 1)*max(failures.number(3), 1)
		c.p.set("ready_timeout", strconv.Itoa(patience), delay, period, failures)
		c.p.option("ready_check").from[0].differ("the check runs every second, and only until it succeeds")
	} else if s := c.last("ready_log_line"); s.or("") != "" {
		c.p.set("ready_check", "log:"+regexp.QuoteMeta(s.value), s)
		c.p.set("ready_timeout", unlimited)
	}
	if c.setCheck("alive_check", "liveness_probe.") {
		c.p.copy("alive_period", c.last("liveness_probe.period_seconds"))
		c.p.copy("alive_failures", c.last("liveness_probe.failure_threshold"))
		c.last("liveness_probe.initial_delay_seconds").differ("the first check comes one alive_period after the start")
		if c.p.option("autorestart").value == "false" {
			c.p.set("alive_action", "stop")
		}
	}
	timeouts, longest := c.named("readiness_probe.timeout_seconds", "liveness_probe.timeout_seconds"), 1
	for _, s := range timeouts {
		longest = max(longest, s.number(1))
	}
	if c.p.has("ready_check") || c.p.has("alive_check") {
		c.p.set("alive_timeout", strconv.Itoa(longest), timeouts...)
	}
	for _, s := range timeouts {
		if s.number(1) != longest {
			s.differ("both checks have the longer timeout")
		}
	}
	for _, s := range c.named("readiness_probe.success_threshold", "liveness_probe.success_threshold") {
		if s.number(1) <= 1 {
			s.keep("one success counts")
		}
	}
}

// setCheck translates the target of a probe, and reports whether there is one.
func (c *composeProcess) setCheck(key, probe string) bool {
	if s := c.last(probe + "exec.command"); s.or("") != "" {
		c.p.set(key, shellCommand(c.shell(), c.setup, c.script(s)), s)
		return true
	}
	get := probe + "http_get."
	from := c.named(get+"scheme", get+"host", get+"port", get+"path")
	if len(from) == 0 {
		return false
	}
	host := c.last(get + "host").or("127.0.0.1")
	if ip := net.ParseIP(host); ip != nil && ip.To4() == nil {
		host = "[" + host + "]"
	}
	url := fmt.Sprintf("%s://%s/%s", strings.ToLower(c.last(get+"scheme").or("http")),
		strings.TrimSuffix(host+":"+c.last(get+"port").or(""), ":"), strings.TrimPrefix(c.last(get+"path").or(""), "/"))
	url, variable := c.literal(c.render(url, from[0]))
	if variable {
		url = shellCommand("/bin/sh", c.setup, "curl -fsk "+url)
		from[0].differ("the address has variables, so the check needs curl")
	}
	c.p.set(key, url, from...)
	return true
}

func (c *composeProcess) setShutdown() {
	c.p.copy("stopsignal", c.last("shutdown.signal"))
	timeout := c.last("shutdown.timeout_seconds")
	c.p.copy("stopwaitsecs", timeout)
	if s := c.last("shutdown.command"); s.or("") != "" {
		c.p.set("stop_command", shellCommand(c.shell(), c.setup, c.script(s)), s)
		c.p.set("hook_timeout", timeout.or("10"), timeout)
	}
	alone := c.last("shutdown.parent_only")
	if alone.keep("stopasgroup"); !alone.isTrue() {
		c.p.stopTree()
	}
}

func (p *program) addComposeDependencies(programs map[string]*program) {
	for _, s := range p.settings {
		name, depends := strings.CutPrefix(s.name, "depends_on.")
		if !depends {
			continue
		}
		s.value = s.children.last("condition").or("process_started")
		target := programs[name]
		if target == nil {
			s.leaveOut("this file has no such program. Add depends_on if another file has it")
			continue
		}
		exited := strings.HasPrefix(s.value, "process_completed")
		p.needs = append(p.needs, dependency{key: "depends_on", target: target, from: s, exited: exited})
		if s.value == "process_completed" {
			s.differ("%s must end with one of its exitcodes", name)
		} else if s.value == "process_started" && target.has("ready_check") {
			s.differ("the program waits until %s is ready", name)
		}
		if target.has("autostart") && !p.has("autostart") {
			s.differ(alsoStarts, name)
		}
	}
}
