package importer

import (
	"cmp"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process/schedule"
)

const (
	cronJob  = "cron job" // the name of its settings, which no variable has
	cronMail = "MAILTO MAILFROM CONTENT_TYPE CONTENT_TRANSFER_ENCODING"
)

// cutFields returns the first fields of a line, and the rest as it is written.
func cutFields(line string, count int) (fields []string, rest string) {
	for rest = line; len(fields) < count && rest != ""; {
		end := strings.IndexAny(rest+" ", " \t")
		fields, rest = append(fields, rest[:end]), strings.TrimLeft(rest[end:], " \t")
	}
	return fields, rest
}

// cutTime splits the line of a job.
func cutTime(line string) (when []string, rest string) {
	if line[0] == '@' {
		return cutFields(line, 1)
	}
	return cutFields(line, 5)
}

// parseCrontab returns variables and jobs. With an error, it also returns those before the mistake.
func parseCrontab(f source) (all settings, err error) {
	for _, s := range f.statements() {
		name, value, assigns := strings.Cut(s.value, "=")
		if name = unquote(strings.TrimSpace(name)); assigns && isVariableName(name) {
			s.name, s.value = name, unquote(strings.TrimSpace(value))
			all = append(all, s)
			continue
		}
		when, rest := cutTime(s.value)
		if rest == "" {
			return all, s.errorf("the line is neither NAME=VALUE nor five time fields and a command. Correct it")
		}
		if err := checkCronTime(when); err != nil {
			return all, s.errorf("%v. Correct the time fields", err)
		}
		s.name = cronJob
		all = append(all, s)
	}
	return all, nil
}

// checkCronTime accepts what cron does, which is more than schedule does: cronie's random times with a tilde, and a
// day that its month does not have, with which users turn a job off.
func checkCronTime(when []string) error {
	text := strings.Join(when, " ")
	if text == "@reboot" || strings.Contains(text, "~") {
		return nil
	}
	if len(when) == 5 && among(when[2], "30 31") {
		text = strings.Join(slices.Concat(when[:2], []string{"1"}, when[3:]), " ")
	}
	_, err := schedule.Parse(text, time.UTC)
	return err
}

func isCrontab(f source) bool {
	all, _ := parseCrontab(f)
	return len(all.named(cronJob)) > 0
}

// hasUsers reports whether the jobs name their user. A copy of a system crontab is recognised by root.
func hasUsers(f source, jobs settings) bool {
	return filepath.Base(f.folder()) == "cron.d" || strings.HasSuffix(absolute(f.path), "/etc/crontab") ||
		slices.ContainsFunc(jobs, func(s *setting) bool {
			_, rest := cutTime(s.value)
			first, command := cutFields(rest, 1)
			return first[0] == "root" && command != ""
		})
}

// crontabOwner returns the user of a personal crontab: its name in the spool of cron, or else the caller.
func crontabOwner(f source) string {
	if filepath.Base(f.folder()) == "crontabs" || strings.HasSuffix(f.folder(), "/spool/cron") {
		return filepath.Base(f.path)
	}
	if account, err := user.LookupId(strconv.Itoa(os.Getuid())); err == nil {
		return account.Username
	}
	return ""
}

func (t *translation) addCrontab(f source) error {
	all, err := parseCrontab(f)
	if err != nil {
		return err
	}
	t.settings = append(t.settings, all...)
	system := hasUsers(f, all.named(cronJob))
	var variables, inForce settings
	for _, s := range all {
		if s.name != cronJob {
			variables, inForce = append(variables, s), append(inForce, s)
			continue
		}
		when, line := cutTime(s.value)
		owner := []string{crontabOwner(f)}
		if system {
			if owner, line = cutFields(line, 1); line == "" || !consistsOf(owner[0], letters+digits+"._-@$") {
				return s.errorf("a job of a system crontab needs a user and a command. Write the user after the time")
			}
		}
		p := t.newProgram(jobName(line), f.path, settings{s})
		p.group = strings.TrimSuffix(filepath.Base(f.path), filepath.Ext(f.path))
		p.setCronCommand(s, line, owner[0], inForce)
		p.setCronTime(s, when, inForce.last("CRON_TZ"))
		last := inForce.lastByName()
		inForce = slices.DeleteFunc(inForce, func(v *setting) bool { return last[v.name] != v })
	}
	variables.judgeRest([]verdict{
		{cronMail, leftOut, "the output goes to the log. For a mail when a job fails, add [notify:x] with when=exited"},
		{"RANDOM_DELAY", leftOut, noRandomDelay},
		{"*", same, "no job follows it"},
	})
	return nil
}

func (p *program) setCronCommand(s *setting, line, owner string, variables settings) {
	if account := lookupUser(owner); account != nil {
		p.setLogin(account)
	}
	p.setEnv("SHELL", "/bin/sh", nil)
	p.setEnv("PATH", "/usr/bin:/bin", nil)
	for _, v := range variables {
		switch {
		case v.name == "MAILTO" && v.value == "":
			v.keep("the daemon sends no mail")
		case !among(v.name, cronMail+" RANDOM_DELAY CRON_TZ"):
			p.setEnv(v.name, v.value, v)
		}
	}
	shell, _ := p.getenv("SHELL")
	line, input := cutInput(line)
	command := shellCommand(cmp.Or(shell, "/bin/sh"), "", line)
	if input != "" {
		command = joinWords("/bin/sh", "-c", joinWords("printf", "%s", input)+" | "+command)
	}
	p.set("command", command, s)
	if owner != "" && (owner != "root" || os.Getuid() != 0) {
		p.set("user", owner, s)
	}
	home, _ := p.getenv("HOME")
	if info, err := os.Stat(home); err != nil || !info.IsDir() {
		home = "/"
	}
	p.set("directory", home)
	p.set("redirect_stderr", "true")
	p.set("stopasgroup", "true")
}

func (p *program) setCronTime(s *setting, when []string, zone *setting) {
	p.runOnce()
	if when[0] == "@reboot" {
		s.differ("it runs at each start of the daemon")
		return
	}
	p.remark = "unlike cron, the daemon logs the output, and skips a run while the last one lasts"
	p.set("autostart", "false")
	p.set("schedule", strings.Join(when, " "), s)
	p.copy("schedule_timezone", zone)
}

// cutInput splits a command at its first unescaped percent sign. The rest is the standard input, with more of them
// as line ends.
func cutInput(line string) (command, input string) {
	command, input, _ = strings.Cut(strings.NewReplacer(`\\`, `\\`, `\%`, "%", "%", "\n").Replace(line), "\n")
	if input != "" && !strings.HasSuffix(input, "\n") {
		input += "\n"
	}
	return command, input
}

// jobName names a job after the first program in its line that is more than a helper.
func jobName(line string) string {
	for part := range strings.FieldsFuncSeq(line, func(r rune) bool { return strings.ContainsRune(";&|(){}", r) }) {
		for _, word := range strings.Fields(part) {
			name := filepath.Base(unquote(word))
			if among(word, "cd test [ [[ . source sleep export command if") || strings.ContainsAny(word, "<>") {
				break
			}
			helper := among(name, "sh bash env exec nice ionice nohup timeout flock sudo then php* python* perl "+
				"ruby node")
			if !helper && isPlainWord(name) && !strings.Contains(word, "=") && consistsOf(name[:1], letters) &&
				filepath.Ext(name) != ".lock" {
				return strings.TrimSuffix(name, filepath.Ext(name))
			}
		}
	}
	return "job"
}
