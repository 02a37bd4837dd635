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

// Program is a [program:x] section in the making. Its values are plain text; render escapes them.
type Program struct {
	Name     string // as in the source
	File     string
	Group    string // "" for none
	section  string // assignNames makes it unique
	Remark   string // a difference that all programs of this source have
	Settings Settings
	options  []*Option
	env      map[string]variable
	envCount int // how many variables were set so far
	Needs    []Dependency
	OneShot  bool // a systemd service whose dependents wait for its end
}

// Option is one line of a section. From lists the settings whose notes stand above it.
type Option struct {
	Key, Value string
	From       Settings
}

type variable struct {
	name, value string
	from        *Setting
	order       int // variables are written in the order in which they were last set
}

// NewProgram adds a program. The notes of its own settings appear in its section.
func (t *Translation) NewProgram(name, file string, own Settings) *Program {
	p := &Program{Name: name, File: file, Settings: own}
	t.Programs = append(t.Programs, p)
	return p
}

// Option returns the option with a key, or nil.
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

// Copy sets an option to the value of a setting, if there is one.
func (p *Program) Copy(key string, s *Setting) {
	if s.Or("") != "" {
		p.Set(key, s.Value, s)
	}
}

// Extend adds an item to an option that is a list.
func (p *Program) Extend(key, item string, from *Setting) {
	if strings.Contains(item, ",") {
		from.LeaveOut("%s cannot take %s, because commas separate its items. Use another name", key, item)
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

// Remove takes an option out, and gives its settings the reason.
func (p *Program) Remove(key, reason string) {
	if o := p.Option(key); o != nil {
		o.From.Judge(LeftOut, "%s", reason)
		p.options = slices.DeleteFunc(p.options, func(other *Option) bool { return other == o })
	}
}

// SetEnv sets a variable. The setting is nil for a default of the source.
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

// SetLogin sets the variables of an account, which the daemon does not set for user.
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

// RunOnce keeps the daemon from repeating a program that ends at once.
func (p *Program) RunOnce() {
	p.Set("autorestart", "false")
	p.Set("startsecs", "0")
	p.Set("startretries", "0")
}

// StopTree makes a stop reach all descendants.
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

// SetWholeSeconds sets an option that takes no fraction.
func (p *Program) SetWholeSeconds(key string, d time.Duration, from *Setting) {
	whole := int(math.Ceil(d.Seconds()))
	p.Set(key, strconv.Itoa(whole), from)
	if d%time.Second != 0 {
		from.Differ("%s takes whole seconds, so it is %d", key, whole)
	}
}

// Seconds formats a duration for an option that takes a fraction.
func Seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', -1, 64) }

// ByteSize rewrites a size such as 1.5G, with steps of 1024, as the daemon reads it. Other text stays as it is.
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
const NoRandomDelay = "jobs start on time. Give each host its own minute"
