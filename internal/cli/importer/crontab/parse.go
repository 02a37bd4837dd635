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

// cutTime splits the line of a job.
func cutTime(line string) (when []string, rest string) {
	if line[0] == '@' {
		return cutFields(line, 1)
	}
	return cutFields(line, 5)
}

// parse returns variables and jobs. With an error, it also returns those before the mistake.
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

// cutInput splits a command at its first unescaped percent sign. The rest is the standard input, with more of them
// as line ends.
func cutInput(line string) (command, input string) {
	command, input, _ = strings.Cut(strings.NewReplacer(`\\`, `\\`, `\%`, "%", "%", "\n").Replace(line), "\n")
	if input != "" && !strings.HasSuffix(input, "\n") {
		input += "\n"
	}
	return command, input
}
