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

// Preview is the result of ops.config_check. It shows the effect of a change before the change is applied.
type Preview struct {
	File string `xmlrpc:"file"`
	// Line is the line number of the section header.
	Line int `xmlrpc:"line"`
	// Before and After are the old and the new text of the section. An empty text means that the section does
	// not exist.
	Before string `xmlrpc:"before"`
	After  string `xmlrpc:"after"`
	// Valid is true if none of the findings is an error.
	Valid    bool      `xmlrpc:"valid"`
	Findings []Finding `xmlrpc:"findings"`
	Steps    []Step    `xmlrpc:"steps"`

	// groups lists the groups that contain the program before or after the change.
	groups []string
}

// Finding is one message about the configuration, as the command "supvisors check" prints it.
type Finding struct {
	// Level is "error", "warning" or "note".
	Level string `xmlrpc:"level"`
	// Text includes the file, the line and a hint for fixing the problem.
	Text string `xmlrpc:"text"`
}

// Step describes the change that the update makes to one process, as in ops.plan.
type Step struct {
	Name   string `xmlrpc:"name"`
	Action string `xmlrpc:"action"`
	// Running is true if the process is running, so that the update stops it.
	Running bool `xmlrpc:"running"`
	// Starts is true if the update starts the process afterwards.
	Starts  bool     `xmlrpc:"starts"`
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

// preview validates the configuration as it would be after the edit, and plans the update.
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
	if cfg.RequiresSignedConfig() {
		return nil, rpc.NewFault(rpc.Forbidden, Signed)
	}
	was, included := e.loadFromDisk(), cfg.Included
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

// Signed is the message that explains why a signed configuration cannot be edited.
const Signed = "The configuration must be signed, and the daemon cannot sign it. Edit and sign it on the host."

// check adds the findings for the edited program to p. It adds errors in other groups only if the edit causes
// them.
func (p *Preview) check(ed *edit, was, cfg *config.Config, draft ini.Draft) {
	var errs []config.Problem
	for _, b := range cfg.Broken {
		if b.Name == ed.program || slices.Contains(b.Programs, ed.program) || slices.Contains(p.groups, b.Name) ||
			was.GroupError(b.Name) == nil {
			errs = append(errs, b.Problems...)
		}
	}
	doc, machine := cfg.Document(), lint.ThisMachine()
	errs, warnings := lint.Explain(doc, cfg.Here, machine, errs,
		slices.DeleteFunc(slices.Clone(cfg.Warnings), func(w config.Problem) bool {
			return config.ProgramOf(w.Section) != ed.program && (w.Section != "" || slices.Contains(was.Warnings, w))
		}))
	for _, problem := range errs {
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
			if !slices.ContainsFunc(errs, func(q config.Problem) bool { return q.Pos == f.Pos && q.Key == f.Key }) {
				p.report(f.Level, f.Problem)
			}
		}
	}
}

// groupsOf returns the names of the groups that contain the program, first in the daemon's current
// configuration and then in cfg.
func (e *Editor) groupsOf(program string, cfg *config.Config) (names []string) {
	for _, g := range slices.Concat(e.Supervisor.Active(), e.Supervisor.Loaded().Groups, cfg.Groups) {
		has := slices.ContainsFunc(g.Specs, func(s *process.Spec) bool {
			return s.QualifiedProgram() == strings.TrimSpace(program)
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
