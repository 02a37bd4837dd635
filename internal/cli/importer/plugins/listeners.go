package plugins

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/process"
)

// listener is a Supervisor event listener that built-in options of the daemon can replace.
type listener struct {
	conf *supervisorConf
	*draft.Setting
	section string
	flags   draft.Settings // command-line flags, named by their long form
	args    []string
	changes []change // applied only if the whole listener can be replaced
	notify  string   // text of the [notify:x] section that replaces the listener
}

type change struct{ section, key, value string }

const (
	mailFlags  = "s/sendmail_program= m/email= "
	checkFlags = "n/check-name= g/process-group= N/process-name= "
	portFlags  = checkFlags + "p/port= t/timeout= r/num-retries= "
	batchFlags = "i/interval= t/toEmail= f/fromEmail= s/subject= H/smtpHost= e/tickEvent= u/userName= p/password= /tls"
)

// listeners describes the known event listeners. Flags are written as SHORT/LONG, with = if they take an
// argument. A listener that uses any other flag is not replaced.
var listeners = []struct {
	names, flags string
	replace      func(*listener) error
	instead      string
}{
	{
		names:   "supervisord-dependent-startup supervisord_dependent_startup*",
		flags:   "c/config= /log-level= /error-action=",
		replace: (*listener).dependentStartup,
		instead: "depends_on",
	},
	{
		names:   "memmon",
		flags:   mailFlags + "c/cumulative p/program= g/group= a/any= n/name= u/uptime=",
		replace: (*listener).memmon,
		instead: "memory_restart",
	},
	{
		names:   "httpok",
		flags:   mailFlags + "p/program= a/any t/timeout= c/code= e/eager E/not-eager n/name=",
		replace: (*listener).httpok,
		instead: "alive_check",
	},
	{
		names:   "crashmail",
		flags:   mailFlags + "p/program= a/any o/optionalheader=",
		replace: (*listener).crashmail,
		instead: "[notify:x]",
	},
	{names: "fatalmailbatch crashmailbatch", flags: batchFlags, replace: (*listener).mailBatch, instead: "[notify:x]"},
	{
		names:   "supervisor_http_check",
		flags:   portFlags + "u/url=",
		replace: (*listener).portCheck,
		instead: "alive_check",
	},
	{names: "supervisor_tcp_check", flags: portFlags, replace: (*listener).portCheck, instead: "alive_check"},
	{
		names:   "supervisor_memory_check",
		flags:   checkFlags + "m/max-rss= /msx-rss= c/cumulative",
		replace: (*listener).memoryCheck,
		instead: "memory_restart",
	},
	{
		names:   "supervisor_cpu_check supervisor_xmlrpc_check supervisor_file_check supervisor_complex_check",
		flags:   "",
		replace: func(*listener) error { return errors.New("no built-in option performs this check") },
		instead: "a command as alive_check",
	},
}

// translateListener replaces a known event listener with options. A listener that cannot be replaced completely
// is left in the file, where it still works.
func (c *supervisorConf) translateListener(section string) {
	command, _ := c.own.Lookup(section, "command")
	words, _ := process.SplitCommand(command.Text)
	for _, known := range listeners {
		at := slices.IndexFunc(words, func(word string) bool {
			return draft.Among(strings.TrimPrefix(filepath.Base(word), "superlance."), known.names)
		})
		if at < 0 {
			continue
		}
		name := strings.TrimPrefix(filepath.Base(words[at]), "superlance.")
		l := &listener{conf: c, Setting: c.sectionSetting(section, name), section: section}
		var err error
		if known.flags != "" {
			err = l.parseFlags(words[at+1:], known.flags)
		}
		if err == nil {
			err = known.replace(l)
		}
		if err != nil {
			l.LeaveOut("%v, so the listener stays. To remove it, use %s", err, known.instead)
			c.before[l.Line-1] += l.Note()
			return
		}
		l.Keep("%s", known.instead)
		c.remove(section)
		for _, ch := range l.changes {
			c.add(ch.section, ch.key, ch.value, l.Setting)
		}
		if l.changes == nil {
			c.before[l.Line-1] += l.Note() + c.indent(l.Line-1, l.notify)
		}
		return
	}
}

func (l *listener) parseFlags(words []string, table string) error {
	var flags []cmdline.Flag
	for item := range strings.FieldsSeq(table) {
		item, takesValue := strings.CutSuffix(item, "=")
		short, long, _ := strings.Cut(item, "/")
		flag := cmdline.Flag{Short: short, Long: long}
		if takesValue {
			flag.Value = "VALUE"
		}
		flags = append(flags, flag)
	}
	given, args, err := cmdline.Getopt(words, flags)
	if err != nil {
		return fmt.Errorf("a flag has no counterpart (%w)", err)
	}
	for _, f := range given {
		l.flags = append(l.flags, &draft.Setting{Name: f.Long, Value: f.Arg})
	}
	l.args = args
	return nil
}

// plan queues options, given as key and value pairs, for the programs that match pattern. It fails if one of
// those programs already sets the first key.
func (l *listener) plan(pattern string, pairs ...string) error {
	sections, err := l.conf.programs(pattern)
	for _, section := range sections {
		if l.conf.has(section, pairs[0]) {
			return fmt.Errorf("[%s] has %s already", section, pairs[0])
		}
		// The last planned value wins. If a program has two limits, the caller plans the lower limit last.
		l.changes = slices.DeleteFunc(l.changes, func(ch change) bool { return ch.section == section })
		for pair := range slices.Chunk(pairs, 2) {
			l.changes = append(l.changes, change{section: section, key: pair[0], value: pair[1]})
		}
	}
	return err
}

// period returns the seconds between two checks.
func (l *listener) period() string {
	events, _ := l.conf.own.Lookup(l.section, "events")
	for _, seconds := range []string{"5", "60", "3600"} {
		if slices.Contains(ini.List(events.Text), "TICK_"+seconds) {
			return seconds
		}
	}
	// A subscription to TICK includes TICK_5, TICK_60 and TICK_3600, so the shortest period applies.
	return "5"
}

func (l *listener) noteMail() {
	if to := l.flags.Last("email"); to != nil {
		l.Differ("no mail goes to %s. Add a [notify:x] section for that", to.Value)
	}
}

func (l *listener) dependentStartup() error {
	for _, section := range l.conf.all.Sections() {
		if _, waits := l.conf.all.Lookup(section, "dependent_startup"); waits && !l.conf.own.Has(section) {
			return fmt.Errorf("[%s] in %s needs the listener until you have imported that file", section,
				l.conf.all.Header(section).File)
		}
	}
	return nil
}

func (l *listener) memmon() error {
	type limit struct {
		pattern, size string
		bytes         int64
	}
	if len(l.args) > 0 {
		return fmt.Errorf("memmon ignores %s, which has no flag before it", l.args[0])
	}
	var limits []limit
	for _, f := range l.flags.Named("program", "group", "any") {
		pattern, size, _ := strings.Cut(f.Value, "=")
		if f.Name == "any" {
			pattern = "*"
			size = f.Value
		} else if f.Name == "group" {
			pattern += ":*"
		}
		bytes, err := ini.ByteSize(size)
		if err != nil || bytes <= 0 {
			return fmt.Errorf("%s is not a size", size)
		}
		limits = append(limits, limit{pattern: pattern, size: size, bytes: bytes})
	}
	sort.SliceStable(limits, func(i, j int) bool { return limits[i].bytes > limits[j].bytes })
	for _, limit := range limits {
		if err := l.planMemory(limit.pattern, limit.size); err != nil {
			return err
		}
	}
	l.noteMail()
	return nil
}

func (l *listener) planMemory(pattern, size string) error {
	if l.flags.Last("cumulative") == nil {
		l.Differ("the memory of child processes counts too")
	}
	return l.plan(pattern, "memory_restart", size)
}

func (l *listener) memoryCheck() error {
	kilobytes := l.flags.Last("max-rss", "msx-rss").Or("")
	if !draft.ConsistsOf(kilobytes, draft.Digits) {
		return errors.New("the limit is not a number")
	}
	return l.planMemory(l.checkedPrograms(), draft.ByteSize(kilobytes+"K"))
}

// checkedPrograms returns the pattern of the programs that a supervisor_checks listener monitors.
func (l *listener) checkedPrograms() string {
	return l.flags.Last("process-name").Or(l.flags.Last("process-group").Or("") + ":*")
}

func (l *listener) planCheck(pattern, url, timeout string, failures int) error {
	if _, err := process.ParseAliveCheck(url); err != nil && !strings.Contains(url, "%(") {
		return err
	}
	return l.plan(pattern, "alive_check", url, "alive_period", l.period(), "alive_timeout", timeout,
		"alive_failures", strconv.Itoa(failures))
}

func (l *listener) httpok() error {
	patterns := l.flags.Named("program")
	if l.flags.Last("any") != nil {
		patterns = draft.Settings{{Value: "*"}}
	}
	if len(l.args) != 1 || len(patterns) == 0 {
		return errors.New("the command must name a program and exactly one URL")
	}
	if slices.ContainsFunc(l.flags.Named("code"),
		func(f *draft.Setting) bool { return !draft.Among(f.Value, "2* 3*") }) {
		return errors.New("alive_check accepts only a status from 200 to 399")
	}
	for _, pattern := range patterns {
		if err := l.planCheck(pattern.Value, l.args[0], l.flags.Last("timeout").Or("10"), 1); err != nil {
			return err
		}
	}
	l.Differ("every status from 200 to 399 is a success")
	l.noteMail()
	return nil
}

func (l *listener) portCheck() error {
	port := l.flags.Last("port").Or("")
	if !draft.ConsistsOf(port, draft.Digits) {
		return errors.New("the port is not a number")
	}
	url := "tcp://127.0.0.1:" + port
	if path := l.flags.Last("url"); path != nil {
		url = "http://127.0.0.1:" + port + "/" + strings.TrimPrefix(path.Value, "/")
	}
	l.Differ("a failed check is repeated after alive_period, not at once")
	return l.planCheck(l.checkedPrograms(), url, l.flags.Last("timeout").Or("15"),
		1+l.flags.Last("num-retries").Number(2))
}

func (l *listener) crashmail() error {
	var names []string
	for _, f := range l.flags.Named("program") {
		names = append(names, f.Value)
	}
	more := ""
	if names != nil && l.flags.Last("any") == nil {
		more = "names=" + strings.Join(names, ",") + "\n"
	}
	subject := strings.TrimSpace(l.flags.Last("optionalheader").Or("") + " a program has crashed")
	return l.planMail("exited", subject, l.flags.Last("email").Or(""), more)
}

func (l *listener) mailBatch() error {
	if !draft.Among(l.flags.Last("smtpHost").Or("localhost"), "localhost 127.0.0.1") {
		return errors.New("the daemon cannot send mail directly to a remote SMTP server")
	}
	minutes, err := strconv.ParseFloat(l.flags.Last("interval").Or("1"), 64)
	if err != nil {
		return errors.New("the interval is not a number")
	}
	when := "fatal"
	if l.Name == "crashmailbatch" {
		when = "exited"
	}
	subject := l.flags.Last("subject").Or("a program has failed")
	return l.planMail(when, subject, l.flags.Last("toEmail").Or(""), fmt.Sprintf("gather=%.0f\n", minutes*60))
}

func (l *listener) planMail(when, subject, recipients, more string) error {
	if recipients == "" {
		return errors.New("the command names no recipient")
	}
	_, name, _ := strings.Cut(l.section, ":")
	command := draft.JoinWords(append([]string{"mail", "-s", subject}, ini.List(recipients)...)...)
	l.notify = fmt.Sprintf("[notify:%s]\nwhen=%s\ncommand=%s\n%s", name, when, command, more)
	l.Differ("the mail command sends the message, with its own sender and a different text")
	return nil
}
