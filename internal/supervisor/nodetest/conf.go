package nodetest

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config"
)

const confPath = "/etc/supervisord.conf"

// program is a section of the configuration.
type program struct {
	name    string
	options []string
}

// longestStart is the longest startsecs of a program.
const longestStart = 4 * time.Second

// conf returns the configuration file of some programs.
func conf(options []string, programs []program) string {
	var b strings.Builder
	fmt.Fprintf(&b, "[supervisord]\n%s\n", strings.Join(options, "\n"))
	for _, p := range programs {
		kind := "program"
		if p.name == "ear" {
			kind = "eventlistener"
		}
		fmt.Fprintf(&b, "\n[%s:%s]\n%s\n", kind, p.name, strings.Join(p.options, "\n"))
	}
	return b.String()
}

// load reads the configuration file as it is now.
func (n *node) load() (*config.Config, error) {
	n.mu.Lock()
	text := strings.ReplaceAll(conf(n.story.options, n.file), filesHere, n.files.dir+"/")
	n.mu.Unlock()
	return config.LoadPartly(confPath, config.Flags{}, func(string) ([]byte, error) { return []byte(text), nil })
}

// drawer draws a story. Each has some options and events often, as faults come from those that meet.
type drawer struct {
	*rand.Rand
	often  []string // options
	events []int    // see act
}

// options are those that may come often.
var options = []string{"schedule", "numprocs", "depends_on", "restart_with", "restart_limit", "restart_delay",
	"time_limit", "pre_start", "pre_stop", "stop_command",
	"ready_check", "alive_check", "env_files", "stdout_logfile", "killasgroup", "autostart"}

func newDrawer(seed uint64) drawer {
	d := drawer{Rand: rand.New(rand.NewPCG(seed, 1))}
	for range 3 {
		d.often = append(d.often, pick(d, options...))
	}
	d.events = []int{d.IntN(events), d.IntN(events)}
	return d
}

// draws reports whether a program has an option, which one of so many has.
func (d drawer) draws(option string, of int) bool {
	if slices.Contains(d.often, option) {
		of = 2
	}
	return d.IntN(of) == 0
}

func pick[T any](rnd drawer, list ...T) T { return list[rnd.IntN(len(list))] }

// programs draws the sections of a configuration.
func (d drawer) programs() (list []program) {
	names := []string{"db", "app", "web", "job"}
	for i, name := range names[:1+d.IntN(len(names))] {
		list = append(list, d.program(name, names[:i]))
	}
	if d.IntN(4) == 0 {
		list = append(list, d.listener())
	}
	return list
}

// program draws a section. A program may need those that stand before it.
func (d drawer) program(name string, before []string) program {
	p := program{name: name, options: []string{"stdout_logfile=NONE", "stderr_logfile=NONE"}}
	add := func(option string, value any) { p.options = append(p.options, fmt.Sprintf("%s=%v", option, value)) }
	maybe := func(of int, option string, value any) {
		if d.draws(option, of) {
			add(option, value)
		}
	}
	scheduled := d.draws("schedule", 6)
	command := "server"
	if scheduled {
		command = "task lasts=" + fmt.Sprint(1+d.IntN(8))
		add("schedule", pick(d, "@every 20s", "@every 7s", "*/15 * * * * *"))
		maybe(2, "overlap", pick(d, "wait", "replace"))
		maybe(2, "catch_up", true)
	} else if d.IntN(4) == 0 {
		command += fmt.Sprintf(" lasts=%d", 1+d.IntN(20))
	}
	for _, word := range []string{"exit=1", fmt.Sprintf("ends=%d", 1+d.IntN(12)), "deaf"} {
		if d.IntN(5) == 0 {
			command += " " + word
		}
	}
	if d.draws("killasgroup", 5) {
		command += " forks"
		add("killasgroup", true)
		maybe(2, "stopasgroup", true)
	} else if d.IntN(10) == 0 {
		add("killasgroup", true)
		add("kill_tree", true)
	}
	if d.draws("stdout_logfile", 4) {
		command += " chats"
		p.options = append(slices.Clone(logOptions), p.options[1:]...)
	}
	add("command", "/srv/"+name+"/"+command)
	if d.draws("numprocs", 6) {
		add("numprocs", fmt.Sprintf("%d\nnumprocs_start=1\nprocess_name=%%(program_name)s_%%(process_num)d",
			2+d.IntN(3)))
	}
	maybe(4, "startsecs", d.IntN(int(longestStart/time.Second)+1))
	maybe(4, "startretries", d.IntN(4))
	maybe(4, "autostart", d.IntN(2) == 0)
	maybe(4, "autorestart", pick(d, "true", "false", "unexpected"))
	maybe(4, "stopwaitsecs", 1+d.IntN(8))
	maybe(6, "priority", 990+d.IntN(20))
	for _, hook := range []string{"pre_start", "post_start", "pre_stop", "post_stop", "stop_command"} {
		if d.draws(hook, 9) {
			add(hook, d.task(name))
		}
	}
	maybe(9, "hook_timeout", 1+d.IntN(6))
	if d.draws("ready_check", 8) {
		add("ready_check", d.task(name))
		add("ready_timeout", 1+d.IntN(10))
	}
	if d.draws("alive_check", 8) {
		add("alive_check", d.task(name))
		add("alive_period", 1+d.IntN(10))
		maybe(2, "alive_action", pick(d, "restart", "stop", "none"))
	}
	if d.draws("env_files", 5) {
		add("env_files", pick(d, "", "-")+filesHere+name)
		maybe(2, "restart_on_change", filesHere+name)
	}
	maybe(8, "time_limit", 1+d.IntN(30))
	maybe(10, "restart_delay", 1+d.IntN(5))
	maybe(10, "restart_limit", fmt.Sprintf("%d/%d", 1+d.IntN(5), 10+d.IntN(100)))
	maybe(10, "retry_fatal", 5+d.IntN(30))
	if len(before) > 0 {
		maybe(4, "depends_on", pick(d, before...))
		maybe(4, "restart_with", pick(d, before...))
	}
	return p
}

// task draws a command around a program.
func (d drawer) task(name string) string {
	text := "/srv/" + name + "/task"
	switch d.IntN(8) {
	case 0:
		return text + " lasts=99999"
	case 1, 2, 3:
		text += fmt.Sprintf(" lasts=%d", 1+d.IntN(8))
	}
	for _, word := range []string{"exit=1", "kills"} {
		if d.IntN(5) == 0 {
			text += " " + word
		}
	}
	return text
}

// executes returns the files that the program and the commands around it execute.
func (p program) executes() []string {
	return executable.FindAllString(strings.Join(p.options, "\n"), -1)
}

var executable = regexp.MustCompile("/srv/[a-z]+/[a-z]+")

// has reports whether a section has an option.
func (p program) has(option string) bool { return slices.Contains(p.options, option) }

// number returns the value of an option, 0 without it.
func (p program) number(option string) (value int) {
	for _, o := range p.options {
		_, _ = fmt.Sscanf(o, option+"=%d", &value) // others are not it
	}
	return value
}
