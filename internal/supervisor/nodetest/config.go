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

// program is one program section of the simulated configuration file.
type program struct {
	Name    string   `json:"name"`
	Options []string `json:"options"`
}

// longestStart is the largest startsecs value that the generator produces.
const longestStart = 4 * time.Second

// formatConfig returns a configuration file with the given [supervisord] options and program sections.
func formatConfig(options []string, programs []program) string {
	var b strings.Builder
	fmt.Fprintf(&b, "[supervisord]\n%s\n", strings.Join(options, "\n"))
	for _, p := range programs {
		kind := "program"
		if p.Name == "ear" {
			kind = "eventlistener"
		}
		fmt.Fprintf(&b, "\n[%s:%s]\n%s\n", kind, p.Name, strings.Join(p.Options, "\n"))
	}
	return b.String()
}

// load parses the current contents of the simulated configuration file.
func (n *node) load() (*config.Config, error) {
	n.mu.Lock()
	// AUTO logs must not be in the shared temporary folder, from which every daemon that starts removes them.
	options := append([]string{"childlogdir=" + n.files.dir}, n.scenario.Options...)
	text := strings.ReplaceAll(formatConfig(options, n.file), filesPlaceholder, n.files.dir+"/")
	n.mu.Unlock()
	return config.LoadPartly(confPath, config.Flags{}, func(string) ([]byte, error) { return []byte(text), nil })
}

// generator produces a random scenario. Each generator favors a few options and actions, because bugs tend to
// appear when features interact.
type generator struct {
	*rand.Rand
	favoredOptions []string // favoredOptions holds the names of program options.
	favoredEvents  []int    // favoredEvents holds case numbers of the switch in nextAction.
}

// options lists the program options that a generator may favor.
var options = []string{"schedule", "numprocs", "depends_on", "restart_with", "restart_limit", "restart_delay",
	"time_limit", "pre_start", "pre_stop", "stop_command",
	"ready_check", "alive_check", "env_files", "stdout_logfile", "killasgroup", "autostart"}

func newGenerator(seed uint64) generator {
	d := generator{Rand: rand.New(rand.NewPCG(seed, 1))}
	for range 3 {
		d.favoredOptions = append(d.favoredOptions, pick(d, options...))
	}
	d.favoredEvents = []int{d.IntN(actionKinds), d.IntN(actionKinds)}
	return d
}

// hasOption decides randomly whether a program gets an option. The probability is 1/of, or 1/2 for a favored
// option.
func (d generator) hasOption(option string, of int) bool {
	if slices.Contains(d.favoredOptions, option) {
		of = 2
	}
	return d.IntN(of) == 0
}

func pick[T any](rnd generator, list ...T) T { return list[rnd.IntN(len(list))] }

// programs generates the program sections of a configuration.
func (d generator) programs() (list []program) {
	names := []string{"db", "app", "web", "job"}
	for i, name := range names[:1+d.IntN(len(names))] {
		list = append(list, d.program(name, names[:i]))
	}
	if d.IntN(4) == 0 {
		list = append(list, d.listener())
	}
	return list
}

// program generates one program section. The program may depend on the programs named in before.
func (d generator) program(name string, before []string) program {
	p := program{Name: name, Options: []string{"stdout_logfile=NONE", "stderr_logfile=NONE"}}
	add := func(option string, value any) { p.Options = append(p.Options, fmt.Sprintf("%s=%v", option, value)) }
	maybe := func(of int, option string, value any) {
		if d.hasOption(option, of) {
			add(option, value)
		}
	}
	scheduled := d.hasOption("schedule", 6)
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
	if d.hasOption("killasgroup", 5) {
		command += " forks"
		add("killasgroup", true)
		maybe(2, "stopasgroup", true)
	} else if d.IntN(10) == 0 {
		add("killasgroup", true)
		add("kill_tree", true)
	}
	if d.hasOption("stdout_logfile", 4) {
		command += " chats"
		p.Options = append(slices.Clone(logOptions), p.Options[1:]...)
	}
	add("command", "/srv/"+name+"/"+command)
	if d.hasOption("numprocs", 6) {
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
		if d.hasOption(hook, 9) {
			add(hook, d.task(name))
		}
	}
	maybe(9, "hook_timeout", 1+d.IntN(6))
	if d.hasOption("ready_check", 8) {
		add("ready_check", d.task(name))
		add("ready_timeout", 1+d.IntN(10))
	}
	if d.hasOption("alive_check", 8) {
		add("alive_check", d.task(name))
		add("alive_period", 1+d.IntN(10))
		maybe(2, "alive_action", pick(d, "restart", "stop", "none"))
	}
	if d.hasOption("env_files", 5) {
		add("env_files", pick(d, "", "-")+filesPlaceholder+name)
		maybe(2, "restart_on_change", filesPlaceholder+name)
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

// task generates the command line of a hook or health check.
func (d generator) task(name string) string {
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

// executables returns the paths that the program, its hooks and its health checks execute.
func (p program) executables() []string {
	return executable.FindAllString(strings.Join(p.Options, "\n"), -1)
}

var executable = regexp.MustCompile("/srv/[a-z]+/[a-z]+")

// has reports whether a section has an option.
func (p program) has(option string) bool { return slices.Contains(p.Options, option) }

// number returns the integer value of an option, or 0 if the option is not set.
func (p program) number(option string) (value int) {
	for _, o := range p.Options {
		// The scan fails for all other options and leaves value unchanged.
		_, _ = fmt.Sscanf(o, option+"=%d", &value)
	}
	return value
}
