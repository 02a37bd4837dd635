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
	"github.com/supvisors/supvisors/internal/config"
)

const usage = `supvisors import -- print sections of supervisord.conf that run programs as other files do today.

Usage: supvisors import [--report [-o json]] FILE|FOLDER...

It reads Procfiles, systemd units, crontabs, the files of PM2 and process-compose, service folders of runit and s6,
and a supervisord.conf with plugins. It starts and changes nothing.

--report -- print the result for each setting instead: same, differs or left out
-o/--output json -- print the report as JSON
-h/--help -- print this text and exit

Exit status:
0 -- all settings have the same effect
1 -- a setting differs or is left out; a comment in the output says why
2 -- a file cannot be read or is not recognised
`

type request struct {
	paths              []string
	report, json, help bool
}

// Main runs "supvisors import" and returns the exit status.
func Main(args []string, stdout, stderr io.Writer) int {
	r, err := parseRequest(args)
	if err != nil {
		fmt.Fprintf(stderr, "Error: %v. See supvisors import --help\n", err)
		return 2
	}
	if r.help {
		fmt.Fprint(stdout, usage)
		return 0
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
	flags := []config.CommandFlag{{Long: "report"}, {Short: "o", Long: "output", Arg: true}, {Short: "h", Long: "help"}}
	for len(args) > 0 {
		var given []config.GivenFlag
		before := args
		given, args, err = config.Getopt(args, flags)
		if err != nil {
			return r, err
		}
		for _, f := range given {
			switch flags[f.Index].Long {
			case "report":
				r.report = true
			case "help":
				r.help = true
			case "output":
				if f.Arg != "json" {
					return r, fmt.Errorf("%s takes json, not %q", f.Name, f.Arg)
				}
				r.report = true
				r.json = true
			}
		}
		// After "--", all remaining arguments are paths.
		if read := len(before) - len(args); read > 0 && before[read-1] == "--" {
			r.paths = append(r.paths, args...)
			args = nil
		}
		if len(args) > 0 {
			r.paths = append(r.paths, args[0])
			args = args[1:]
		}
	}
	if r.paths == nil && !r.help {
		return r, errors.New("a file or a folder is needed")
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
