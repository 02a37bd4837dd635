package draft

import (
	"fmt"
	"math"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Unlimited stands for "no limit" in options that need a number.
const Unlimited = "999999"

// StayInForeground is the note for a program that puts itself into the background.
const StayInForeground = "the daemon cannot follow a program into the background. Add the flag that keeps it in the " +
	"foreground to command, and remove autostart=false"

// Program is a [program:x] section under construction. Its values are unescaped until render writes them.
type Program struct {
	Name     string // name in the source file
	File     string
	Group    string // "" if the program is in no group
	section  string // section name, which assignNames makes unique
	Remark   string // comment on a difference shared by all programs of this format
	Settings Settings
	options  []*Option
	env      map[string]variable
	envCount int // how many variables were set so far
	Needs    []Dependency
	OneShot  bool // set for a systemd service whose dependents wait for it to exit
}

// Option is one key and value of a section. From lists the source settings whose notes are printed above it.
type Option struct {
	Key, Value string
	From       Settings
}

type variable struct {
	name, value string
	from        *Setting
	order       int // variables are written in the order in which they were last set
}

// NewProgram adds a program. The notes of the given settings are printed in its section.
func (t *Translation) NewProgram(name, file string, own Settings) *Program {
	p := &Program{Name: name, File: file, Settings: own}
	t.Programs = append(t.Programs, p)
	return p
}

// Option returns the option with the given key, or nil if it is not set.
func (p *Program) Option(key string) *Option {
	if i := slices.IndexFunc(p.options, func(o *Option) bool { return o.Key == key }); i >= 0 {
		return p.options[i]
	}
	return nil
}

// Has reports whether an option is set.
func (p *Program) Has(key string) bool { return p.Option(key) != nil }

// Set gives an option a value, and records the settings that it translates.
func (p *Program) Set(key, value string, from ...*Setting) {
	o := p.Option(key)
	if o == nil {
		o = &Option{Key: key}
		p.options = append(p.options, o)
	}
	o.Value = value
	for _, s := range from {
		if s != nil && !slices.Contains(o.From, s) {
			o.From = append(o.From, s)
			s.Keep("%s", key)
		}
	}
}

// Copy sets an option to the value of the setting s. It does nothing if s is nil or empty.
func (p *Program) Copy(key string, s *Setting) {
	if s.Or("") != "" {
		p.Set(key, s.Value, s)
	}
}

// Extend adds an item to an option that is a list.
func (p *Program) Extend(key, item string, from *Setting) {
	if strings.Contains(item, ",") {
		from.LeaveOut("%s cannot contain %s, because commas separate its items. Use another name", key, item)
		return
	}
	switch o := p.Option(key); {
	case o == nil:
		p.Set(key, item, from)
	case slices.Contains(strings.Split(o.Value, ", "), item):
		p.Set(key, o.Value, from)
	default:
		p.Set(key, o.Value+", "+item, from)
	}
}

// Remove deletes an option, and records the reason in the settings that it was translated from.
func (p *Program) Remove(key, reason string) {
	if o := p.Option(key); o != nil {
		o.From.Judge(LeftOut, "%s", reason)
		p.options = slices.DeleteFunc(p.options, func(other *Option) bool { return other == o })
	}
}

// SetEnv sets an environment variable. from is nil if the variable is a default of the original process
// manager.
func (p *Program) SetEnv(name, value string, from *Setting) {
	if p.env == nil {
		p.env = map[string]variable{}
	}
	p.envCount++
	p.env[name] = variable{name: name, value: value, from: from, order: p.envCount}
	from.Keep("environment")
}

// UnsetEnv removes a variable.
func (p *Program) UnsetEnv(name string) { delete(p.env, name) }

// Getenv returns the value of a variable, and whether it is set.
func (p *Program) Getenv(name string) (string, bool) {
	v, ok := p.env[name]
	return v.value, ok
}

// SetLogin sets the login variables of an account, such as HOME, which the daemon's user option does not set.
func (p *Program) SetLogin(account *user.User) {
	p.SetEnv("HOME", account.HomeDir, nil)
	p.SetEnv("LOGNAME", account.Username, nil)
	p.SetEnv("USER", account.Username, nil)
}

// LookupUser finds a user by name or number. It returns nil if this host has none.
func LookupUser(name string) *user.User {
	account, err := user.Lookup(name)
	if err != nil {
		account, _ = user.LookupId(name)
	}
	return account
}

// RunOnce configures a program to run once: the daemon does not restart it, even if it exits immediately.
func (p *Program) RunOnce() {
	p.Set("autorestart", "false")
	p.Set("startsecs", "0")
	p.Set("startretries", "0")
}

// StopTree makes the daemon stop all descendants of the program together with it.
func (p *Program) StopTree(from ...*Setting) {
	p.Set("stopasgroup", "true", from...)
	p.Set("kill_tree", "true")
}

// Replicate sets numprocs if there is more than one process.
func (p *Program) Replicate(count int, from *Setting) {
	from.Keep("numprocs")
	if count > 1 {
		p.Set("numprocs", strconv.Itoa(count), from)
	}
}

// SetWholeSeconds sets an option that accepts only whole seconds.
func (p *Program) SetWholeSeconds(key string, d time.Duration, from *Setting) {
	whole := int(math.Ceil(d.Seconds()))
	p.Set(key, strconv.Itoa(whole), from)
	if d%time.Second != 0 {
		from.Differ("%s takes whole seconds, so the value is rounded to %d", key, whole)
	}
}

// Seconds formats a duration for an option that accepts fractional seconds.
func Seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', -1, 64) }

// ByteSize converts a size such as 1.5G, in powers of 1024, to the daemon's syntax. Other text is returned
// unchanged.
func ByteSize(text string) string {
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

// NoRandomDelay is the note for a setting that starts a job at a random time.
const NoRandomDelay = "jobs start without a random delay. To spread the load, schedule a different minute on each host"
