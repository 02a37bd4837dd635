package crontab

import (
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
	"github.com/supvisors/supvisors/internal/process/schedule"
)

// cronJob is the name of the setting for a job's line. No variable can have this name.
const cronJob = "cron job"

// cutFields returns the first fields of a line, and the rest as it is written.
func cutFields(line string, count int) (fields []string, rest string) {
	for rest = line; len(fields) < count && rest != ""; {
		end := strings.IndexAny(rest+" ", " \t")
		fields, rest = append(fields, rest[:end]), strings.TrimLeft(rest[end:], " \t")
	}
	return fields, rest
}

// cutTime splits a job's line into the schedule fields and the rest.
func cutTime(line string) (when []string, rest string) {
	if line[0] == '@' {
		return cutFields(line, 1)
	}
	return cutFields(line, 5)
}

// parse returns the variables and jobs of a crontab. On an error, it also returns the settings before the bad
// line.
func parse(f draft.Source) (all draft.Settings, err error) {
	for _, s := range f.Statements() {
		name, value, assigns := strings.Cut(s.Value, "=")
		name = draft.Unquote(strings.TrimSpace(name))
		if assigns && draft.IsVariableName(name) {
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

// checkCronTime validates a schedule as cron does. That allows more than the daemon's schedule option: cronie's
// random times with a tilde, and impossible dates such as February 30, which users write to disable a job.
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

// cutInput splits a command at its first unescaped percent sign. The rest is the job's standard input, in which
// further percent signs stand for newlines.
func cutInput(line string) (command, input string) {
	command, input, _ = strings.Cut(strings.NewReplacer(`\\`, `\\`, `\%`, "%", "%", "\n").Replace(line), "\n")
	if input != "" && !strings.HasSuffix(input, "\n") {
		input += "\n"
	}
	return command, input
}
