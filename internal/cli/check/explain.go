package check

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// explain prints the effective rules of a process, and where each value comes from.
func explain(out io.Writer, cfg *config.Config, set *rules.Set, name process.Namespec) {
	starting := rules.Config
	if cfg.Supvisors != nil {
		starting = cfg.Supvisors.Starting
	}
	e := set.Explain(name.Group, name.Process, starting)
	fmt.Fprintf(out, "%s:%s\n", name.Group, name.Process)
	if names, ok := doctor.ProcessNames(cfg)[name.Group]; !ok || !slices.Contains(names, name.Process) {
		fmt.Fprintln(out, "  is not defined by this configuration")
	}
	if e.Application == (rules.Source{}) {
		fmt.Fprintf(out, "application %s: no element applies, it is not managed\n", name.Group)
	} else {
		fmt.Fprintf(out, "application %s: %s: %s\n", name.Group, e.Application, e.Application.Name)
		printDecisions(out, e.ApplicationRules)
	}
	if len(e.Program) == 0 {
		fmt.Fprintf(out, "process %s: no element applies\n", name.Process)
	}
	for i, source := range e.Program {
		label := "process " + name.Process
		if i > 0 {
			label = "referring to"
		}
		fmt.Fprintf(out, "%s: %s: %s\n", label, source, source.Name)
	}
	printDecisions(out, e.ProgramRules)
	for _, note := range e.Notes {
		fmt.Fprintf(out, "note: %s\n", note)
	}
}

func printDecisions(out io.Writer, decisions []rules.Decision) {
	for _, d := range decisions {
		by := d.By
		if d.Source != (rules.Source{}) {
			by += " at " + d.Source.String()
		}
		value := strings.Join(strings.Fields(d.Value), " ")
		if value == "" {
			value = "-"
		}
		fmt.Fprintf(out, "  %-25s  %-20s  %s\n", d.Rule, value, by)
	}
}
