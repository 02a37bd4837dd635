// Package crontab imports the crontabs of users and of the system.
package crontab

import (
	"cmp"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cmd/importer/draft"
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
func parseCrontab(f draft.Source) (all draft.Settings, err error) {
	for _, s := range f.Statements() {
		name, value, assigns := strings.Cut(s.Value, "=")
		if name = draft.Unquote(strings.TrimSpace(name)); assigns && draft.IsVariableName(name) {
			s.Name, s.Value = name, draft.Unquote(strings.TrimSpace(value))
			all = append(all, s)
			continue
		}
		when, rest := cutTime(s.Value)
		if rest == "" {
			return all, s.Errorf("the line is neither NAME=VALUE nor five time fields and a command. Correct it")
		}
		if err := checkCronTime(when); err != nil {
			return all, s.Errorf("%v. Correct the time fields", err)
		}
		s.Name = cronJob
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
	if len(when) == 5 && draft.Among(when[2], "30 31") {
		text = strings.Join(slices.Concat(when[:2], []string{"1"}, when[3:]), " ")
	}
	_, err := schedule.Parse(text, time.UTC)
	return err
}

func Matches(f draft.Source) bool {
	all, _ := parseCrontab(f)
	return len(all.Named(cronJob)) > 0
}

// hasUsers reports whether the jobs name their user. A copy of a system crontab is recognised by root.
func hasUsers(f draft.Source, jobs draft.Settings) bool {
	return filepath.Base(f.Folder()) == "cron.d" || strings.HasSuffix(draft.Absolute(f.Path), "/etc/crontab") ||
		slices.ContainsFunc(jobs, func(s *draft.Setting) bool {
			_, rest := cutTime(s.Value)
			first, command := cutFields(rest, 1)
			return first[0] == "root" && command != ""
		})
}

// crontabOwner returns the user of a personal crontab: its name in the spool of cron, or else the caller.
func crontabOwner(f draft.Source) string {
	if filepath.Base(f.Folder()) == "crontabs" || strings.HasSuffix(f.Folder(), "/spool/cron") {
		return filepath.Base(f.Path)
	}
	if account, err := user.LookupId(strconv.Itoa(os.Getuid())); err == nil {
		return account.Username
	}
	return ""
}

func Translate(t *draft.Translation, f draft.Source) error {
	all, err := parseCrontab(f)
	if err != nil {
		return err
	}
	t.Settings = append(t.Settings, all...)
	system := hasUsers(f, all.Named(cronJob))
	var variables, inForce draft.Settings
	for _, s := range all {
		if s.Name != cronJob {
			variables, inForce = append(variables, s), append(inForce, s)
			continue
		}
		when, line := cutTime(s.Value)
		owner := []string{crontabOwner(f)}
		if system {
			if owner, line = cutFields(line, 1); line == "" ||
				!draft.ConsistsOf(owner[0], draft.Letters+draft.Digits+"._-@$") {
				return s.Errorf("a job of a system crontab needs a user and a command. Write the user after the time")
			}
		}
		p := t.NewProgram(jobName(line), f.Path, draft.Settings{s})
		p.Group = strings.TrimSuffix(filepath.Base(f.Path), filepath.Ext(f.Path))
		setCronCommand(p, s, line, owner[0], inForce)
		setCronTime(p, s, when, inForce.Last("CRON_TZ"))
		last := inForce.LastByName()
		inForce = slices.DeleteFunc(inForce, func(v *draft.Setting) bool { return last[v.Name] != v })
	}
	variables.JudgeRest([]draft.Verdict{
		{Names: cronMail, Result: draft.LeftOut,
			Text: "the output goes to the log. For a mail when a job fails, add [notify:x] with when=exited"},
		{Names: "RANDOM_DELAY", Result: draft.LeftOut, Text: draft.NoRandomDelay},
		{Names: "*", Result: draft.Same, Text: "no job follows it"},
	})
	return nil
}

func setCronCommand(p *draft.Program, s *draft.Setting, line, owner string, variables draft.Settings) {
	if account := draft.LookupUser(owner); account != nil {
		p.SetLogin(account)
	}
	p.SetEnv("SHELL", "/bin/sh", nil)
	p.SetEnv("PATH", "/usr/bin:/bin", nil)
	for _, v := range variables {
		switch {
		case v.Name == "MAILTO" && v.Value == "":
			v.Keep("the daemon sends no mail")
		case !draft.Among(v.Name, cronMail+" RANDOM_DELAY CRON_TZ"):
			p.SetEnv(v.Name, v.Value, v)
		}
	}
	shell, _ := p.Getenv("SHELL")
	line, input := cutInput(line)
	command := draft.ShellCommand(cmp.Or(shell, "/bin/sh"), "", line)
	if input != "" {
		command = draft.JoinWords("/bin/sh", "-c", draft.JoinWords("printf", "%s", input)+" | "+command)
	}
	p.Set("command", command, s)
	if owner != "" && (owner != "root" || os.Getuid() != 0) {
		p.Set("user", owner, s)
	}
	home, _ := p.Getenv("HOME")
	if info, err := os.Stat(home); err != nil || !info.IsDir() {
		home = "/"
	}
	p.Set("directory", home)
	p.Set("redirect_stderr", "true")
	p.Set("stopasgroup", "true")
}

func setCronTime(p *draft.Program, s *draft.Setting, when []string, zone *draft.Setting) {
	p.RunOnce()
	if when[0] == "@reboot" {
		s.Differ("it runs at each start of the daemon")
		return
	}
	p.Remark = "unlike cron, the daemon logs the output, and skips a run while the last one lasts"
	p.Set("autostart", "false")
	p.Set("schedule", strings.Join(when, " "), s)
	p.Copy("schedule_timezone", zone)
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
			name := filepath.Base(draft.Unquote(word))
			if draft.Among(word, "cd test [ [[ . source sleep export command if") || strings.ContainsAny(word, "<>") {
				break
			}
			helper := draft.Among(name, "sh bash env exec nice ionice nohup timeout flock sudo then php* python* perl "+
				"ruby node")
			if !helper && draft.IsPlainWord(name) && !strings.Contains(word, "=") &&
				draft.ConsistsOf(name[:1], draft.Letters) &&
				filepath.Ext(name) != ".lock" {
				return strings.TrimSuffix(name, filepath.Ext(name))
			}
		}
	}
	return "job"
}
