package importer

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
	"github.com/supvisors/supvisors/internal/cli/importer/systemd"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
)

type request struct {
	paths        []string
	report, json bool
}

// Main runs "supvisors import" and returns the exit status.
func Main(args []string, stdout, stderr io.Writer) int {
	r, err := parseRequest(args)
	if errors.Is(err, cmdline.ErrHelp) {
		fmt.Fprint(stdout, subcommand.Import.Help())
		return 0
	}
	if err != nil {
		fmt.Fprintf(stderr, "Error: %v. See supvisors import --help\n", err)
		return 2
	}
	t, err := translate(r.paths)
	if err == nil {
		err = write(t, stdout, r)
	}
	if err != nil {
		fmt.Fprintln(stderr, err)
		return 2
	}
	if slices.ContainsFunc(t.Settings, func(s *draft.Setting) bool { return s.Result != draft.Same }) {
		return 1
	}
	return 0
}

// parseRequest parses the command line. Flags may also follow the paths.
func parseRequest(args []string) (r request, err error) {
	given, paths, err := cmdline.Parse(args, subcommand.Import.AllFlags())
	if err != nil {
		return r, err
	}
	r.paths = paths
	for _, f := range given {
		if f.Long == "output" && f.Arg != "json" {
			return r, fmt.Errorf("%s accepts only json, not %q", f.Name, f.Arg)
		}
		r.json = r.json || f.Long == "output" || f.Long == "json"
		r.report = r.report || r.json || f.Long == "report"
	}
	if r.paths == nil {
		return r, errors.New("name a file or a folder to import")
	}
	return r, nil
}

// translate imports all paths. The error lists every path that could not be imported, not only the first.
func translate(paths []string) (*draft.Translation, error) {
	t := draft.NewTranslation()
	r := reader{t: t, units: systemd.NewUnits(t)}
	var errs []error
	for _, path := range paths {
		errs = append(errs, r.addPath(path))
	}
	if err := errors.Join(append(errs, r.units.Translate())...); err != nil {
		return nil, err
	}
	return t, t.Finish()
}

func write(t *draft.Translation, w io.Writer, r request) error {
	switch {
	case r.json:
		type row struct {
			File   string `json:"file"`
			Line   int    `json:"line"`
			Name   string `json:"name"`
			Result string `json:"result"`
			Text   string `json:"text"`
		}
		rows := []row{}
		for _, s := range t.Settings {
			rows = append(rows, row{File: s.File, Line: s.Line, Name: s.Name, Result: s.Result.String(), Text: s.Text})
		}
		encoder := json.NewEncoder(w)
		encoder.SetIndent("", "  ")
		return encoder.Encode(rows)
	case r.report:
		table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
		for _, s := range t.Settings {
			fmt.Fprintf(table, "%s:%d\t%s\t%s\t%s\n", s.File, s.Line, draft.OneLine(s.Name), s.Result, s.Text)
		}
		return table.Flush()
	}
	_, err := io.WriteString(w, t.Render())
	return err
}
