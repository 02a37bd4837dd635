package importer

import (
	"fmt"
	"math"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"time"
)

// unlimited stands for "no limit" in options that need a number.
const unlimited = "999999"

const stayInForeground = "the daemon cannot follow a program into the background. Add the flag that keeps it in the " +
	"foreground to command, and remove autostart=false"

// program is a [program:x] section in the making. Its values are plain text; render escapes them.
type program struct {
	name     string // as in the source
	file     string
	group    string // "" for none
	section  string // assignNames makes it unique
	remark   string // a difference that all programs of this source have
	settings settings
	options  []*option
	env      map[string]variable
	envCount int // how many variables were set so far
	needs    []dependency
	oneShot  bool // a systemd service whose dependents wait for its end
}

type option struct {
	key, value string
	from       settings
}

type variable struct {
	name, value string
	from        *setting
	order       int // variables are written in the order in which they were last set
}

func (t *translation) newProgram(name, file string, own settings) *program {
	p := &program{name: name, file: file, settings: own}
	t.programs = append(t.programs, p)
	return p
}

func (p *program) option(key string) *option {
	if i := slices.IndexFunc(p.options, func(o *option) bool { return o.key == key }); i >= 0 {
		return p.options[i]
	}
	return nil
}

func (p *program) has(key string) bool { return p.option(key) != nil }

// set gives an option a value, and records the settings that it translates.
func (p *program) set(key, value string, from ...*setting) {
	o := p.option(key)
	if o == nil {
		o = &option{key: key}
		p.options = append(p.options, o)
	}
	o.value = value
	for _, s := range from {
		if s != nil && !slices.Contains(o.from, s) {
			o.from = append(o.from, s)
			s.keep("%s", key)
		}
	}
}

// copy sets an option to the value of a setting, if there is one.
func (p *program) copy(key string, s *setting) {
	if s.or("") != "" {
		p.set(key, s.value, s)
	}
}

// extend adds an item to an option that is a list.
func (p *program) extend(key, item string, from *setting) {
	if strings.Contains(item, ",") {
		from.leaveOut("%s cannot take %s, because commas separate its items. Use another name", key, item)
		return
	}
	switch o := p.option(key); {
	case o == nil:
		p.set(key, item, from)
	case slices.Contains(strings.Split(o.value, ", "), item):
		p.set(key, o.value, from)
	default:
		p.set(key, o.value+", "+item, from)
	}
}

// remove takes an option out, and gives its settings the reason.
func (p *program) remove(key, reason string) {
	if o := p.option(key); o != nil {
		o.from.judge(leftOut, "%s", reason)
		p.options = slices.DeleteFunc(p.options, func(other *option) bool { return other == o })
	}
}

func (p *program) setEnv(name, value string, from *setting) {
	if p.env == nil {
		p.env = map[string]variable{}
	}
	p.envCount++
	p.env[name] = variable{name: name, value: value, from: from, order: p.envCount}
	from.keep("environment")
}

func (p *program) unsetEnv(name string) { delete(p.env, name) }

func (p *program) getenv(name string) (string, bool) {
	v, ok := p.env[name]
	return v.value, ok
}

// setLogin sets the variables of an account, which the daemon does not set for user.
func (p *program) setLogin(account *user.User) {
	p.setEnv("HOME", account.HomeDir, nil)
	p.setEnv("LOGNAME", account.Username, nil)
	p.setEnv("USER", account.Username, nil)
}

// lookupUser finds a user by name or number. It returns nil if this host has none.
func lookupUser(name string) *user.User {
	account, err := user.Lookup(name)
	if err != nil {
		account, _ = user.LookupId(name)
	}
	return account
}

// runOnce keeps the daemon from repeating a program that ends at once.
func (p *program) runOnce() {
	p.set("autorestart", "false")
	p.set("startsecs", "0")
	p.set("startretries", "0")
}

// stopTree makes a stop reach all descendants.
func (p *program) stopTree(from ...*setting) {
	p.set("stopasgroup", "true", from...)
	p.set("kill_tree", "true")
}

func (p *program) replicate(count int, from *setting) {
	if from.keep("numprocs"); count > 1 {
		p.set("numprocs", strconv.Itoa(count), from)
	}
}

// setWholeSeconds sets an option that takes no fraction.
func (p *program) setWholeSeconds(key string, d time.Duration, from *setting) {
	whole := int(math.Ceil(d.Seconds()))
	p.set(key, strconv.Itoa(whole), from)
	if d%time.Second != 0 {
		from.differ("%s takes whole seconds, so it is %d", key, whole)
	}
}

func seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', -1, 64) }

// byteSize rewrites a size such as 1.5G, with steps of 1024, as the daemon reads it. Other text stays as it is.
func byteSize(text string) string {
	number := strings.TrimRight(strings.ToUpper(text), "BKMGT ")
	n, err := strconv.ParseFloat(number, 64)
	if err != nil || !(n >= 0 && n < 1<<62) {
		return text
	}
	if unit := strings.TrimSpace(strings.ToUpper(text)[len(number):]); unit != "" {
		n *= math.Pow(1024, float64(strings.IndexByte("BKMGT", unit[0])))
	}
	for i, unit := range []string{"GB", "MB", "KB"} {
		if step := math.Pow(1024, float64(3-i)); n > 0 && math.Mod(n, step) == 0 {
			return fmt.Sprintf("%.0f%s", n/step, unit)
		}
	}
	return fmt.Sprintf("%.0f", n)
}
