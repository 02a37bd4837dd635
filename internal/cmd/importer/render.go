package importer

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

// render returns the output. Notes that belong to no program come first.
func (t *translation) render() string {
	owned := map[*setting]bool{}
	for _, p := range t.programs {
		for _, s := range p.settings {
			owned[s] = true
		}
	}
	var notes strings.Builder
	file := ""
	for _, s := range t.settings {
		if owned[s] || s.inPlace || s.result == same {
			continue
		}
		if s.file != file {
			file = s.file
			fmt.Fprintf(&notes, "; from %s\n", oneLine(file))
		}
		notes.WriteString(s.note())
	}
	blocks := slices.Concat([]string{notes.String()}, t.edited, t.sections())
	return strings.Join(slices.DeleteFunc(blocks, func(b string) bool { return b == "" }), "\n")
}

func (t *translation) sections() (all []string) {
	members := map[string][]string{}
	for _, p := range t.programs {
		members[p.group] = append(members[p.group], p.section)
	}
	for _, p := range t.programs {
		if p.group != "" && members[p.group][0] == p.section {
			all = append(all, fmt.Sprintf("[group:%s]\nprograms=%s\n", p.group, strings.Join(members[p.group], ",")))
		}
		all = append(all, p.render())
	}
	return all
}

func (p *program) render() string {
	var b strings.Builder
	fmt.Fprintf(&b, "; from %s\n[program:%s]\n", oneLine(p.file), p.section)
	if p.remark != "" {
		fmt.Fprintf(&b, "; %s\n", p.remark)
	}
	unwritten := make(map[*setting]bool, len(p.settings))
	for _, s := range p.settings {
		unwritten[s] = true
	}
	writeNotes := func(all settings) {
		for _, s := range all {
			if unwritten[s] {
				delete(unwritten, s)
				b.WriteString(s.note())
			}
		}
	}
	environment, prefix := p.environment()
	for _, o := range append(slices.Clone(p.options), environment...) {
		writeNotes(o.from)
		if o.isCommand() {
			fmt.Fprintf(&b, "%s=%s\n", o.key, escape(prefix+o.value, commandFiller))
		} else {
			fmt.Fprintf(&b, "%s=%s\n", o.key, escape(o.value, textFiller))
		}
	}
	writeNotes(p.settings)
	return b.String()
}

// environment returns the option for the variables, if any. Those that it cannot hold become a prefix for commands.
func (p *program) environment() (options []*option, prefix string) {
	var pairs, words []string
	var from settings
	byOrder := func(a, b variable) int { return a.order - b.order }
	for _, v := range slices.SortedFunc(maps.Values(p.env), byOrder) {
		if pair, ok := v.pair(); ok {
			pairs, from = append(pairs, pair), append(from, v.from)
		} else {
			words = append(words, v.name+"="+v.value)
		}
	}
	if pairs != nil {
		options = []*option{{"environment", strings.Join(pairs, ","), from}}
	}
	if words != nil {
		prefix = "/usr/bin/env " + joinWords(words...) + " "
	}
	return options, prefix
}

func (o *option) isCommand() bool {
	if among(o.key, "ready_check alive_check") {
		check, _ := process.ParseCheck(o.value)
		return check.Kind == process.CheckCommand
	}
	return among(o.key, "command stop_command pre_* post_*")
}

// removeRefused loads the sections as the daemon does, and turns each option that it refuses into a note. The daemon
// hides some mistakes behind others, so this takes several rounds.
func (t *translation) removeRefused() error {
	const path = os.DevNull // it must exist, and is not read
	bySection := make(map[string]*program, len(t.programs))
	for _, p := range t.programs {
		bySection["program:"+p.section] = p
	}
	for {
		text := "[supervisord]\nlogfile=/dev/null\npidfile=/dev/null\n" + strings.Join(t.sections(), "")
		_, err := config.LoadWith(path, config.Flags{}, func(string) ([]byte, error) { return []byte(text), nil })
		refusal, ok := errors.AsType[*config.Error](err)
		if !ok {
			return err
		}
		changed := false
		for _, problem := range refusal.Problems {
			if p := bySection[problem.Section]; p != nil && p.giveUp(problem.Key, problem.BriefText()) {
				changed = true
			}
		}
		if !changed {
			return fmt.Errorf("the daemon would refuse the translation: %w", refusal.Reveal())
		}
	}
}

// giveUp changes an option that the daemon refuses, and reports whether it could. A program whose user is missing
// must not run as root instead.
func (p *program) giveUp(key, reason string) bool {
	o := p.option(key)
	switch {
	case o == nil || key == "command" || key == "user" && o.value == "nobody":
		return false
	case key == "user":
		o.from.judge(leftOut, "this host has no user %s, so the program has the user nobody and does not start by "+
			"itself. Create the user, and import again", o.value)
		o.value = "nobody"
		p.set("autostart", "false")
		p.remove("schedule", "the job has no schedule until its user exists")
	default:
		p.remove(key, fmt.Sprintf("the daemon refuses %s=%s: %s. Correct that, and add the option", key, o.value,
			strings.TrimSuffix(reason, ".")))
	}
	return true
}
