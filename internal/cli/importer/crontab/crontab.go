package crontab

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

const (
	// mailVariables configure the mail that cron sends with the output of a job.
	mailVariables = "MAILTO MAILFROM CONTENT_TYPE CONTENT_TRANSFER_ENCODING"
	mailRemedy    = "For a mail when a job fails, add [notify:x] with when=exited"

	defaultShell = "/bin/sh"
	defaultPath  = "/usr/bin:/bin"

	// preludeWords lists shell commands that usually only prepare for the main command of a job.
	preludeWords = "cd test [ [[ . source sleep export command if"
	// wrapperWords are programs that run the program in their arguments.
	wrapperWords = "sh bash env exec nice ionice nohup timeout flock sudo then php* python* perl ruby node"
)

// Matches reports whether the content of a file looks like a crontab, regardless of its name.
func Matches(f draft.Source) bool {
	all, _ := parse(f)
	return len(all.Named(cronJob)) > 0
}

// Translate adds a group with a job for each line of a crontab.
func Translate(t *draft.Translation, f draft.Source) error { return translate(t, f, readHost("/")) }

// A table is one crontab during its translation.
type table struct {
	t    *draft.Translation
	file draft.Source
	host host

	hasUserField bool
	// spoolUser is the user whose installed crontab this is, or "" if that is unknown.
	spoolUser string
	// owner is the user for jobs if neither the job's line nor the cron spool names one.
	owner draft.Owner
	group string
	// ignored is the reason why cron does not run the file, or "".
	ignored string

	// variables holds the variable assignments that are in effect at the current line.
	variables draft.Settings
}

func translate(t *draft.Translation, f draft.Source, h host) error {
	all, err := parse(f)
	if err != nil {
		return err
	}
	t.Settings = append(t.Settings, all...)
	jobs := all.Named(cronJob)
	if len(jobs) == 0 {
		t.NoteEmptyFile(f, "job")
	}
	tab := &table{t: t, file: f, host: h, owner: f.Owner()}
	tab.spoolUser = h.findSpoolUser(f)
	tab.hasUserField = tab.spoolUser == "" && hasUserField(f, all)
	tab.ignored = tab.ignoreReason()
	tab.group = tab.groupName()
	for _, s := range all {
		if s.Name != cronJob {
			tab.setVariable(s)
		} else if err := tab.addJob(s); err != nil {
			return err
		}
	}
	all.JudgeRest([]draft.Verdict{{Names: "*", Result: draft.Same, Text: "the variable has no effect, " +
		"because no job follows it"}})
	return nil
}

// groupName names the group after the file. A pipe has no name of its own, so a checksum keeps the groups of separate
// imports apart.
func (tab *table) groupName() string {
	if !isStream(tab.file.Path) {
		return strings.TrimSuffix(filepath.Base(tab.file.Path), filepath.Ext(tab.file.Path))
	}
	if tab.spoolUser != "" {
		return "cron-" + tab.spoolUser
	}
	return fmt.Sprintf("cron-%s-%04x", tab.owner.Account.Username, uint16(crc32.ChecksumIEEE([]byte(tab.file.Text()))))
}

// isStream reports whether a path stands for an open file, as /dev/stdin does.
func isStream(path string) bool { return draft.Among(path, "/dev/stdin /dev/fd/* /proc/self/fd/*") }

func (tab *table) setVariable(s *draft.Setting) {
	if i := slices.IndexFunc(tab.variables, func(v *draft.Setting) bool { return v.Name == s.Name }); i >= 0 {
		tab.variables[i : i+1].ReplacedBy(s)
		tab.variables = slices.Delete(tab.variables, i, i+1)
	}
	tab.variables = append(tab.variables, s)
}

func (tab *table) addJob(s *draft.Setting) error {
	when, line := cutTime(s.Value)
	userName := tab.spoolUser
	if tab.hasUserField {
		fields, rest := cutFields(line, 1)
		if rest == "" || !isUserName(fields[0]) {
			return s.Errorf("a job of a system crontab needs a user and a command. Write the user after the time")
		}
		userName = fields[0]
		line = rest
	} else if userName == "" {
		noteDoubtfulUser(s, searchPath(tab.variables))
	}

	p := tab.t.NewProgram(jobName(line), tab.file.Path, draft.Settings{s})
	p.Group = tab.group
	p.Remark = "unlike cron, the daemon logs the output, passes on its own variables, and stops a run " +
		"when it shuts down"
	line, input := cutInput(line)
	tab.setCommand(p, s, line, input)
	account := tab.setUser(p, s, userName)
	tab.setEnvironment(p, account)
	tab.setDirectory(p)
	tab.noteMail(p, line)
	tab.notePAM(p, account)
	p.Set("stdin", "null")
	p.Set("redirect_stderr", "true")
	p.Set("stopasgroup", "true")
	tab.setSchedule(p, s, when)
	return nil
}

func (tab *table) setCommand(p *draft.Program, s *draft.Setting, line, input string) {
	command := draft.CommandInShell(tab.variables.Last("SHELL").Or(defaultShell), "", line)
	if input != "" {
		command = draft.JoinWords("/bin/sh", "-c", draft.JoinWords("printf", "%s", input)+" | "+command)
	}
	p.Set("command", command, s)
}

// setUser makes a job run as the named user, or else as the owner of the file. It returns nil if the user does
// not exist on this host.
func (tab *table) setUser(p *draft.Program, s *draft.Setting, name string) *user.User {
	if name == "" {
		tab.t.RunAsOwner(p, tab.owner)
		return tab.owner.Account
	}
	if name != "root" || os.Getuid() != 0 {
		p.Set("user", name, s)
	}
	return draft.LookupUser(name)
}

func (tab *table) setEnvironment(p *draft.Program, account *user.User) {
	if account != nil {
		p.SetLogin(account)
	}
	p.SetEnv("SHELL", defaultShell, nil)
	p.SetEnv("PATH", defaultPath, nil)
	for _, v := range tab.variables {
		value := v.Value
		if !tab.host.isCronie {
			// Debian's cron trims trailing blanks even inside quotes.
			value = strings.TrimRight(value, " \t")
		}
		if v.Name == "LOGNAME" {
			v.Keep("cron ignores it too")
			continue
		}
		p.SetEnv(v.Name, value, v)
		switch {
		case v.Name == "RANDOM_DELAY":
			v.LeaveOut(draft.NoRandomDelay)
		case draft.Among(v.Name, mailVariables) && value != "":
			v.LeaveOut("the output goes to the log. %s", mailRemedy)
		}
	}
	for _, path := range tab.host.envFiles {
		p.Extend("env_files", "-"+path, nil)
	}
}

// setDirectory runs a job in the user's home folder. If that is missing, Debian's cron uses its own working
// directory.
func (tab *table) setDirectory(p *draft.Program) {
	home, _ := p.Getenv("HOME")
	if !isDir(home) {
		home = cmp.Or(tab.host.cronDirectory, "/")
	}
	p.Set("directory", home)
}

// redirectsAll matches a command line that ends by redirecting both stdout and stderr.
var redirectsAll = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(^|[^2])>>?\s*\S+\s+2>(&1|>?\s*[^\s&]+)\s*(#.*)?$`)
})

// noteMail reports that the daemon, unlike cron, does not mail a job's output. MAILTO is reported separately.
func (tab *table) noteMail(p *draft.Program, line string) {
	if tab.host.sendsMail && tab.variables.Last("MAILTO") == nil && !redirectsAll().MatchString(line) {
		tab.t.NoteDefault(p, "output", "mail").Differ("cron mails the output to the user, and the daemon logs it. %s",
			mailRemedy)
	}
}

// notePAM reports the variables and limits that cron's PAM session applies to a job, but the daemon does not.
func (tab *table) notePAM(p *draft.Program, account *user.User) {
	if place := tab.host.findLimit(account); place != "" {
		note := tab.t.NoteDefault(p, "limits", place)
		note.LeaveOut("cron applies the limits of PAM. Add the rlimit options for them")
	}
	for _, difference := range tab.host.envDifferences {
		tab.t.NoteDefault(p, "environment", difference).Differ("cron gets variables from this line through PAM, and " +
			"the daemon does not read it in the same way. Add them to environment")
	}
}

func (tab *table) setSchedule(p *draft.Program, s *draft.Setting, when []string) {
	p.RunOnce()
	switch {
	case tab.ignored != "":
		p.Set("autostart", "false")
		s.LeaveOut("%s, so the job does not start by itself. To run it, add its schedule", tab.ignored)
	case when[0] == "@reboot":
		s.Differ("it runs at each start of the daemon")
	default:
		p.Set("autostart", "false")
		p.Set("schedule", strings.Join(when, " "), s)
		p.Set("overlap", "allow")
		zone := tab.variables.Last("CRON_TZ")
		p.Copy("schedule_timezone", zone)
		if p.Has("schedule_timezone") {
			zone.Differ("the jobs use this zone, as under cronie. The cron of Debian and Ubuntu ignores it: to keep " +
				"those times, remove schedule_timezone")
		}
	}
}

// jobName names a job after the first program in its command line that is not a helper such as cd or nice.
func jobName(line string) string {
	for part := range strings.FieldsFuncSeq(line, func(r rune) bool { return strings.ContainsRune(";&|(){}", r) }) {
		for _, word := range strings.Fields(part) {
			name := filepath.Base(draft.Unquote(word))
			if draft.Among(word, preludeWords) || strings.ContainsAny(word, "<>") {
				break
			}
			helper := draft.Among(name, wrapperWords)
			if !helper && draft.IsPlainWord(name) && !strings.Contains(word, "=") &&
				draft.ConsistsOf(name[:1], draft.Letters) &&
				filepath.Ext(name) != ".lock" {
				return strings.TrimSuffix(name, filepath.Ext(name))
			}
		}
	}
	return "job"
}
