package draft

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// Render returns the generated configuration. Notes that belong to no program come first.
func (t *Translation) Render() string {
	owned := map[*Setting]bool{}
	for _, p := range t.Programs {
		for _, s := range p.Settings {
			owned[s] = true
		}
	}
	var notes strings.Builder
	file := ""
	for _, s := range t.Settings {
		if owned[s] || s.InPlace || s.Covered || s.Result == Same {
			continue
		}
		if s.File != file {
			file = s.File
			fmt.Fprintf(&notes, "; from %s\n", OneLine(file))
		}
		notes.WriteString(s.Note())
	}
	blocks := slices.Concat([]string{notes.String()}, t.Edited, t.sections())
	return strings.Join(slices.DeleteFunc(blocks, func(b string) bool { return b == "" }), "\n")
}

func (t *Translation) sections() (all []string) {
	members := map[string][]string{}
	for _, p := range t.Programs {
		members[p.Group] = append(members[p.Group], p.section)
	}
	for _, p := range t.Programs {
		if p.Group != "" && members[p.Group][0] == p.section {
			all = append(all, fmt.Sprintf("[group:%s]\nprograms=%s\n", p.Group, strings.Join(members[p.Group], ",")))
		}
		all = append(all, p.render())
	}
	return all
}

func (p *Program) render() string {
	var b strings.Builder
	fmt.Fprintf(&b, "; from %s\n[program:%s]\n", OneLine(p.File), p.section)
	if p.Remark != "" {
		fmt.Fprintf(&b, "; %s\n", p.Remark)
	}
	unwritten := make(map[*Setting]bool, len(p.Settings))
	for _, s := range p.Settings {
		unwritten[s] = true
	}
	writeNotes := func(all Settings) {
		for _, s := range all {
			if unwritten[s] {
				delete(unwritten, s)
				b.WriteString(s.Note())
			}
		}
	}
	environment, prefix := p.environment()
	for _, o := range append(slices.Clone(p.options), environment...) {
		writeNotes(o.From)
		if o.isCommand() {
			fmt.Fprintf(&b, "%s=%s\n", o.Key, escape(prefix+o.Value, commandFiller))
		} else {
			fmt.Fprintf(&b, "%s=%s\n", o.Key, escape(o.Value, textFiller))
		}
	}
	writeNotes(p.Settings)
	return b.String()
}

// environment returns the environment option, if any, and a command prefix that sets the variables which the
// option cannot express.
func (p *Program) environment() (options []*Option, prefix string) {
	var pairs, words []string
	var from Settings
	byOrder := func(a, b variable) int { return a.order - b.order }
	for _, v := range slices.SortedFunc(maps.Values(p.env), byOrder) {
		if pair, ok := v.pair(); ok {
			pairs = append(pairs, pair)
			from = append(from, v.from)
		} else {
			words = append(words, v.name+"="+v.value)
		}
	}
	if pairs != nil {
		options = []*Option{{Key: "environment", Value: strings.Join(pairs, ","), From: from}}
	}
	if words != nil {
		prefix = "/usr/bin/env " + JoinWords(words...) + " "
	}
	return options, prefix
}

func (o *Option) isCommand() bool {
	if Among(o.Key, "ready_check alive_check") {
		check, _ := process.ParseCheck(o.Value)
		return check.Kind == process.CheckCommand
	}
	return Among(o.Key, "command stop_command pre_* post_*")
}

// removeRefused loads the generated sections as the daemon would, and replaces each rejected option with a
// note. It repeats this, because the loader reports some errors only after others are fixed.
func (t *Translation) removeRefused() error {
	// The loader requires an existing path, but the file is never read.
	const path = os.DevNull
	bySection := make(map[string]*Program, len(t.Programs))
	for _, p := range t.Programs {
		bySection["program:"+p.section] = p
	}
	for {
		text := "[supervisord]\nlogfile=/dev/null\npidfile=/dev/null\n" + strings.Join(t.sections(), "")
		_, err := config.Load(path, config.Flags{}, func(string) ([]byte, error) { return []byte(text), nil })
		refusal, ok := errors.AsType[*config.Error](err)
		if !ok {
			return err
		}
		changed := false
		for _, problem := range refusal.Problems {
			if p := bySection[problem.Section]; p != nil && p.neutralizeOption(problem.Key, problem.BriefText()) {
				changed = true
			}
		}
		if !changed {
			return fmt.Errorf("the daemon would refuse the translation: %w", refusal.Reveal())
		}
	}
}

// neutralizeOption removes or changes an option that the daemon rejects, and reports whether it could. A
// program whose user does not exist must not fall back to running as root.
func (p *Program) neutralizeOption(key, reason string) bool {
	o := p.Option(key)
	switch {
	case o == nil || key == "command" || key == "user" && o.Value == "nobody":
		return false
	case key == "user":
		o.From.Judge(LeftOut, "this host has no user %s, so the program runs as the user nobody and does not start "+
			"by itself. Create the user, and import again", o.Value)
		o.Value = "nobody"
		p.Set("autostart", "false")
		p.Remove("schedule", "the job has no schedule until its user exists")
	default:
		p.Remove(key, fmt.Sprintf("the daemon refuses %s=%s: %s. Correct that, and add the option", key, o.Value,
			strings.TrimSuffix(reason, ".")))
	}
	return true
}
