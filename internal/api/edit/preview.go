package edit

import (
	"errors"
	"log/slog"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/config/lint"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// Preview is the answer of ops.config_check.
type Preview struct {
	File     string    `xmlrpc:"file"`
	Line     int       `xmlrpc:"line"`   // of the header
	Before   string    `xmlrpc:"before"` // the section; "" for none
	After    string    `xmlrpc:"after"`
	Valid    bool      `xmlrpc:"valid"` // no finding is an error
	Findings []Finding `xmlrpc:"findings"`
	Steps    []Step    `xmlrpc:"steps"`

	groups []string // that have the program, before or after
}

// Finding is one line of supvisors check.
type Finding struct {
	Level string `xmlrpc:"level"` // error, warning or note
	Text  string `xmlrpc:"text"`  // with file, line and cure
}

// Step is what the update does to one process, as in ops.plan.
type Step struct {
	Name    string   `xmlrpc:"name"`
	Action  string   `xmlrpc:"action"`
	Running bool     `xmlrpc:"running"` // it is stopped
	Starts  bool     `xmlrpc:"starts"`  // it is started afterwards
	Options []string `xmlrpc:"options"`
}

func (p *Preview) report(level slog.Level, problem config.Problem) {
	word := "note"
	if level >= slog.LevelError {
		word = "error"
		p.Valid = false
	} else if level >= slog.LevelWarn {
		word = "warning"
	}
	p.Findings = append(p.Findings, Finding{Level: word, Text: problem.Reveal().String()})
}

// preview checks and plans the configuration with the new file.
func (e *Editor) preview(ed *edit) (*Preview, error) {
	p := &Preview{
		File:     ed.new.path,
		Line:     ed.line,
		Before:   ed.before,
		After:    ed.after,
		Valid:    true,
		Findings: []Finding{},
		Steps:    []Step{},
	}
	main := e.mainFile()
	draft := ini.Draft{ed.new.path: ed.new.data}
	cfg, err := config.LoadDraft(main, e.Flags, draft)
	if bad, ok := errors.AsType[*config.Error](err); ok {
		for _, problem := range bad.Problems {
			p.report(slog.LevelError, problem)
		}
		return p, nil
	} else if err != nil {
		return nil, err
	}
	if cfg.Agent != nil && cfg.Agent.SignedConfig {
		return nil, rpc.NewFault(rpc.Forbidden, Signed)
	}
	was, included := e.onDisk(), cfg.Included
	if ed.new.data == nil {
		included = was.Included
	}
	if p.File != main && !slices.Contains(included, p.File) {
		return nil, rpc.NewFault(rpc.Failed, "[include] does not match "+p.File+
			" any more. Run supervisorctl reread, and try again")
	}
	p.groups = e.groupsOf(ed.program, cfg)
	p.check(ed, was, cfg, draft)
	if p.Valid {
		return p, e.plan(p, cfg)
	}
	return p, nil
}

// Signed says why a configuration with signatures cannot be edited.
const Signed = "The configuration must be signed, and the daemon cannot sign it. Edit and sign it on the host."

// check reports the findings in the section of the program. Errors of other groups count only if the edit causes them.
func (p *Preview) check(ed *edit, was, cfg *config.Config, draft ini.Draft) {
	var wrong []config.Problem
	for _, b := range cfg.Broken {
		if b.Name == ed.program || slices.Contains(b.Programs, ed.program) || slices.Contains(p.groups, b.Name) ||
			was.MistakesOf(b.Name) == nil {
			wrong = append(wrong, b.Problems...)
		}
	}
	doc, machine := cfg.Document(), lint.ThisMachine()
	wrong, warnings := lint.Explain(doc, cfg.Here, machine, wrong,
		slices.DeleteFunc(slices.Clone(cfg.Warnings), func(w config.Problem) bool {
			return config.ProgramOf(w.Section) != ed.program && (w.Section != "" || slices.Contains(was.Warnings, w))
		}))
	for _, problem := range wrong {
		p.report(slog.LevelError, problem)
	}
	for _, problem := range warnings {
		p.report(slog.LevelWarn, problem)
	}
	for _, section := range doc.Sections() {
		if config.ProgramOf(section) != ed.program {
			continue
		}
		for _, f := range lint.CheckSection(doc, cfg.Here, machine, draft, section) {
			if !slices.ContainsFunc(wrong, func(q config.Problem) bool { return q.Pos == f.Pos && q.Key == f.Key }) {
				p.report(f.Level, f.Problem)
			}
		}
	}
}

// groupsOf returns the groups that have the program now, then those that have it in a configuration.
func (e *Editor) groupsOf(program string, cfg *config.Config) (names []string) {
	for _, g := range slices.Concat(e.Supervisor.Active(), e.Supervisor.Loaded().Groups, cfg.Groups) {
		has := slices.ContainsFunc(g.Specs, func(s *process.Spec) bool {
			return s.Program == strings.TrimSpace(program)
		})
		if has && !slices.Contains(names, g.Name) {
			names = append(names, g.Name)
		}
	}
	return names
}

func (e *Editor) plan(p *Preview, cfg *config.Config) error {
	planned, err := e.Supervisor.PlanGroups(cfg, func(group string) bool { return slices.Contains(p.groups, group) })
	for _, one := range planned {
		p.Steps = append(p.Steps, Step{
			Name:    one.Namespec.String(),
			Action:  string(one.Action),
			Running: one.Running,
			Starts:  one.Starts,
			Options: one.Options,
		})
	}
	return err
}
